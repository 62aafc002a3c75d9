package projector

import "github.com/leadership-journal/journald/view"

// verdictLog remembers the result of applying each record, so that a client can
// ask later whether its event had an effect. The journal does not store
// verdicts, and computing one again would take a replay.
//
// It has the last keptVerdicts, in one byte each. The reasons are strings, and
// fewer of them are kept.
//
// The zero value is an empty log. It is not safe for concurrent use.
type verdictLog struct {
	first, next uint64 // the range of sequences that were added without a gap
	codes       []byte // a ring buffer of indexes into allVerdicts, which began at first

	// reasons is a ring buffer, indexed by sequence modulo its length. Each
	// slot names its record, since a later record may have overwritten it.
	reasons [4096]struct {
		sequence uint64
		reason   string
	}
}

const keptVerdicts = 1 << 20

// add appends the verdict on a record. Sequences must rise.
func (l *verdictLog) add(sequence uint64, r view.Result) {
	if sequence != l.next { // the first record, or the first one after a restore
		l.first, l.codes = sequence, l.codes[:0]
	}
	if len(l.codes) < keptVerdicts {
		l.codes = append(l.codes, 0)
	}
	l.next, l.codes[(sequence-l.first)%keptVerdicts] = sequence+1, verdictCode(r.Verdict)

	if r.Reason != "" {
		slot := &l.reasons[sequence%uint64(len(l.reasons))]
		slot.sequence, slot.reason = sequence, r.Reason
	}
}

// get returns the verdict on a record, with its reason if that is still stored.
// If the log doesn't have the record, ok is false.
func (l *verdictLog) get(sequence uint64) (verdict view.Verdict, reason string, ok bool) {
	if sequence >= l.next || l.next-sequence > uint64(len(l.codes)) {
		return "", "", false
	}

	if slot := &l.reasons[sequence%uint64(len(l.reasons))]; slot.sequence == sequence {
		reason = slot.reason
	}
	code := l.codes[(sequence-l.first)%keptVerdicts]
	return allVerdicts()[code], reason, true
}

const verdictCount = 8

// allVerdicts returns the verdicts in the order of their codes.
func allVerdicts() [verdictCount]view.Verdict {
	return [...]view.Verdict{
		view.Applied,
		view.Duplicate,
		view.Stale,
		view.UnknownSession,
		view.Superseded,
		view.Void,
		view.PendingApproval,
		view.Invalid, // must be last, see verdictCode
	}
}

// verdictCode returns the index of v in allVerdicts. An unknown verdict is
// stored as [view.Invalid].
func verdictCode(v view.Verdict) byte {
	for code, known := range allVerdicts() {
		if known == v {
			return byte(code)
		}
	}
	return verdictCount - 1
}
