package view

// VerdictLog remembers the result of applying each record, so that a client can
// ask later whether its event had an effect. The journal does not store
// verdicts, and computing one again would take a replay.
//
// It has the last keptVerdicts, in one byte each. The reasons are strings, and
// fewer of them are kept.
//
// The zero value is an empty log. It is not safe for concurrent use.
type VerdictLog struct {
	// The range of sequences that were added without a gap.
	First uint64 `json:"first"`
	Next  uint64 `json:"next"`

	// Codes is a ring buffer of indexes into allVerdicts, which began at First. Each may have the bit hasReason.
	Codes []byte `json:"codes"`

	// Reasons is a ring buffer, indexed by sequence modulo keptReasons. Each
	// slot names its record, since a later record may have overwritten it.
	Reasons map[uint64]keptReason `json:"reasons,omitempty"`
}

type keptReason struct {
	Sequence uint64 `json:"sequence"`
	Text     string `json:"text"`
}

const (
	keptVerdicts = 1 << 20
	keptReasons  = 4096
	verdictCount = 8
	hasReason    = verdictCount
)

// add appends the verdict on a record. Sequences must rise.
func (l *VerdictLog) add(sequence uint64, r *Result) {
	// The first record, or the first one after a restore. A stored log may also be inconsistent.
	if sequence != l.Next || uint64(len(l.Codes)) != min(l.Next-l.First, keptVerdicts) {
		l.First, l.Codes = sequence, l.Codes[:0]
	}
	if len(l.Codes) < keptVerdicts {
		l.Codes = append(l.Codes, 0)
	}
	code := verdictCode(r.Verdict)
	if r.Reason != "" {
		if l.Reasons == nil {
			l.Reasons = map[uint64]keptReason{}
		}
		code, l.Reasons[sequence%keptReasons] = code|hasReason, keptReason{sequence, r.Reason}
	}
	l.Next, l.Codes[(sequence-l.First)%keptVerdicts] = sequence+1, code
}

// Get returns the verdict on a record, which is empty if the log doesn't have it.
// isComplete is false then, and also if the verdict had a reason that is no longer kept.
func (l *VerdictLog) Get(sequence uint64) (verdict Verdict, reason string, isComplete bool) {
	i := (sequence - l.First) % keptVerdicts
	if kept := uint64(len(l.Codes)); sequence >= l.Next || l.Next-sequence > kept || i >= kept {
		return "", "", false
	}
	if slot := l.Reasons[sequence%keptReasons]; slot.Sequence == sequence {
		reason = slot.Text
	}
	return allVerdicts()[l.Codes[i]%verdictCount], reason, reason != "" || l.Codes[i]&hasReason == 0
}

// allVerdicts returns the verdicts in the order of their codes, which snapshots store.
func allVerdicts() [verdictCount]Verdict {
	return [...]Verdict{
		Applied,
		Duplicate,
		Stale,
		UnknownSession,
		Superseded,
		Void,
		PendingApproval,
		Invalid, // must be last, see verdictCode
	}
}

// verdictCode returns the index of v in allVerdicts. An unknown verdict is
// stored as [Invalid].
func verdictCode(v Verdict) byte {
	if v == Applied {
		return 0
	}
	for code, known := range allVerdicts() {
		if known == v {
			return byte(code)
		}
	}
	return verdictCount - 1
}
