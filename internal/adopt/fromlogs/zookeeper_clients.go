package fromlogs

import (
	"encoding/base64"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/stored"
)

// everybody stands in a path for those who have no node of their own.
const everybody = "<default>"

// clients takes quotas and SCRAM credentials from ZooKeeper.
func (p *Plan) clients() {
	before := len(p.recalled)
	for _, path := range slices.Sorted(maps.Keys(p.znodes)) {
		entity, values := entityOf(path), p.znodes[path].Config
		if entity == nil {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if m, err := clientRecord(entity, key, values[key]); err != nil {
				p.note("%s of /%s in ZooKeeper cannot be read and is left out", key, path) // the error may hold a secret
			} else {
				p.recalled = append(p.recalled, m)
			}
		}
	}
	if n := len(p.recalled) - before; n > 0 {
		p.note("quotas and SCRAM credentials (%d) are taken from ZooKeeper", n)
	}
}

// entityOf reads paths such as config/users/alice/clients/app; nil for others.
func entityOf(path string) (entity []stored.ClientQuotaRecordEntityData) {
	parts := strings.Split(path, "/")
	if parts[0] != "config" || len(parts)%2 == 0 {
		return nil
	}
	for pair := range slices.Chunk(parts[1:], 2) {
		e := stored.ClientQuotaRecordEntityData{EntityType: map[string]string{"users": "user", "clients": "client-id", "ips": "ip"}[pair[0]]}
		name, err := url.PathUnescape(pair[1])
		if e.EntityType == "" || err != nil {
			return nil
		}
		if pair[1] != everybody {
			e.EntityName = &name
		}
		entity = append(entity, e)
	}
	return entity
}

func clientRecord(entity []stored.ClientQuotaRecordEntityData, key, value string) (stored.Message, error) {
	mechanism := map[string]int8{"SCRAM-SHA-256": 1, "SCRAM-SHA-512": 2}[key]
	if mechanism == 0 || entity[0].EntityName == nil {
		limit, err := strconv.ParseFloat(value, 64)
		return &stored.ClientQuotaRecord{Entity: entity, Key: key, Value: limit}, err
	}
	fields := map[string]string{}
	for field := range strings.SplitSeq(value, ",") {
		name, text, _ := strings.Cut(field, "=")
		fields[name] = text
	}
	iterations, err := strconv.ParseInt(fields["iterations"], 10, 32)
	decoded := func(name string) []byte {
		b, bad := base64.StdEncoding.DecodeString(fields[name])
		err = errors.Join(err, bad)
		return b
	}
	m := &stored.UserScramCredentialRecord{
		Name: *entity[0].EntityName, Mechanism: mechanism, Iterations: int32(iterations),
		Salt: decoded("salt"), StoredKey: decoded("stored_key"), ServerKey: decoded("server_key"),
	}
	return m, err
}
