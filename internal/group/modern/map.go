package modern

import (
	"iter"
	"maps"
)

// Map is a map that can be forked at no cost, so that a request of one member does not pay for all others (MODERN-3).
type Map[K comparable, V any] struct {
	own map[K]V
	// base is what a fork was made of; hidden are its keys that the fork has set or deleted.
	base   *Map[K, V]
	hidden map[K]bool
}

// NewMap returns an empty one.
func NewMap[K comparable, V any]() *Map[K, V] { return &Map[K, V]{own: map[K]V{}} }

// Fork returns a map with the same entries that can be changed without m. It is of use until m changes.
func (m *Map[K, V]) Fork() *Map[K, V] {
	return &Map[K, V]{own: map[K]V{}, base: m, hidden: map[K]bool{}}
}

// Lookup returns the value of a key, and whether there is one.
func (m *Map[K, V]) Lookup(k K) (V, bool) {
	if m.base != nil && !m.hidden[k] {
		if v, ok := m.base.Lookup(k); ok {
			return v, true
		}
	}
	v, ok := m.own[k]
	return v, ok
}

// Get returns the value of a key; the zero value if there is none.
func (m *Map[K, V]) Get(k K) V {
	v, _ := m.Lookup(k)
	return v
}

// Set gives a key a value.
func (m *Map[K, V]) Set(k K, v V) {
	m.hide(k)
	m.own[k] = v
}

// Delete removes a key.
func (m *Map[K, V]) Delete(k K) {
	m.hide(k)
	delete(m.own, k)
}

func (m *Map[K, V]) hide(k K) {
	if m.base == nil {
		return
	}
	if _, ok := m.base.Lookup(k); ok {
		m.hidden[k] = true
	}
}

// Len is the number of keys.
func (m *Map[K, V]) Len() int {
	if m.base == nil {
		return len(m.own)
	}
	return m.base.Len() - len(m.hidden) + len(m.own)
}

// All goes over the entries, in no order.
func (m *Map[K, V]) All() iter.Seq2[K, V] {
	if m.base == nil {
		return maps.All(m.own)
	}
	return func(yield func(K, V) bool) {
		for k, v := range m.base.All() {
			if !m.hidden[k] && !yield(k, v) {
				return
			}
		}
		maps.All(m.own)(yield)
	}
}

// Keys goes over the keys, in no order.
func (m *Map[K, V]) Keys() iter.Seq[K] {
	return func(yield func(K) bool) { m.All()(func(k K, _ V) bool { return yield(k) }) }
}

// Count adds by to the number of a key, which goes when that is no longer above zero.
func Count[K comparable](m *Map[K, int], k K, by int) {
	if n := m.Get(k) + by; n > 0 {
		m.Set(k, n)
	} else {
		m.Delete(k)
	}
}
