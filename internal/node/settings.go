package node

import (
	"strconv"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
)

// layers are the settings in force under an image; a nil image has no dynamic ones.
func (n *Node) layers(i *metadata.Image) config.Layers {
	return layers(n.static, i)
}

func layers(static *config.Static, i *metadata.Image) config.Layers {
	l := config.Layers{Static: static}
	l.NodeID = int32(l.Int("node.id"))
	if i != nil {
		l.Broker = i.Config(metadata.ConfigResource{Type: metadata.BrokerResource, Name: nodeName(l.NodeID)})
		l.Cluster = i.Config(metadata.ConfigResource{Type: metadata.BrokerResource})
	}
	return l
}

func (n *Node) nodeID() int32 { return n.layers(nil).NodeID }

// current are the settings in force now.
func (n *Node) current() config.Layers { return n.layers(n.store.Image()) }

func nodeName(id int32) string { return strconv.Itoa(int(id)) }
