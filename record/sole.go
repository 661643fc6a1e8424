package record

// Sole is the one batch that an append may carry, with its header, so that nobody on the way to the log reads that again.
type Sole struct {
	Batch  Batch
	Header Header
}

// ParseSole finds the batch in b (Kafka's ProduceRequest.validateRecords). A cut batch after it is dropped, as Kafka does. No
// whole batch, or a second one, is ErrInvalidRecord; an impossible header is ErrCorruptBatch. If the fault lies after the first
// batch, that is returned with the error.
func ParseSole(b []byte) (Sole, error) {
	s := Scanner{b: b}
	var sole Sole
	switch {
	case s.next(&sole.Header):
		sole.Batch = s.batch
	case s.err != nil:
		return Sole{}, s.err
	default:
		return Sole{}, invalid("no whole batch in %d bytes", len(b))
	}
	if s.Next() {
		return sole, invalid("more than one batch")
	}
	return sole, s.err
}
