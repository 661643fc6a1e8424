package record

import (
	"errors"
	"strings"
	"testing"
)

func TestRefusedRecordsAreListedUpToALimit(t *testing.T) {
	b := NewBuilder(DefaultBuilderOptions())
	for range 3 * maxRecordErrors {
		b.Append(0, nil, nil, nil)
	}
	_, err := Inspect(b.Build(), Validation{Compacted: true})
	var refused *RecordsError
	if !errors.As(err, &refused) || len(refused.Records) != maxRecordErrors || !strings.Contains(refused.Message, "30000 record errors") {
		t.Errorf("%.200v", err)
	}
}
