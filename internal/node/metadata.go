package node

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"time"

	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

// openMetadata replays the cluster's metadata and begins a new leader epoch in it.
func (n *Node) openMetadata(context.Context) error {
	o, err := n.metadataOptions()
	if err != nil {
		return err
	}
	if n.store, err = metadata.Open(o); err != nil {
		return largerCluster(err)
	}
	n.undos = append(n.undos, func() { _ = n.store.Close() })
	return nil
}

func (n *Node) metadataOptions() (metadata.Options, error) {
	meta := n.dirs.Meta()
	l := n.layers(nil)
	if meta.NodeID != l.NodeID {
		return metadata.Options{}, fmt.Errorf("the log directories belong to node %d, the configuration says node.id=%d", meta.NodeID, l.NodeID)
	}
	fsys := n.dirs.MetadataFS()
	return metadata.Options{
		FS: fsys, Dir: n.metadataDir(), Handles: vfs.NewHandles(fsys, metadataFiles), NodeID: l.NodeID, ClusterID: meta.ClusterID, DirectoryID: meta.DirectoryID,
		ControllerEndpoint: n.controllerAddress(),
		MinInsyncReplicas:  strconv.Itoa(l.Int("min.insync.replicas")),
		SegmentBytes:       l.Int("metadata.log.segment.bytes"),
		SegmentMs:          l.Int64("metadata.log.segment.ms"),
		Snapshots: metadata.SnapshotPolicy{
			MaxNewBytes:    l.Int64("metadata.log.max.record.bytes.between.snapshots"),
			MaxInterval:    orNever(l.Duration("metadata.log.max.snapshot.interval.ms")),
			RetentionBytes: l.Int64("metadata.max.retention.bytes"),
			Retention:      l.Duration("metadata.max.retention.ms"),
		},
		Accept:  n.accept,
		Observe: n.observeMetadata,
		Logger:  n.room("metadata"),
		OnFailure: func(err error) {
			n.fail(fmt.Errorf("the metadata log can no longer be written: %w", err))
		},
	}, nil
}

// control makes the controller, which decides on the metadata.
func (n *Node) control(context.Context) error {
	n.ctl = controller.New(controller.Options{
		Store: n.store, NodeID: n.nodeID(), Config: n.controllerConfig(), Rand: rand.Reader, Now: n.now, Logger: n.room("controller"), ReadOnly: n.readOnly,
	})
	return nil
}

// register makes this node known to the cluster and gives it the leadership of its partitions.
func (n *Node) register(context.Context) error {
	self, err := n.registration()
	if err != nil {
		return err
	}
	epoch, err := n.ctl.Register(controller.Registration{IncarnationID: self.IncarnationID, LogDirs: self.LogDirs, Features: self.Features, Rack: self.Rack, Endpoints: self.Endpoints})
	if err != nil {
		return err
	}
	n.epoch.Store(epoch)
	return nil
}

// registration is what the node tells the controller of itself.
func (n *Node) registration() (metadata.Broker, error) {
	incarnation, err := record.NewUUID(rand.Reader)
	r := metadata.Broker{IncarnationID: incarnation, LogDirs: n.dirs.DirIDs(), Features: n.features()}
	if rack := n.layers(nil).String("broker.rack"); rack != "" {
		r.Rack = &rack
	}
	for i, l := range n.listeners {
		r.Endpoints = append(r.Endpoints, metadata.Endpoint{Name: l.Name, Host: l.AdvertisedHost, Port: uint16(l.AdvertisedPort), SecurityProtocol: n.doors[i].ProtocolID()})
	}
	return r, err
}

func (n *Node) controllerConfig() controller.Config {
	return controller.Config{Layers: n.current}
}

// controllerEndpoint is what a formatted directory records as the address of its only voter. Samsa has no
// controller listener; an Apache Kafka that is started on the directory later has one, and brings its own
// address up to date.
var controllerEndpoint = metadata.Endpoint{Name: "CONTROLLER", Host: "localhost", Port: 9093}

// controllerAddress is where an Apache Kafka that is started on the directories is to be its own controller: the
// listener that the settings give it, or the usual one. Nobody listens there meanwhile.
func (n *Node) controllerAddress() metadata.Endpoint {
	ls, err := n.layers(nil).Listeners(controllerEndpoint.Host)
	if err != nil || len(ls.Controller) == 0 || ls.Controller[0].Port <= 0 {
		return controllerEndpoint // settings that do not fit together are refused when the listeners are opened
	}
	e := metadata.Endpoint{Name: ls.Controller[0].Name, Host: ls.Controller[0].Host, Port: uint16(ls.Controller[0].Port)}
	if e.Host == "" {
		e.Host = controllerEndpoint.Host
	}
	return e
}

// metadataDir is the log directory that holds the metadata log.
func (n *Node) metadataDir() string {
	l := n.layers(nil)
	if dir := l.String("metadata.log.dir"); dir != "" {
		return dir
	}
	return l.LogDirs()[0]
}

// observeMetadata turns what happens to the metadata log into log lines. It is read from its begin at every start, so that is told to those who look for it.
func (n *Node) observeMetadata(e storage.Event) {
	if e.Kind == storage.Recovering {
		n.log.Debug(e.String())
		return
	}
	n.observeLog(e)
}

// orNever turns Kafka's "0 means never" into the store's "negative means never".
func orNever(d time.Duration) time.Duration {
	if d == 0 {
		return -1
	}
	return d
}
