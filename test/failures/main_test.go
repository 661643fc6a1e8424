// Package failures tests a whole broker that is killed, loses power, or runs out of space and descriptors.
package failures

import (
	"testing"

	"github.com/samsalog/samsa/test/internal/rig"
)

func TestMain(m *testing.M) { rig.Main(m) }
