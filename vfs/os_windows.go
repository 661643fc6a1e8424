package vfs

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// hostOpen is os.OpenFile with FILE_SHARE_DELETE, without which an open file is neither renamed nor removed (KAFKA-1194).
func hostOpen(name string, flag int, perm fs.FileMode) (*os.File, error) {
	h, err := createFile(name, flag, perm)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	f := os.NewFile(uintptr(h), name)
	if flag&os.O_TRUNC != 0 {
		if err := f.Truncate(0); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, nil
}

func createFile(name string, flag int, perm fs.FileMode) (windows.Handle, error) {
	path, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return 0, err
	}
	var access, how, attributes uint32 = windows.GENERIC_READ, windows.OPEN_EXISTING, windows.FILE_ATTRIBUTE_NORMAL
	if flag&(os.O_WRONLY|os.O_RDWR) != 0 {
		access |= windows.GENERIC_WRITE
	}
	if flag&os.O_CREATE != 0 {
		how = windows.OPEN_ALWAYS
		if flag&os.O_EXCL != 0 {
			how = windows.CREATE_NEW
		}
		if perm&0o200 == 0 {
			attributes = windows.FILE_ATTRIBUTE_READONLY
		}
	}
	if flag&os.O_SYNC != 0 {
		attributes |= windows.FILE_FLAG_WRITE_THROUGH
	}
	const shared = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	return windows.CreateFile(path, access, shared, nil, how, attributes, 0)
}

// hostBusy reports whether somebody has the file open, as virus scanners do for a moment.
func hostBusy(err error) bool { return errors.Is(err, windows.ERROR_SHARING_VIOLATION) }

// hostNoLink knows the words of Windows for another drive, a file system without links (FAT) and a file with too many.
func hostNoLink(err error) bool {
	return errors.Is(err, windows.ERROR_NOT_SAME_DEVICE) || errors.Is(err, windows.ERROR_INVALID_FUNCTION) || errors.Is(err, windows.ERROR_TOO_MANY_LINKS)
}

// diskUsage reports the size of path's volume and what this user may still fill.
func diskUsage(path string) (total, usable uint64, err error) {
	p, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return 0, 0, err
	}
	err = windows.GetDiskFreeSpaceEx(p, &usable, &total, nil)
	return total, usable, err
}
