package login

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/json"
)

// claims reads what a token says, and keeps the first thing that is wrong with it.
type claims struct {
	all map[string]any
	err error
}

func parseClaims(payload []byte) *claims {
	c := &claims{}
	if json.Unmarshal(payload, &c.all) != nil {
		c.err = errors.New("it is not a JSON object with each name once")
	}
	return c
}

func (c *claims) require(ok bool, format string, args ...any) {
	if !ok && c.err == nil {
		c.err = fmt.Errorf(format, args...)
	}
}

// text is "" for a claim that is not there.
func (c *claims) text(name string) string {
	s, ok := c.all[name].(string)
	c.require(ok || c.all[name] == nil, "%s is not a text", name)
	return s
}

// texts reads a text or a list of them. Anything else has none.
func (c *claims) texts(name string) (texts []string) {
	if s, ok := c.all[name].(string); ok {
		return []string{s}
	}
	list, _ := c.all[name].([]any)
	for _, element := range list {
		s, ok := element.(string)
		c.require(ok, "%s is not a list of texts", name)
		texts = append(texts, s)
	}
	return texts
}

// time is zero for a claim that is not there.
func (c *claims) time(name string) time.Time {
	if c.all[name] == nil {
		return time.Time{}
	}
	const most = 9e15 // its milliseconds fit 64 bits
	seconds, ok := c.all[name].(float64)
	c.require(ok && math.Abs(seconds) < most, "%s is not a time", name)
	return time.UnixMilli(int64(seconds * 1000)).UTC()
}

// expiry must be there, and not before earliest.
func (c *claims) expiry(earliest time.Time) time.Time {
	expiry := c.time("exp")
	c.require(!expiry.IsZero(), "it has no exp")
	c.require(expiry.After(earliest), "it expired at %s", expiry.Format(time.RFC3339))
	c.require(expiry.Sub(earliest) < math.MaxInt64, "its exp is centuries away: it must count seconds")
	c.require(!expiry.Before(c.time("iat")), "its exp is before its iat")
	return expiry
}

// trim is Java's, which leaves the blanks of Unicode alone: with them a name is somebody else's.
func trim(s string) string { return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' }) }
