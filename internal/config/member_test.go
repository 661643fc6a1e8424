package config

import (
	"slices"
	"strings"
	"testing"
)

func TestSettingsOfAMember(t *testing.T) {
	member := map[string]string{"process.roles": "broker", "node.id": "2", "controller.listener.names": "C", "controller.quorum.voters": "1@[::1]:9093, 3@c:1"}
	s, _, err := Load(member)
	if err != nil {
		t.Fatal(err)
	}
	if got := (Layers{Static: s}).Controllers(); !slices.Equal(got, []string{"[::1]:9093", "c:1"}) {
		t.Error(got)
	}
	for _, c := range [][3]string{
		{"controller.quorum.voters", "", "needs controller.quorum.bootstrap.servers"},
		{"node.id", "3", "must not be among"},
		{"listeners", "PLAINTEXT://:1,C://:2", "take C out of listeners"},
		{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT", "C is not in listener.security.protocol.map"},
		{"replica.selector.class", "my.Selector", "is a Java class"},
		{"broker.heartbeat.interval.ms", "0", "at least 1"},
	} {
		if _, _, err := Load(Merge(member, map[string]string{c[0]: c[1]})); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s=%s: %v", c[0], c[1], err)
		}
	}
}
