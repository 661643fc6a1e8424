// Package directories tests a whole broker on directories of Apache Kafka, of earlier releases, and odd or damaged ones.
package directories

import (
	"testing"

	"github.com/samsalog/samsa/test/internal/rig"
)

func TestMain(m *testing.M) { rig.Main(m) }
