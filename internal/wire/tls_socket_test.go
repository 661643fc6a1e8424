package wire

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/vfs"
)

type selfSigned struct{ config *tls.Config }

func (k selfSigned) Config() *tls.Config                         { return k.config }
func (selfSigned) Principal(tls.ConnectionState) (string, error) { return Anonymous, nil }

// overTLS connects to a server with TLS. When the test ends, the server must have all its buffers back.
func overTLS(t *testing.T, o Options, version uint16) (*Server, *client) {
	key, subject := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{}
	certificate, signErr := x509.CreateCertificate(rand.Reader, subject, subject, key.Public(), key)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(signErr, err); err != nil {
		t.Fatal(err)
	}
	s, keys := NewServer(o), selfSigned{&tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}}}
	go func() { _ = s.Serve(l, &Listener{Name: "SSL", Keys: keys}) }()
	t.Cleanup(func() {
		if err := s.Shutdown(context.Background()); err != nil || s.pools.lent.Load() != 0 {
			t.Errorf("%v, %d bytes of buffers are still out", err, s.pools.lent.Load())
		}
	})
	c := dial(t, l.Addr().String())
	c.Conn = tls.Client(c.Conn, &tls.Config{InsecureSkipVerify: true, MaxVersion: version, ClientSessionCache: tls.NewLRUClientSessionCache(1)})
	return s, c
}

// Requests and files of sizes around those of records and batches arrive whole, whoever encrypts.
func TestBytesOverTLS(t *testing.T) {
	sizes := []int{1, 900, tlsRecordBytes - 9, tlsRecordBytes, 70_000, 3, tlsBatchBytes, 15 << 10, 15 << 10, chunkBytes + 1, 5}
	file, content := regionFile(t, slices.Max(sizes))
	for name, how := range map[string]struct {
		version        uint16
		offered, taken bool
	}{"in Go": {tls.VersionTLS13, false, false}, "too old for the kernel": {tls.VersionTLS12, true, false}, "in the kernel": {tls.VersionTLS13, true, true}} {
		t.Run(name, func(t *testing.T) {
			var inKernel atomic.Bool
			s, c := overTLS(t, Options{Send: Send{Regions: RegionsSendfile, KernelTLS: how.offered}, Handler: handlerFunc(func(_ context.Context, r *Request) Reply {
				inKernel.Store(r.conn.nc.(secured).under.inKernel)
				sent := r.Body.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records
				return Reply{Slow: r.CorrelationID > 4, Pieces: []Piece{{Bytes: slices.Clone(sent), Region: vfs.NewRegion(file, 0, len(sent), nil)}}}
			})}, how.version)
			next := 0
			pipeline(c, len(sizes), func() int { next++; return sizes[next-1] })
			for i, size := range sizes {
				if got, err := c.read(); err != nil || !bytes.HasSuffix(got, append(bytes.Repeat([]byte{byte(i)}, size), content[:size]...)) {
					t.Fatalf("answer %d: %d bytes, %v", i, len(got), err)
				}
			}
			if c.write(sized(nil)); !c.closed() {
				t.Error("the connection does not end in order")
			}
			if how.taken && (s.noKernelTLS.Load() || runtime.GOOS != "linux") {
				t.Skip("this kernel has no TLS; only the way around it was tested")
			}
			withAES := c.Conn.(*tls.Conn).ConnectionState().CipherSuite != tls.TLS_CHACHA20_POLY1305_SHA256 // by the processor
			if inKernel.Load() != (how.taken && withAES) {
				t.Errorf("the kernel encrypts: %v", inKernel.Load())
			}
		})
	}
}
