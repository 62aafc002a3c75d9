package projector

import "github.com/leadership-journal/journald/view"

// verdictLog has the verdict on every record that this instance has applied, in
// one byte each. For the newest records it also has the reasons.
type verdictLog struct {
	first uint64 // sequence of codes[0]
	codes []byte

	// reasons is a ring buffer. The reason for a record is at the index
	// sequence modulo length.
	reasons [4096]struct {
		sequence uint64
		reason   string
	}
}

func (l *verdictLog) add(sequence uint64, r view.Result) {
	if len(l.codes) == 0 {
		l.first = sequence
	}
	l.codes = append(l.codes, verdictCode(r.Verdict))
	if r.Reason != "" {
		slot := &l.reasons[sequence%uint64(len(l.reasons))]
		slot.sequence, slot.reason = sequence, r.Reason
	}
}

// get returns the verdict on a record, with its reason if that is still stored.
// If the log doesn't have the record, ok is false.
func (l *verdictLog) get(sequence uint64) (verdict view.Verdict, reason string, ok bool) {
	if sequence < l.first || sequence-l.first >= uint64(len(l.codes)) {
		return "", "", false
	}
	if slot := &l.reasons[sequence%uint64(len(l.reasons))]; slot.sequence == sequence {
		reason = slot.reason
	}
	return allVerdicts()[l.codes[sequence-l.first]], reason, true
}

const verdictCount = 8

// allVerdicts returns the verdicts in the order of their codes.
func allVerdicts() [verdictCount]view.Verdict {
	return [...]view.Verdict{
		view.Applied, view.Duplicate, view.Stale, view.UnknownSession, view.Superseded, view.Void, view.PendingApproval, view.Invalid,
	}
}

func verdictCode(v view.Verdict) byte {
	for code, known := range allVerdicts() {
		if known == v {
			return byte(code)
		}
	}
	return verdictCount - 1 // invalid
}
