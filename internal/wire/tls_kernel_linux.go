package wire

import (
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Numbers of linux/tls.h.
const (
	tlsTX            = 1
	tlsSetRecordType = 1
	tlsAES128GCM     = 51
)

// offerToKernel prepares a handshake after which the kernel encrypts what is sent, so that files can go out by sendfile.
// handOver is called after the handshake, and reports whether that is so. Where it is not, nothing has changed.
func (c *conn) offerToKernel(config *tls.Config) (_ *tls.Config, handOver func(suite uint16) bool) {
	if c.s.noKernelTLS.Load() {
		return config, nil
	}
	if err := onSocket(c.raw, func(fd int) error { return unix.SetsockoptString(fd, unix.SOL_TCP, unix.TCP_ULP, "tls") }); err != nil {
		c.s.noKernelTLS.Store(errors.Is(err, unix.ENOENT)) // each further try would have the kernel look for its module
		return config, nil
	}
	var secret trafficSecret
	config = config.Clone()
	// Without a ticket crypto/tls sends nothing under the key, and the kernel's first record has the number 0.
	config.KeyLogWriter, config.SessionTicketsDisabled = &secret, true
	return config, func(suite uint16) bool {
		defer clear(secret)
		info, err := secret.cryptoInfo(suite)
		return err == nil && onSocket(c.raw, func(fd int) error { return unix.SetsockoptString(fd, unix.SOL_TLS, tlsTX, string(info)) }) == nil
	}
}

// trafficSecret is what the server's key of a TLS 1.3 connection is derived from. A key log is how crypto/tls tells it.
type trafficSecret []byte

func (s *trafficSecret) Write(line []byte) (_ int, err error) {
	if f := strings.Fields(string(line)); len(f) == 3 && f[0] == "SERVER_TRAFFIC_SECRET_0" {
		*s, err = hex.DecodeString(f[2])
	}
	return len(line), err
}

// cryptoInfo is key and nonce (RFC 8446, 7.3) in the kernel's struct tls12_crypto_info_aes_gcm_128.
func (s trafficSecret) cryptoInfo(suite uint16) ([]byte, error) {
	if suite != tls.TLS_AES_128_GCM_SHA256 || len(s) != sha256.Size { // the suite that Go chooses on processors with AES
		return nil, errors.ErrUnsupported
	}
	expand := func(label string, n int) ([]byte, error) {
		return hkdf.Expand(sha256.New, s, string([]byte{0, byte(n), byte(len(label))})+label+"\x00", n)
	}
	key, keyErr := expand("tls13 key", 16)
	nonce, err := expand("tls13 iv", 12)
	if err := errors.Join(keyErr, err); err != nil {
		return nil, err
	}
	head := binary.NativeEndian.AppendUint16(binary.NativeEndian.AppendUint16(nil, tls.VersionTLS13), tlsAES128GCM)
	return slices.Concat(head, nonce[4:], key, nonce[:4], make([]byte, 8)), nil
}

// notifyClose has the kernel send the alert close_notify, if there is room for it.
func notifyClose(nc net.Conn) {
	const alert = 21
	control := make([]byte, unix.CmsgSpace(1))
	h := (*unix.Cmsghdr)(unsafe.Pointer(&control[0]))
	h.Level, h.Type, control[unix.CmsgLen(0)] = unix.SOL_TLS, tlsSetRecordType, alert
	h.SetLen(unix.CmsgLen(1))
	_ = onSocket(nc, func(fd int) error { return unix.Sendmsg(fd, []byte{1, 0}, control, nil, unix.MSG_NOSIGNAL) })
}

func onSocket(nc net.Conn, f func(fd int) error) error {
	socket, ok := nc.(syscall.Conn)
	if !ok {
		return errors.ErrUnsupported
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	if closed := raw.Control(func(fd uintptr) { err = f(int(fd)) }); closed != nil {
		return closed
	}
	return err
}
