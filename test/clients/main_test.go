// Package clients tests what clients see of a whole broker: starts, records, groups, old versions, reports from the field.
package clients

import (
	"testing"

	"github.com/samsalog/samsa/test/internal/rig"
)

func TestMain(m *testing.M) { rig.Main(m) }
