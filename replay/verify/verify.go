// Package verify checks a journal that is read back: whether it was changed
// since it was written, and whether the rules allowed its decisions.
//
// It checks four things:
//
//   - No record is missing, moved or changed. It compares the sequences, and
//     each root and view hash in a checkpoint record, a snapshot or an
//     auditor's checkpoint.
//   - The projector's records come from the instance that took over.
//   - Each signed event matches its author's signature.
//   - The rules allow each effective decision, on the view before it and at the
//     time that it states.
//
// Two things can't be shown. A decision depends on the heartbeats that its
// projector had seen, and the journal has no more of them than the decision
// states. If it states none, Run assumes those that allow the decision. And
// somebody who has the journal and the key of its checkpoints can write another
// history. Only a checkpoint that a third party keeps reveals that.
//
// Void and repeated decisions, and records that are no valid events, are no
// violations: they are normal in a journal with many writers. A redacted record
// keeps its place in the Merkle tree, but its original text is unknown. It is
// checked with its new text, and counted. Memory grows with the view, not with
// the length of the journal.
package verify

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// Violation is a contradiction in a journal. A journal that journald wrote and
// nobody changed has none.
type Violation struct {
	Sequence uint64 `json:"sequence"` // sequence of the record that shows it
	// The violated rule, one of the constants below.
	Rule   string `json:"rule"`
	About  string `json:"about,omitzero"`
	Kind   string `json:"kind,omitzero"` // of the event
	Detail string `json:"detail"`
}

// The rules that a journal must follow.
const (
	Sequence = "sequence" // each record has the next sequence: none is missing
	Place    = "place"    // the subject and the time of each record are valid
	// Only the instance that took over last writes as the projector.
	Author   = "author"
	Decision = "decision" // the rules of elections allow each decision
	Batch    = "batch"    // decisions of one batch follow each other directly
	Root     = "root"     // the Merkle root equals the one that a checkpoint or another claim states
	Hash     = "view"     // the hash of the view equals the one that a checkpoint or another claim states
	End      = "end"      // the journal reaches the last record that a claim covers
	// The signature of an event is valid, and made with a trusted key.
	Signature = "signature"
)

// Claim is a Merkle root or a view hash of the journal up to a record, as a
// checkpoint, a snapshot or an export states it. Run computes both and compares
// them.
type Claim struct {
	By       string    // origin of the claim as it appears in messages, such as "checkpoint record 7"
	Sequence uint64    // sequence of the newest record that the claim covers
	Root     tlog.Hash // Merkle root of the journal up to Sequence; zero: not stated
	// Hash of the view at Sequence, as [view.View.Hash] returns it; empty:
	// not stated.
	View string
}

// Options configure the verification of a journal.
type Options struct {
	// Claims are compared with the journal, in addition to its own
	// checkpoint records.
	Claims []Claim

	// Authors are the public keys with which events may be signed. Empty:
	// any key.
	Authors []string

	// Report is called with each violation, never concurrently.
	Report func(Violation)

	// Once is set if the source can be read only once. Otherwise Run may
	// read it twice.
	Once bool

	// End returns claims that are known only after the last record, such as
	// those in the last line of a file. It may be nil.
	End func() []Claim
}

// Summary counts the checks of a verification.
type Summary struct {
	Records   uint64    `json:"records"`
	First     uint64    `json:"first"`
	Last      uint64    `json:"last"`
	Until     time.Time `json:"until,omitzero"` // time of the newest record
	Root      string    `json:"root"`
	View      string    `json:"viewHash"`
	Claims    int       `json:"claims"`    // compared roots and view hashes
	Unchecked int       `json:"unchecked"` // claims without a comparison, because a record was redacted or the claim came too late
	// View hashes that could not be compared, since another version of
	// journald's view computed them.
	OtherView int `json:"otherView"`
	// Decisions with an effect. Each was checked by the rules.
	Decisions uint64 `json:"decisions"`
	Void      uint64 `json:"void"`    // decisions without effect
	Invalid   uint64 `json:"invalid"` // records that are not valid events

	// Repeated counts records with the id of another record less than 2
	// minutes earlier. The check remembers at least the newest 262,144 ids.
	Repeated uint64 `json:"repeated"`

	Redacted uint64 `json:"redacted"`

	// Signed counts the events with a valid signature of their author.
	Signed uint64 `json:"signed,omitzero"`

	// Backwards counts the times that the log's clock went back. This may
	// happen when another server of the log becomes its leader.
	Backwards uint64 `json:"backwards"`

	Violations int `json:"violations"` // reported violations
}

