// Package share tests share groups and their dead-letter queues on a whole broker.
package share

import (
	"testing"

	"github.com/samsalog/samsa/test/internal/rig"
)

func TestMain(m *testing.M) { rig.Main(m) }
