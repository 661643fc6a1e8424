package node

import (
	"cmp"
	"math"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/vfs"
)

const (
	// spaceCheckInterval is how soon producers are let in again once there is room.
	spaceCheckInterval = time.Second
	// ballastBytes is room for some thousand records of metadata, each of which can delete a topic.
	ballastBytes = 1 << 20
	// metadataFiles are the descriptors of the metadata log: a few segments with their indexes.
	metadataFiles = 16
)

// Shares of the descriptors. Files of logs are opened again in microseconds when they are needed, connections are not:
// so files get a quarter, connections the rest but for a part that is left to listeners, checkpoints, directories, the
// metadata log and the program around an embedded broker.
const (
	fileShare     = 4
	leastFiles    = 16
	mostFiles     = 16384
	leftShare     = 8
	leastLeft     = 24
	mostLeft      = 256
	fewestSockets = 8
	consoleShare  = 32
	leastConsole  = 4
)

// descriptors divides what the process may open.
type descriptors struct{ files, connections, console int }

// share divides a limit; 0 is none. files is how many files of logs are wanted, 0: their share. dirs each hold a lock.
func share(limit, files, dirs int, console bool) descriptors {
	if limit == 0 {
		return descriptors{files: cmp.Or(files, mostFiles), connections: math.MaxInt32}
	}
	d := descriptors{files: cmp.Or(files, min(max(limit/fileShare, leastFiles), mostFiles))}
	if console {
		d.console = max(limit/consoleShare, leastConsole)
	}
	free := limit - min(max(limit/leftShare, leastLeft), mostLeft) - dirs - d.console
	if d.files > free-fewestSockets { // more is wanted than there is
		d.files = max(free/2, 1)
	}
	d.connections = max(free-d.files, fewestSockets)
	return d
}

// descriptors are the shares of this process. At the bound of the connections accepting waits.
func (n *Node) descriptors() descriptors {
	l := n.layers(nil)
	return share(vfs.DescriptorLimit(), l.Int("samsa.max.open.files"), len(l.LogDirs()), l.String("samsa.http.listen") != "")
}

// warnOfLowLimit says so if not even the smallest shares fit.
func (n *Node) warnOfLowLimit() {
	const least = leastFiles + leastLeft + fewestSockets
	if limit := vfs.DescriptorLimit(); limit > 0 && limit < least {
		n.log.Warn("too few files may be open to serve reliably; raise the limit (ulimit -n, LimitNOFILE)", "limit", limit, "least", least)
	}
}

// recoveryThreads is how many logs of a directory are opened or closed at a time. Each holds its segment and another file.
func (n *Node) recoveryThreads(l config.Layers) int {
	return min(l.Int("num.recovery.threads.per.data.dir"), max(n.descriptors().files/2/len(l.LogDirs()), 1))
}

// roomAgain opens what could not be opened while there was no room.
func (n *Node) roomAgain() { n.replicas.Reopen(n.store.Image) }