// Run reads a journal and reports its violations. It returns only errors of the
// source. The summary covers the records read before the error.
func Run(ctx context.Context, source replay.Source, o Options) (Summary, error) {
	out := &reporter{onViolation: o.Report}
	v := newVerifier(out)
	v.authors = o.Authors
	w := newClaimChecker(out, o, v.view, v.checkRecord)
	err := readAll(ctx, source, w)
	if err == nil {
		w.finish(o.End)
	} else {
		w.applyUntil(0)
	}
	v.summarize(w)
	// For some claims, the records that they cover had already been
	// applied. Read the journal again to compare them.
	if err == nil && len(w.lateClaims) > 0 && !o.Once {
		o.Claims = w.lateClaims
		secondView := view.New()
		secondPass := newClaimChecker(out, o, secondView, func(r *journal.Record) { secondView.Apply(r) })
		secondPass.ignoreCheckpointRecords = true
		if err = source.Each(ctx, 1, secondPass.addBatch); err == nil {
			secondPass.finish(nil)
		}
		v.summary.Claims, v.summary.Unchecked = v.summary.Claims+secondPass.comparedClaims, w.uncheckedClaims+secondPass.uncheckedClaims
		v.summary.OtherView += secondPass.otherVersionClaims
	}
	v.summary.Violations = out.count
	if err != nil {
		return v.summary, fmt.Errorf("read the journal: %w", err)
	}
	return v.summary, nil
}

// readAll reads the journal once, and checks its records and its claims
// concurrently.
func readAll(ctx context.Context, source replay.Source, w *claimChecker) error {
	batches := make(chan []journal.Record, 8)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for batch := range batches {
			_ = w.addBatch(batch) // addBatch never returns an error
		}
	}()
	err := source.Each(ctx, 1, func(batch []journal.Record) error {
		batches <- batch
		return ctx.Err()
	})
	close(batches)
	<-done
	return err
}

// reporter passes violations to the caller, one at a time, and counts them.
type reporter struct {
	mu          sync.Mutex
	onViolation func(Violation)
	count       int
}

func (r *reporter) report(v Violation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count++
	if r.onViolation != nil {
		r.onViolation(v)
	}
}

// verifier checks the records one by one, and applies them to a view.
type verifier struct {
	reporter     *reporter
	view         *view.View
	authors      []string
	nextSequence uint64
	newestTime   time.Time // time of the newest record
	recentIDs    *recentIDs
	decisions    *decisionChecker
	summary      Summary
	record       *journal.Record // the record that is being checked
}

func newVerifier(out *reporter) *verifier {
	v := &verifier{reporter: out, view: view.New(), nextSequence: 1, recentIDs: newRecentIDs()}
	v.decisions = newDecisionChecker(v.view)
	return v
}

// reportf reports a violation by the current record.
func (v *verifier) reportf(rule, format string, args ...any) {
	v.reporter.report(newViolation(v.record, rule, fmt.Sprintf(format, args...)))
}

func newViolation(r *journal.Record, rule, detail string) Violation {
	found := Violation{Sequence: r.Sequence, Rule: rule, Detail: detail}
	if r.Event.Data != nil {
		found.Kind = r.Event.Data.Kind()
	}
	if r.Event.Group != "" {
		found.About = strings.TrimSuffix(r.Event.Group+"/"+r.Event.Component, "/")
	}
	return found
}

