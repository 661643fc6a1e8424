//go:build !linux

package wire

import (
	"crypto/tls"
	"net"
)

func (c *conn) offerToKernel(config *tls.Config) (*tls.Config, func(uint16) bool) { return config, nil }

func notifyClose(net.Conn) {}
