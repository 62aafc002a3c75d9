package verify

import (
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// minReadAheadRecords is the number of records that are read ahead of the
// record that is applied next. A checkpoint record states the hashes of the
// journal up to an earlier record. To compare them, the checker must find the
// checkpoint before it applies that earlier record.
const minReadAheadRecords = 1 << 14

// claimChecker verifies claims, statements of the form "after record N, the
// journal had this Merkle root and this view hash". It replays the journal and
// compares each claim at the moment when record N has been applied, since
// neither hash is kept for earlier records.
//
// Most claims come from checkpoint records, which are written some time after
// the record that they describe. So records wait in a queue before they are
// applied, and their claims are collected as they enter it:
//
//	   applied    |          queued           | unread
//	1 ........... | ... N ... checkpoint of N | ......
//
// A claim that still arrives too late is set aside for a second pass.
type claimChecker struct {
	reporter *reporter

	// ignoreCheckpointRecords is set in the second pass, which compares
	// only the claims that it is given.
	ignoreCheckpointRecords bool
	// sawRedactedRecord is set once a redacted record has been applied. From
	// then on, the view's hash differs from the original one.
	sawRedactedRecord bool

	view            *view.View
	applyToView     func(*journal.Record)
	tree            *seal.Tree
	appliedSequence uint64 // sequence of the newest applied record

	queuedBatches    [][]journal.Record // batches that are not applied yet
	queuedRecords    int                // number of records in the queue
	claims           []Claim            // waiting for their record, sorted by sequence
	secondPassClaims []Claim            // found after their record had been passed

	comparedClaims     int // see Summary.Claims
	uncheckedClaims    int // see Summary.Unchecked
	otherVersionClaims int // see Summary.OtherView

	rootHistory, viewHistory claimHistory
}

// claimHistory remembers whether the journal matched the previous claims about
// its Merkle root, or about its view hash.
type claimHistory struct {
	lastMatchedSequence uint64 // sequence of the newest claim that matched
	lastClaimMismatched bool   // the newest claim didn't match
}

func newClaimChecker(
	out *reporter, o Options, v *view.View, apply func(*journal.Record),
) *claimChecker {
	c := &claimChecker{reporter: out, view: v, applyToView: apply, tree: seal.NewTree(nil)}
	for _, claim := range o.Claims {
		c.addClaim(claim)
	}
	return c
}

// addBatch queues the next records, adds the claims of their checkpoints, and
// applies older records.
func (c *claimChecker) addBatch(batch []journal.Record) error {
	for i := range batch {
		r := &batch[i]
		if r.Redacted != nil {
			continue // its hashes are withheld
		}
		checkpoint, ok := r.Event.Data.(*journal.Checkpoint)
		if ok && r.Err == nil && !c.ignoreCheckpointRecords {
			c.addCheckpoint(r, checkpoint)
		}
		if d, ok := r.Event.Data.(*journal.Restore); ok && r.Err == nil && d.After > 0 && !c.ignoreCheckpointRecords {
			c.addCheckpoint(r, &journal.Checkpoint{Sequence: d.After, TreeSize: d.After, RootHash: d.RootHash})
		}
	}

	c.queuedBatches = append(c.queuedBatches, batch)
	c.queuedRecords += len(batch)
	c.applyQueuedBatches(minReadAheadRecords)
	return nil
}

// addCheckpoint adds the root and the view hash that a checkpoint record states
// as a claim.
func (c *claimChecker) addCheckpoint(r *journal.Record, checkpoint *journal.Checkpoint) {
	root, err := tlog.ParseHash(checkpoint.RootHash)
	switch {
	case err != nil:
		detail := fmt.Sprintf("its root %.60q is not a hash in base64", checkpoint.RootHash)
		c.reporter.report(newViolation(r, Root, detail))
	case checkpoint.Sequence >= r.Sequence || checkpoint.TreeSize != checkpoint.Sequence ||
		checkpoint.Sequence == 0:
		detail := fmt.Sprintf("it seals %d records up to %d, and is record %d itself",
			checkpoint.TreeSize, checkpoint.Sequence, r.Sequence)
		c.reporter.report(newViolation(r, Root, detail))
	default:
		c.addClaim(Claim{
			By:       fmt.Sprintf("%s record %d", r.Event.Data.Kind(), r.Sequence),
			Sequence: checkpoint.Sequence,
			Root:     root,
			View:     checkpoint.ViewHash,
		})
	}
}

// addClaim stores a claim until the records that it covers have been applied.
func (c *claimChecker) addClaim(claim Claim) {
	if claim.Sequence == 0 {
		return // an empty journal has nothing to compare
	}
	if claim.Sequence < c.appliedSequence {
		c.secondPassClaims = append(c.secondPassClaims, claim)
		return
	}

	// Claims mostly arrive in order, so search from the end.
	i := len(c.claims)
	for i > 0 && c.claims[i-1].Sequence > claim.Sequence {
		i--
	}
	c.claims = slices.Insert(c.claims, i, claim)
	c.compareClaims()
}

// applyQueuedBatches applies the oldest batches, as long as at least minQueued
// records remain in the queue.
func (c *claimChecker) applyQueuedBatches(minQueued int) {
	for len(c.queuedBatches) > 0 && c.queuedRecords-len(c.queuedBatches[0]) >= minQueued {
		batch := c.queuedBatches[0]
		c.queuedBatches[0] = nil // let the batch be garbage collected
		c.queuedBatches = c.queuedBatches[1:]
		c.queuedRecords -= len(batch)

		for i := range batch {
			r := &batch[i]
			if r.Follows(c.appliedSequence) && c.tree.Size() == c.appliedSequence {
				c.tree.SkipTo(r.Sequence - 1)
			}
			c.tree.Append(leafHash(r))
			c.applyToView(r)
			c.appliedSequence = r.Sequence
			c.sawRedactedRecord = c.sawRedactedRecord || r.Redacted != nil
			c.compareClaims()
		}
	}
}

// leafHash returns a record's leaf hash, which its reader may have verified
// already.
func leafHash(r *journal.Record) tlog.Hash {
	if r.Leaf != nil {
		return *r.Leaf
	}
	return seal.Leaf(r)
}

// compareClaims compares and removes the claims about records that have been
// applied.
func (c *claimChecker) compareClaims() {
	n := 0
	for n < len(c.claims) && c.claims[n].Sequence <= c.appliedSequence {
		c.compareClaim(&c.claims[n])
		n++
	}
	c.claims = slices.Delete(c.claims, 0, n)
}

// compareClaim compares the Merkle root and the view hash that a claim states
// with the computed ones.
func (c *claimChecker) compareClaim(claim *Claim) {
	if claim.Root != (tlog.Hash{}) {
		c.comparedClaims++
		c.rootHistory.addResult(c.reporter, claim, Root, c.tree.Root() == claim.Root)
	}

	switch {
	case claim.View == "":
	case c.isHashOfOtherVersion(claim.View):
		c.otherVersionClaims++
	case c.sawRedactedRecord:
		c.uncheckedClaims++
	default:
		c.comparedClaims++
		c.viewHistory.addResult(c.reporter, claim, Hash, c.view.Hash() == claim.View)
	}
}

// isHashOfOtherVersion reports whether another version of the view computed
// this hash. Such hashes can't be compared.
func (c *claimChecker) isHashOfOtherVersion(hash string) bool {
	version := view.HashVersion(hash)
	return version != 0 && version != view.HashVersion(c.view.Hash())
}

// addResult notes the result of a comparison, and reports a mismatch. It
// reports only the first one in a row, since all later claims mismatch too.
func (h *claimHistory) addResult(out *reporter, claim *Claim, rule string, matches bool) {
	if matches {
		h.lastMatchedSequence = claim.Sequence
		h.lastClaimMismatched = false
		return
	}
	if h.lastClaimMismatched {
		return
	}
	h.lastClaimMismatched = true

	mismatch := "the records up to here are not those that " + claim.By + " sealed"
	if rule == Hash {
		mismatch = "the view up to here is not the one that " + claim.By + " states"
	}
	previous := "no claim before it was there to compare with"
	if h.lastMatchedSequence > 0 {
		previous = fmt.Sprintf("all was the same up to %d", h.lastMatchedSequence)
	}
	out.report(Violation{Sequence: claim.Sequence, Rule: rule, Detail: mismatch + "; " + previous})
}

// finish adds the last claims, applies the remaining records, and reports
// claims about records that the journal doesn't have.
func (c *claimChecker) finish(finalClaims func() []Claim) {
	if finalClaims != nil {
		for _, claim := range finalClaims() {
			c.addClaim(claim)
		}
	}
	c.applyQueuedBatches(0)

	for _, claim := range c.claims {
		c.reporter.report(Violation{
			Sequence: c.appliedSequence,
			Rule:     End,
			Detail: fmt.Sprintf("the journal ends here, and %s is about record %d: its end is missing",
				claim.By, claim.Sequence),
		})
	}
}