// checkRecord checks a record and applies it to the view.
func (v *verifier) checkRecord(r *journal.Record) {
	v.record = r
	v.checkSequenceAndSubject(r)
	v.checkTime(r)
	if r.Redacted != nil {
		v.summary.Redacted++
	}
	if r.Err != nil {
		v.summary.Invalid++
	} else {
		v.countRepeated(r)
		v.checkAuthor(r)
		v.checkSignature(r)
	}
	for _, missing := range v.decisions.missingFollower(r) {
		v.reporter.report(missing)
	}
	found, force := v.decisions.checkDecision(r)
	result := v.view.Apply(r)
	v.decisions.recordApplied(r, result)
	switch {
	case result.Verdict == view.Void:
		v.summary.Void++
	case force && result.Verdict == view.Applied:
		v.summary.Decisions++
		if found != "" {
			v.reportf(Decision, "%s", found)
		}
	}
}

// checkSequenceAndSubject checks the sequence and the subject of a record.
func (v *verifier) checkSequenceAndSubject(r *journal.Record) {
	switch {
	case v.summary.Records == 0 && r.Sequence != 1:
		v.reportf(Sequence, "the journal begins with this record, so that what came before it is missing")
	case r.Sequence > v.nextSequence:
		v.reportf(Sequence, "%s missing before this record", missingRecordsText(v.nextSequence, r.Sequence-1))
	case r.Sequence < v.nextSequence:
		v.reportf(Sequence, "this record comes after %d: it was moved, or stands here twice", v.nextSequence-1)
	}
	// For a valid event, the decoder has already checked the subject.
	if r.Err != nil && !strings.HasPrefix(r.Subject, "leadership.") {
		v.reportf(Place, "its subject %q is none that a journal takes", r.Subject)
	}
	if v.summary.Records == 0 {
		v.summary.First = r.Sequence
	}
	v.summary.Records++
	v.summary.Last, v.nextSequence = r.Sequence, r.Sequence+1
}

func missingRecordsText(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("record %d is", from)
	}
	return fmt.Sprintf("records %d to %d are", from, to)
}

// checkTime checks that a log can have given this time. It also counts how
// often the log's clock went back, which may happen when another server of the
// log becomes its leader.
func (v *verifier) checkTime(r *journal.Record) {
	if year := r.Time.Year(); year < 2000 || year > 9999 {
		v.reportf(Place, "its time %s is none that a log gives", r.Time.Format(time.RFC3339))
	}
	if r.Time.Before(v.newestTime) {
		v.summary.Backwards++
		v.recentIDs.reset() // the clock went back, so the age of the remembered ids is unknown
	}
	v.newestTime, v.summary.Until = r.Time, r.Time
}

// countRepeated counts records with the id of a recent record. Such a record is
// no violation: the log removes duplicates only if the publisher sets a message
// id, and not among imported records. The ids of effective decisions must be
// unique; the decision checker compares them.
func (v *verifier) countRepeated(r *journal.Record) {
	if v.recentIDs.add(r.Event.Source, r.Event.ID, r.Time) {
		v.summary.Repeated++
	}
}

// checkAuthor checks that the source of a projector's record is the instance
// that took over last.
func (v *verifier) checkAuthor(r *journal.Record) {
	epoch, instance := v.view.Projector()
	switch d := r.Event.Data.(type) {
	case *journal.Takeover:
		epoch, instance = 0, d.Instance
	default:
		decided, _ := journal.DecisionOf(r.Event.Data)
		if decided == nil || decided.Projector != epoch {
			return
		}
		for _, cause := range decided.Cause {
			if cause >= r.Sequence {
				v.reportf(Decision, "it names record %d as its cause, which was not there yet", cause)
			}
		}
	}
	if want := "projector/" + instance; r.Event.Source != want {
		v.reportf(Author, "it is by %s, and %s is the projector%s", r.Event.Source, want, sinceText(epoch))
	}
}

func sinceText(epoch uint64) string {
	if epoch == 0 {
		return ""
	}
	return fmt.Sprintf(" since record %d", epoch)
}

func (v *verifier) summarize(w *claimChecker) {
	v.summary.Root, v.summary.View = w.tree.Root().String(), w.view.Hash()
	v.summary.Claims = w.comparedClaims
	v.summary.Unchecked = len(w.lateClaims) + w.uncheckedClaims
	v.summary.OtherView = w.otherVersionClaims
}
