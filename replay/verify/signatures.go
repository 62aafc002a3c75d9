package verify

import (
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// checkSignature reports a violation if an event's signature is wrong or, when
// [Options.Authors] is set, was made with another key. Signing is optional, so
// unsigned events pass. So do redacted ones, which have lost the signed text.
func (v *verifier) checkSignature(r *journal.Record) {
	if r.Redacted != nil || !seal.IsSigned(&r.Event) {
		return
	}

	key, err := seal.VerifyEvent(&r.Event, r.Raw)
	switch {
	case err != nil:
		v.reportf(Signature, "%s", err)
	case len(v.trustedAuthorKeys) > 0 && !slices.Contains(v.trustedAuthorKeys, key):
		v.reportf(Signature, "it is signed with a key that is not trusted: %.300s", key)
	default:
		v.summary.Signed++
	}
}
