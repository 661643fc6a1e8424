package keys

import (
	"strings"
	"testing"
)

func TestKerberosRules(t *testing.T) {
	for _, c := range []struct{ rules, principal, want string }{
		{"DEFAULT", "ann@HOME", "ann"},
		{"DEFAULT", "app/host@HOME", "app"},
		{"DEFAULT", "ann@AWAY", ""},
		{"DEFAULT", "a/b/c@HOME", ""},
		{"RULE:[1:$1@$0](.*@AWAY)s/@.*//L,DEFAULT", "Ann@AWAY", "ann"},
		{"RULE:[1:$1@$0](.*@AWAY)s/@.*//L,DEFAULT", "Ann@HOME", "Ann"},
		{"RULE:[1:$1@$0](.*@AWAY)s/@.*//", "ann@AWAY2", ""},
		{"RULE:[1:$1],RULE:[2:$2-$1]/U", "app/host@X", "HOST-APP"},
		{"RULE:[1:$1](a.*)s/.*/admin/", "ann@X", "admin"},
		{"RULE:[1:$1]s/(n)/<$1>/g", "ann@X", "a<n><n>"},
		{"RULE:[1:$1@$0],DEFAULT", "ann@HOME", ""},
	} {
		rules, err := ParseKerberosRules(strings.Split(c.rules, ","), "HOME")
		if err != nil {
			t.Fatal(err)
		}
		name, realm, _ := strings.Cut(c.principal, "@")
		if got, err := rules.Apply(strings.Split(name, "/"), realm); got != c.want || (err == nil) != (got != "") {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
	for _, rule := range []string{"", "default", "RULE:[1:$2]", "RULE:[1:$]", "RULE:[1:$1](*)", "RULE:[1:$1]s/a/$1/", "RULE:[1:$1]s/a/"} {
		if _, err := ParseKerberosRules([]string{rule}, "HOME"); err == nil {
			t.Errorf("%q was taken", rule)
		}
	}
}
