package samsa

import (
	"log/slog"

	"github.com/samsalog/samsa/internal/node"
	"github.com/samsalog/samsa/vfs"
)

// DefaultListen is where a broker listens if nothing else is said.
const DefaultListen = node.DefaultListen

// Config says how to run a broker. The zero Config with one directory is a working one.
type Config struct {
	// Dirs are the log directories. They are created and formatted if they are empty. Required unless
	// Properties has log.dirs or log.dir.
	Dirs []string
	// Listen is the host:port of the listener; port 0 takes a free one, see Broker.Addr.
	// Empty: the listeners of Properties, else DefaultListen. It takes the place of those that Properties has for clients,
	// with the name and protocol of the inter-broker one; without any, it is plaintext.
	Listen string
	// Properties are Kafka's broker settings by their names in server.properties. Dirs and Listen win
	// over log.dirs and listeners.
	Properties map[string]string
	// Logger hears what a person should know; nil: nobody does.
	Logger *slog.Logger
	// FS is where the directories are; nil: the host's file system.
	FS vfs.FS
	// ReadOnly serves the directories without changing a byte in them: whatever has to be written goes to Scratch.
	// Clients may read, and commit offsets; what they want to produce, create, alter or delete is refused. Nothing is
	// compacted, nor deleted for its age. node.id and metadata.log.dir are what the directories say.
	ReadOnly bool
	// Scratch is a directory for what a read-only broker writes. It is kept, and continued as long as the directories
	// are unchanged. Empty: a temporary one, which Shutdown removes.
	Scratch string
}
