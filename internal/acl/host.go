package acl

import (
	"encoding/binary"
	"net/netip"
	"strconv"
	"strings"
)

// Who is a principal, such as User:alice, at an address.
type Who struct {
	principal string
	ip        netip.Addr
	host      string
}

// NewWho returns the principal at ip. Without a valid address, only ACLs for every host count.
func NewWho(principal string, ip netip.Addr) Who {
	ip = ip.Unmap().WithZone("")
	return Who{principal, ip, hostText(ip)}
}

// Host is the address as an ACL must write it.
func (w Who) Host() string { return w.host }

// hostText writes an address as Java does, for Kafka compares texts: ::1 is 0:0:0:0:0:0:0:1.
func hostText(ip netip.Addr) string {
	switch {
	case !ip.IsValid():
		return Wildcard
	case ip.Is4():
		return ip.String()
	}
	bytes, groups := ip.As16(), make([]string, 8)
	for i := range groups {
		groups[i] = strconv.FormatUint(uint64(binary.BigEndian.Uint16(bytes[2*i:])), 16)
	}
	return strings.Join(groups, ":")
}

// comesFrom reports whether the host of r is that of w.
func (w *Who) comesFrom(r *Rule) bool {
	return r.Host == Wildcard || r.Host == w.host || r.network.Contains(w.ip)
}

// ForNetwork reports whether the host is meant as a network (KIP-1276).
func (e Entry) ForNetwork() bool { return strings.Contains(e.Host, "/") }

// parseNetwork takes the spellings that Kafka takes. For a host that is no network it returns a Prefix that contains nothing.
func parseNetwork(host string) netip.Prefix {
	address, suffix, ok := strings.Cut(host, "/")
	switch {
	case !ok:
		return netip.Prefix{}
	case !strings.Contains(address, ":"):
		if len(suffix) > 2 {
			return netip.Prefix{}
		}
		address = unpadded(address)
	case strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]"):
		address = address[1 : len(address)-1]
	}
	ip, badAddress := netip.ParseAddr(address)
	bits, badBits := strconv.ParseUint(suffix, 10, 8)
	if badAddress != nil || badBits != nil || ip.Is4In6() {
		return netip.Prefix{}
	}
	return netip.PrefixFrom(ip, int(bits))
}

// unpadded drops the leading zeros in an IPv4 address, which netip refuses.
func unpadded(address string) string {
	parts := strings.Split(address, ".")
	for i, s := range parts {
		if n, err := strconv.ParseUint(s, 10, 8); err == nil && len(s) <= 3 {
			parts[i] = strconv.FormatUint(n, 10)
		}
	}
	return strings.Join(parts, ".")
}
