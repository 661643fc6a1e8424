package keys

import (
	"encoding/asn1"
	"errors"
)

// budget is the work that one store may still ask for (KEY-3). The libraries do whatever a file says.
type budget struct {
	rounds int64 // of deriving keys from passwords
	keys   int
}

// newBudget allows for a few seconds. keytool asks for 30,000 rounds in all.
func newBudget() *budget { return &budget{rounds: 5_000_000, keys: 32} }

// payKey pays for checking a private key.
func (b *budget) payKey(der []byte) error {
	const longest = 10 << 10 // RSA with 16,384 bits
	if len(der) > longest {
		return errors.New("it holds a private key that is too long")
	}
	if b.keys--; b.keys < 0 {
		return errors.New("it holds too many private keys")
	}
	return nil
}

// payRounds pays for the parameters of a cipher or checksum. In every scheme the rounds are the only large number among
// them, so all numbers are counted.
func (b *budget) payRounds(parameters []byte) error {
	if len(parameters) > 1<<10 {
		return errDamaged
	}
	for len(parameters) > 0 {
		var v asn1.RawValue
		var err error
		if parameters, err = asn1.Unmarshal(parameters, &v); err != nil {
			return errDamaged
		}
		if v.IsCompound {
			if err := b.payRounds(v.Bytes); err != nil {
				return err
			}
		} else if v.Class == asn1.ClassUniversal && v.Tag == asn1.TagInteger {
			var n int64
			if unmarshal(v.FullBytes, &n) != nil || n < 0 || n > b.rounds {
				return errors.New("its password is hashed too many times: save it with fewer iterations")
			}
			b.rounds -= n
		}
	}
	return nil
}

var errDamaged = errors.New("it is cut short, damaged, or not in DER")

// unmarshal hides the errors of asn1, which tell a person nothing.
func unmarshal(der []byte, into any) error {
	if rest, err := asn1.Unmarshal(der, into); err != nil || len(rest) > 0 {
		return errDamaged
	}
	return nil
}
