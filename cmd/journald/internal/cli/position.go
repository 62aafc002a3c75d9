package cli

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/replay"
)

// parsePosition converts the flag called name into a position in the journal,
// which is either a sequence ("seq:1204") or a time. A relative time such as
// "-15m" is resolved against now. An unset flag yields the zero position.
func parsePosition(name string, value *WhenFlag, now time.Time) (replay.Position, error) {
	position, err := replay.ParsePosition(value.Position, now)
	if err != nil {
		return position, UsageError(fmt.Errorf("--%s %w", name, err))
	}
	return position, nil
}

// FormatPosition is the inverse of [parsePosition]. It never returns a relative time,
// so a command that is resumed later covers the same range.
func FormatPosition(p replay.Position) string {
	switch {
	case p.Sequence != 0:
		return "seq:" + strconv.FormatUint(p.Sequence, 10)
	case !p.Time.IsZero():
		return p.Time.UTC().Format(time.RFC3339Nano)
	}
	return ""
}

// ParseRange converts --from and --to into an inclusive range of the journal. A
// zero position leaves that end open.
func ParseRange(from, to *WhenFlag, now time.Time) (first, last replay.Position, err error) {
	if first, err = parsePosition("from", from, now); err != nil {
		return first, last, err
	}
	if last, err = parsePosition("to", to, now); err != nil {
		return first, last, err
	}

	// A time can't be compared with a sequence without reading the journal, so
	// only bounds of the same kind are checked.
	timesReversed := !last.Time.IsZero() && first.Time.After(last.Time)
	sequencesReversed := last.Sequence > 0 && first.Sequence > last.Sequence
	if timesReversed || sequencesReversed {
		return first, last, UsageError(errors.New("--from is after --to"))
	}
	return first, last, nil
}
