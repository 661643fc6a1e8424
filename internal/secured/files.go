package secured

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/vfs"
)

const secret, public fs.FileMode = 0o600, 0o644

// Dir is a directory that is being secured.
type Dir struct {
	Path string
	// Host is the name that the broker advertises.
	Host string
	// Written are the files that have been made or replaced so far.
	Written []string
	// Warnings are what is left for a person to do.
	Warnings []string
}

// File returns the path of a file in d.
func (d *Dir) File(name string) string { return filepath.Join(d.Path, name) }

// ClientFile returns the path of a user's client settings.
func (d *Dir) ClientFile(user string) string {
	return d.File(layout.ClientPrefix + user + ".properties")
}

// Shield keeps other accounts out of a new log directory, for records and credentials are not encrypted. Of an old one it
// only warns: a backup may depend on its mode.
func (d *Dir) Shield(path string, isNew bool) {
	if runtime.GOOS == "windows" || isNew && os.Chmod(path, 0o700) == nil {
		return
	}
	if info, err := os.Stat(path); err == nil && info.Mode()&0o007 != 0 {
		d.Warnings = append(d.Warnings, "other accounts can read the records and credentials in "+path+"; chmod 700 ends that")
	}
}

// Certify sees to it that the broker has a certificate for hosts, and for those that it had one for.
func (d *Dir) Certify(hosts []string, now time.Time) error {
	broker, err := d.read(layout.BrokerKeyFile)
	if err == nil {
		lacking := slices.ContainsFunc(hosts, func(host string) bool { return broker.Leaf.VerifyHostname(host) != nil })
		if !lacking && d.has(layout.AuthorityFile) {
			return nil
		}
		hosts = slices.Concat(hosts, broker.Hosts())
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	authority, err := d.authority(now)
	if err != nil {
		return err
	}
	if broker, err = authority.Issue("Samsa broker", slices.Compact(slices.Sorted(slices.Values(hosts))), now); err != nil {
		return err
	}
	return d.keep(layout.BrokerKeyFile, broker)
}

func (d *Dir) authority(now time.Time) (keys.Pair, error) {
	pair, err := d.read(layout.AuthorityKeyFile)
	if errors.Is(err, fs.ErrNotExist) {
		if Find(vfs.NewOS(), []string{d.Path}) != "" { // SEC-3
			return pair, fmt.Errorf("the broker needs a new certificate, and %s is gone: put it back, or remove %s and %s for a new authority",
				d.File(layout.AuthorityKeyFile), layout.AuthorityFile, layout.BrokerKeyFile)
		}
		if pair, err = keys.NewAuthority(now); err == nil {
			err = d.keep(layout.AuthorityKeyFile, pair)
		}
	}
	if err != nil || d.has(layout.AuthorityFile) {
		return pair, err
	}
	return pair, d.write(d.File(layout.AuthorityFile), pair.TrustStore(), public)
}

// WriteClient writes all that a client needs into one file, which so works on any machine.
func (d *Dir) WriteClient(user, password string) error {
	authority, err := os.ReadFile(d.File(layout.AuthorityFile))
	if err != nil {
		return err
	}
	return d.write(d.ClientFile(user), Properties(map[string]string{
		"security.protocol": Listener, "sasl.mechanism": Mechanism, "sasl.jaas.config": JAAS(user, password),
		"ssl.truststore.type": "PEM", "ssl.truststore.certificates": strings.Join(strings.Fields(string(authority)), " "),
	}), secret)
}

// Properties writes settings with no more escapes than Java needs, since people copy passwords from them.
func Properties(props map[string]string) (text []byte) {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		for _, unit := range utf16.Encode([]rune(name + "=" + strings.ReplaceAll(props[name], `\`, `\\`))) {
			if unit < ' ' || unit > '~' {
				text = fmt.Appendf(text, `\u%04X`, unit)
			} else {
				text = append(text, byte(unit))
			}
		}
		text = append(text, '\n')
	}
	return text
}

func (d *Dir) has(name string) bool {
	_, err := os.Stat(d.File(name))
	return err == nil
}

func (d *Dir) read(name string) (keys.Pair, error) {
	data, err := os.ReadFile(d.File(name))
	if err != nil {
		return keys.Pair{}, err
	}
	pair, err := keys.ParsePair(data)
	if err != nil {
		return pair, fmt.Errorf("%s is damaged; put it back from a backup, or remove it: %w", d.File(name), err)
	}
	return pair, nil
}

func (d *Dir) keep(name string, pair keys.Pair) error {
	data, err := pair.KeyStore()
	if err != nil {
		return err
	}
	return d.write(d.File(name), data, secret)
}

// write is SEC-2.
func (d *Dir) write(path string, data []byte, mode fs.FileMode) error {
	f, err := os.CreateTemp(d.Path, filepath.Base(path)+".*"+layout.TmpSuffix)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Chmod(mode), f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	d.Written = append(d.Written, path)
	return vfs.NewOS().SyncDir(d.Path)
}
