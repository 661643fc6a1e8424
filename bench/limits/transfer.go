package limits

import (
	"errors"
	"fmt"
	"net"
	"os"
)

// Transfer sends files of size bytes in all over one connection of the loopback into the new file target, and syncs it.
// That is the least that a follower and its leader have to do.
func Transfer(names []string, size int64, target string) error {
	f, err := os.Create(target)
	if err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	_, err = loopback(size, f, func(c *net.TCPConn) error {
		for _, name := range names {
			if err := sendFile(c, name); err != nil {
				return err
			}
		}
		return c.CloseWrite() // or the reader would wait for bytes that are missing
	})
	return errors.Join(err, f.Sync(), f.Close())
}
