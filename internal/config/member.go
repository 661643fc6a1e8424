package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// RackAwareSelector is the one replica.selector.class that Kafka brings along.
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// BrokerOnly tells whether the node is a member of a cluster whose controllers are elsewhere.
func (l Layers) BrokerOnly() bool {
	return l.IsSet("process.roles") && slices.Equal(l.List("process.roles"), []string{"broker"})
}

// Controllers are the addresses at which to look for the active controller.
func (l Layers) Controllers() []string {
	addresses, _ := ControllerAddresses(slices.Concat(l.List("controller.quorum.bootstrap.servers"), l.List("controller.quorum.voters"))) // checked when they were loaded
	return addresses
}

// ControllerAddresses reads entries as host:port; an id or a listener's name may stand before each.
func ControllerAddresses(entries []string) (addresses []string, err error) {
	for _, entry := range entries {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		host, port, err := splitHostPort(entry[strings.LastIndexAny(entry, "@/")+1:])
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(int(port))))
	}
	return addresses, nil
}

func checkMember(l Layers) error {
	if !l.BrokerOnly() {
		return nil
	}
	id, selector := l.Int("node.id"), l.String("replica.selector.class")
	votes := slices.ContainsFunc(l.List("controller.quorum.voters"), func(v string) bool { return strings.HasPrefix(v, fmt.Sprint(id, "@")) })
	return errors.Join(
		require(len(l.Controllers()) > 0, "process.roles=broker needs controller.quorum.bootstrap.servers or controller.quorum.voters"),
		require(!votes, "process.roles=broker: node.id %d must not be among controller.quorum.voters", id),
		require(l.Int("broker.heartbeat.interval.ms") > 0, "broker.heartbeat.interval.ms must be at least 1"),
		require(selector == "" || selector == RackAwareSelector, "replica.selector.class=%s is a Java class; only %s is built in", selector, RackAwareSelector),
	)
}

// findControllers fills in ToControllers.
func (ls *Listeners) findControllers(names []string, protocols map[string]string) error {
	if len(names) == 0 {
		return errors.New("process.roles=broker needs controller.listener.names")
	}
	ls.ToControllers = Endpoint{Name: names[0], Protocol: protocols[names[0]]}
	return errors.Join(
		require(ls.ToControllers.Protocol != "", "controller.listener.names: %s is not in listener.security.protocol.map", names[0]),
		require(len(ls.Controller) == 0, "process.roles=broker: take %s out of listeners, it is the controllers'", strings.Join(namesOf(ls.Controller), ",")),
	)
}
