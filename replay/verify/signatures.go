package verify

import (
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// checkSignature checks the author's signature of a valid event, if it has one.
// A redacted record no longer has the signed text.
func (v *verifier) checkSignature(r *journal.Record) {
	if r.Redacted != nil || !seal.IsSigned(&r.Event) {
		return
	}
	key, err := seal.VerifyEvent(&r.Event, r.Raw)
	switch {
	case err != nil:
		v.reportf(Signature, "%s", err)
	case len(v.authors) > 0 && !slices.Contains(v.authors, key):
		v.reportf(Signature, "it is signed with a key that is not trusted: %.300s", key)
	default:
		v.summary.Signed++
	}
}
