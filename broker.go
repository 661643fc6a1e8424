package samsa

import (
	"context"

	"github.com/samsalog/samsa/internal/node"
)

// What keeps a directory that Apache Kafka wrote from being served; nothing was changed in it. Compare with errors.Is.
var (
	// ErrLargerCluster: the directory is one of several of a cluster: partitions have replicas on other brokers, or the
	// controllers are elsewhere.
	ErrLargerCluster = node.ErrLargerCluster
	// ErrNoMetadata: there are partitions and no metadata log that tells what they are.
	ErrNoMetadata = node.ErrNoMetadata
)

// Broker is a running node.
type Broker struct{ node *node.Node }

// Start runs a broker and returns when it is ready: topics can be created, records written and groups
// joined at once. ctx bounds the start only. Errors say what is wrong with which directory, address or setting.
func Start(ctx context.Context, c Config) (*Broker, error) {
	n, err := node.Start(ctx, node.Options{
		Dirs: c.Dirs, Listen: c.Listen, Properties: c.Properties, Logger: c.Logger, FS: c.FS, ReadOnly: c.ReadOnly, Scratch: c.Scratch,
	})
	if err != nil {
		return nil, err
	}
	return &Broker{n}, nil
}

// Addr is the host:port that the first listener is bound to.
func (b *Broker) Addr() string { return b.node.Addr() }

// HTTPAddr is the host:port of /livez, /readyz and /metrics; "" without samsa.http.listen.
func (b *Broker) HTTPAddr() string { return b.node.HTTPAddr() }

// ClusterID is the id of the cluster that the directories belong to.
func (b *Broker) ClusterID() string { return b.node.ClusterID() }

// Done is closed when the broker has stopped.
func (b *Broker) Done() <-chan struct{} { return b.node.Done() }

// Failed delivers the error of a listener that ended by itself. The broker then still has to be shut down.
func (b *Broker) Failed() <-chan error { return b.node.Failed() }

// Shutdown stops the broker cleanly: no new connections, requests in hand are answered while ctx lasts, transactions whose
// end is decided get their markers, then logs are closed so that the next start trusts them. It returns what could not
// be written.
func (b *Broker) Shutdown(ctx context.Context) error { return b.node.Shutdown(ctx) }
