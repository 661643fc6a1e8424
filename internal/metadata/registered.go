package metadata

import (
	"slices"

	"github.com/samsalog/samsa/internal/stored"
)

// The order of the features in a broker's registration means nothing to Apache Kafka, whose own is that of a hash map. So it
// can tell who served a directory last, in a place that every start of either broker overwrites.

// GuardedFeatures are SupportedFeatures as a Samsa registers them whose settings speak of an authorizer.
func GuardedFeatures() []FeatureRange {
	out := SupportedFeatures()
	slices.Reverse(out)
	return out
}

// Unguarded reports whether b is a Samsa whose settings did not.
func (b *Broker) Unguarded() bool { return slices.Equal(b.Features, SupportedFeatures()) }

// IsSamsa reports whether b was registered by Samsa.
func (b *Broker) IsSamsa() bool { return b.Unguarded() || slices.Equal(b.Features, GuardedFeatures()) }

// Guarded returns the record that amends b, in the same epoch, so that it is not Unguarded.
func (b *Broker) Guarded() stored.Message {
	amended := *b
	amended.Features = GuardedFeatures()
	return amended.record()
}
