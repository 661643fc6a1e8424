package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/console"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/login"
	"github.com/samsalog/samsa/internal/metadata"
)

// door is what the clients of a listener must get through: keys is nil without TLS, logins without SASL.
type door struct {
	config.Endpoint
	keys   *keys.Listener
	logins *login.Listener
}

// openDoors reads keys and users as the static settings name them, before anything is written. Where those fail, an admin
// client may have replaced them.
func (n *Node) openDoors(ctx context.Context) error {
	l := n.layers(nil)
	ls, err := l.Listeners("")
	if err != nil {
		return err
	}
	n.doors = make([]door, len(ls.Bind))
	for i, e := range ls.Bind {
		if n.doors[i], err = n.openDoor(ctx, e, l); err == nil {
			continue
		}
		if stored := n.layers(n.storedImage()); n.doors[i].altered(stored) {
			n.log.Warn("a listener's static settings cannot be used; trying the dynamic ones", "listener", e.Name, "error", err)
			n.doors[i], err = n.openDoor(ctx, e, stored)
		}
		if err != nil {
			return fmt.Errorf("listener %s: %w", e.Name, err)
		}
	}
	return nil
}

func (n *Node) openDoor(ctx context.Context, e config.Endpoint, l config.Layers) (d door, err error) {
	d.Endpoint = e
	log := n.room("wire").With("listener", e.Name)
	if e.HasTLS() {
		err = d.withSettings(l, func(s keys.Settings) (err error) {
			d.keys, err = keys.Open(s, keys.Options{Log: log})
			return err
		})
	}
	if e.HasSASL() && err == nil {
		d.logins, err = login.Open(ctx, login.Options{
			Endpoint: e, Settings: l, Log: log, Now: n.now, Credentials: func() login.Credentials { return n.store.Image() },
		})
	}
	return d, err
}

func (d door) withSettings(l config.Layers, use func(keys.Settings) error) error {
	own, err := l.OfListener(d.Endpoint, "")
	if err != nil {
		return err
	}
	return use(own.Given)
}

// altered tells whether an admin client has set anything of the door.
func (d door) altered(l config.Layers) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(l.Broker)), func(name string) bool {
		return config.IsSecurity(name) && (strings.HasPrefix(name, d.Prefix()) || !strings.HasPrefix(name, "listener.name."))
	})
}

// alterDoors puts in force what admin clients have set. What cannot be used does not stop the start: only a running
// broker can take it back.
func (n *Node) alterDoors(ctx context.Context) error {
	l := n.current()
	for i, d := range n.doors {
		if !d.altered(l) {
			continue
		}
		if next, err := n.openDoor(ctx, d.Endpoint, l); err == nil {
			n.doors[i] = next
		} else {
			n.log.Error("a listener's dynamic settings cannot be used; the static ones hold", "listener", d.Name, "error", err)
			n.reloadKeys(d, l)
		}
	}
	n.store.Subscribe(keysObserver{n})
	return nil
}

// checkKeys tells whether the listeners could go on with the stores that the next settings name.
func (n *Node) checkKeys(next config.Layers) error {
	for _, d := range n.doors {
		if d.keys == nil || !d.altered(next) && !d.altered(n.current()) {
			continue
		}
		if err := d.withSettings(next, d.keys.Check); err != nil {
			return fmt.Errorf("listener %s: %w", d.Name, err)
		}
	}
	return nil
}

func (n *Node) reloadKeys(d door, l config.Layers) {
	if d.keys == nil {
		return
	}
	if err := d.withSettings(l, d.keys.Reload); err != nil {
		n.log.Error("a listener's stores cannot be used; the old keys stay", "listener", d.Name, "error", err)
	}
}

type keysObserver struct{ *Node }

// Publish implements metadata.Publisher.
func (o keysObserver) Publish(delta *metadata.Delta, i *metadata.Image) {
	if slices.Contains(delta.ChangedConfigs, metadata.ConfigResource{Type: metadata.BrokerResource, Name: nodeName(o.nodeID())}) {
		for _, d := range o.doors {
			o.reloadKeys(d, o.layers(i))
		}
	}
}

// countLogins is what the console shows of listeners with TLS or SASL.
func (n *Node) countLogins() (counts []console.LoginCount) {
	for _, l := range n.listeners {
		if l.Keys == nil && l.SASL == nil {
			continue
		}
		for result, count := range map[string]uint64{
			"passed": l.Logins.Passed.Load(), "failed": l.Logins.Failed.Load(), "renewed": l.Logins.Renewed.Load(),
			"not_renewed": l.Logins.NotRenewed.Load(), "expired": l.Logins.Expired.Load(),
		} {
			counts = append(counts, console.LoginCount{Listener: l.Name, Result: result, Count: count})
		}
	}
	return counts
}
