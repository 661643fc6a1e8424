package login

import "strings"

// The pieces that messages of SCRAM and OAUTHBEARER are made of. As in Kafka, all of them are ASCII.

// madeOf tells whether s has characters, and only allowed ones.
func madeOf(s string, allowed func(rune) bool) bool {
	return s != "" && strings.TrimLeftFunc(s, allowed) == ""
}

func isASCII(r rune) bool   { return r > 0 && r < 0x80 }
func isVisible(r rune) bool { return r > ' ' && r < 0x7f }
func isLetter(r rune) bool  { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
func isInWord(r rune) bool  { return isLetter(r) || r >= '0' && r <= '9' || r == '_' }

// cutField takes a field such as "r=nonce" off the front of a list with commas.
func cutField(list, prefix string) (value, rest string, ok bool) {
	field, rest, _ := strings.Cut(list, ",")
	value, ok = strings.CutPrefix(field, prefix)
	return value, rest, ok
}

// cutHeader takes "n,[a=name]," off a first message. Other headers ask for channel binding, which Kafka lacks.
func cutHeader(message string) (as, rest string, ok bool) {
	if rest, ok = strings.CutPrefix(message, "n,,"); ok {
		return "", rest, true
	}
	rest, ok = strings.CutPrefix(message, "n,a=")
	as, rest, _ = strings.Cut(rest, ",")
	as, legal := unescapeName(as)
	return as, rest, ok && legal
}

func unescapeName(s string) (string, bool) {
	legal := madeOf(s, isASCII) && strings.Count(s, "=") == strings.Count(s, "=2C")+strings.Count(s, "=3D")
	return strings.ReplaceAll(strings.ReplaceAll(s, "=2C", ","), "=3D", "="), legal
}

// findPair checks a list of key=value, which may be empty, and returns the last value of one key.
func findPair(list, separator, key string, allowed func(rune) bool) (value string, ok bool) {
	if list == "" {
		return "", true
	}
	for pair := range strings.SplitSeq(list, separator) {
		k, v, _ := strings.Cut(pair, "=")
		if !madeOf(k, isLetter) || !madeOf(v, allowed) {
			return "", false
		}
		if k == key {
			value = v
		}
	}
	return value, true
}
