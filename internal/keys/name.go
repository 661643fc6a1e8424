package keys

import (
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
)

const maxSubjectSize = 8 << 10

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// attributeSET is one part of a name. Package asn1 knows a set by the end of the type's name.
type attributeSET []attribute

// distinguishedName writes a subject as Java's X500Principal.getName does. ACLs hold that text, and pkix.Name.String differs
// from it in order, keywords and escapes.
func distinguishedName(der []byte) (string, error) {
	var name []attributeSET
	if len(der) > maxSubjectSize || unmarshal(der, &name) != nil {
		return "", errors.New("the subject of the certificate is damaged or too long")
	}
	var parts []string
	for _, set := range slices.Backward(name) {
		var texts []string
		for _, a := range set {
			texts = append(texts, a.String())
		}
		parts = append(parts, strings.Join(texts, "+"))
	}
	return strings.Join(parts, ","), nil
}

func (a attribute) String() string {
	oid := a.Type.String()
	keyword, known := map[string]string{
		"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
		"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
	}[oid]
	if !known {
		return fmt.Sprintf("%s=#%x", oid, a.Value.FullBytes)
	}
	if text, ok := textOf(a.Value); ok {
		return keyword + "=" + escapeValue(text)
	}
	return fmt.Sprintf("%s=#%x", keyword, a.Value.FullBytes)
}

func textOf(v asn1.RawValue) (string, bool) {
	var units []uint16
	switch v.FullBytes[0] {
	case asn1.TagUTF8String:
		return string(v.Bytes), true
	case asn1.TagPrintableString, asn1.TagT61String, asn1.TagIA5String, asn1.TagGeneralString:
		for _, b := range v.Bytes {
			units = append(units, uint16(b))
		}
	case asn1.TagBMPString:
		for b := v.Bytes; len(b) >= 2; b = b[2:] {
			units = append(units, binary.BigEndian.Uint16(b))
		}
	default:
		return "", false
	}
	return string(utf16.Decode(units)), true
}

func escapeValue(text string) string {
	const blanks = " \r"
	first, end := len(text)-len(strings.TrimLeft(text, blanks)), len(strings.TrimRight(text, blanks))
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == 0:
			b.WriteString(`\00`)
		case i < first || i >= end || strings.ContainsRune(`,=+<>#;"\`, r):
			b.WriteString(`\` + string(r))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
