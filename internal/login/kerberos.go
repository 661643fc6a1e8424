package login

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
)

const (
	// kerberosSkew is how far a client's clock may be off; every Kerberos has this default.
	kerberosSkew   = 5 * time.Minute
	maxKeytabBytes = 1 << 20
)

// kerberos checks tickets with the broker's keytab. It never talks to a KDC.
type kerberos struct {
	keytabFile string
	service    types.PrincipalName
	realm      string
	names      keys.KerberosRules
	seen       replays
}

func newKerberos(s setup) (*kerberos, error) {
	options, err := s.optionsOf(kerberosModule)
	if err != nil {
		return nil, err
	}
	k := &kerberos{keytabFile: strings.TrimPrefix(options["keyTab"], "file:")}
	if k.keytabFile == "" || options["principal"] == "" {
		return nil, errors.New("its login module needs the options keyTab and principal")
	}
	home, err := defaultRealm(s.Settings)
	if err != nil {
		return nil, fmt.Errorf("samsa.krb5.file: %w", err)
	}
	k.service, k.realm = types.ParseSPNString(options["principal"])
	k.realm = cmp.Or(k.realm, home)
	if k.names, err = keys.ParseKerberosRules(s.Settings.List("sasl.kerberos.principal.to.local.rules"), cmp.Or(home, k.realm)); err != nil {
		return nil, fmt.Errorf("sasl.kerberos.principal.to.local.rules: %w", err)
	}
	_, err = k.readKeytab()
	return k, err
}

// defaultRealm is that of krb5.conf, "" if it names none.
func defaultRealm(l config.Layers) (string, error) {
	text, err := config.ReadText(l.String("samsa.krb5.file"))
	if errors.Is(err, fs.ErrNotExist) && !l.IsSet("samsa.krb5.file") {
		return "", nil
	}
	for line := range strings.Lines(text) {
		if key, value, _ := strings.Cut(line, "="); trim(key) == "default_realm" {
			return strings.Trim(trim(value), `"'`), nil
		}
	}
	return "", err
}

// readKeytab is called for each login, so that new keys count at once.
func (k *kerberos) readKeytab() (*keytab.Keytab, error) {
	f, err := os.Open(k.keytabFile)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(f, maxKeytabBytes))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	table := keytab.New()
	if calmly(func() error { return table.Unmarshal(b) }) != nil { // its errors quote the keys
		return nil, fmt.Errorf("%s is no keytab, or damaged", k.keytabFile)
	}
	for _, e := range table.Entries {
		if e.Principal.Realm == k.realm && slices.Equal(e.Principal.Components, k.service.NameString) {
			return table, nil
		}
	}
	return nil, fmt.Errorf("the keytab %s has no key of %s@%s", k.keytabFile, k.service.PrincipalNameString(), k.realm)
}

// verify opens a client's ticket and authenticator.
func (k *kerberos) verify(encoded []byte, from netip.Addr) (*messages.APReq, error) {
	var req messages.APReq
	return &req, calmly(func() error {
		if req.Unmarshal(encoded) != nil {
			return errors.New("malformed")
		}
		if req.Ticket.Realm != k.realm {
			return fmt.Errorf("it is of the realm %s", req.Ticket.Realm)
		}
		table, err := k.readKeytab()
		if err != nil {
			return err
		}
		if ok, err := req.Verify(table, kerberosSkew, types.HostAddressFromNetIP(from.AsSlice()), &k.service); !ok {
			return fmt.Errorf("for %s: %w", req.Ticket.SName.PrincipalNameString(), err)
		}
		return nil
	})
}

// calmly makes an error of a panic: gokrb5 slices some of what it decodes without looking at its length.
func calmly(f func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("malformed")
		}
	}()
	return f()
}

// replays remembers good authenticators for as long as their time could pass. gokrb5's own cache is global and never stops.
type replays struct {
	mu           sync.Mutex
	newer, older map[[sha256.Size]byte]bool
	turned       time.Time
}

func (r *replays) repeated(authenticator []byte, now time.Time) bool {
	sum := sha256.Sum256(authenticator)
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.turned) > 2*kerberosSkew {
		r.newer, r.older, r.turned = map[[sha256.Size]byte]bool{}, r.newer, now
	}
	seen := r.newer[sum] || r.older[sum]
	r.newer[sum] = true
	return seen
}
