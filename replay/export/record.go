package export

import (
	"bytes"
	"fmt"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// AppendRecord appends the line of a record, as a [Writer] writes it.
func AppendRecord(b []byte, r *journal.Record) []byte { return appendRecord(b, r, nil) }

// ParseRecords parses lines of [AppendRecord] with consecutive sequences. The
// records refer to the text.
func ParseRecords(text []byte, first uint64) ([]journal.Record, error) {
	records := make([]journal.Record, 0, min(bytes.Count(text, []byte("\n")), 4*seal.TileWidth))
	var decoder journal.Decoder
	for line := range bytes.Lines(text) {
		records = append(records, journal.Record{Sequence: first + uint64(len(records))})
		s, r := scanner{text: line}, &records[len(records)-1]
		if s.readRecord(r, &decoder, false); s.problem != "" {
			return nil, fmt.Errorf("record %d: %s", r.Sequence, s.problem)
		}
	}
	return records, nil
}
