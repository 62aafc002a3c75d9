package node

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/projector"
)

const (
	// maxClockLead is how far the log's clock may be ahead of this machine's. A record
	// that is dated later is from before a step back, and so is not new.
	maxClockLead = 10 * time.Second

	// firstCutRecords is more than a new journal stores before retention makes its first cut,
	// which comes at once. A record before a later cut is old, and a start must not need the archive.
	firstCutRecords = 1000
)

// succession counts from the journal's first own record, so that a restart neither ends the wait nor begins it again.
func (n *Node) succession(ctx context.Context) projector.Succession {
	first := n.Log.FirstOwn()
	switch {
	case first == 0 || first+firstCutRecords <= n.Log.LastCut():
		return projector.Succession{}
	case first > n.lastAtStart:
		n.logger.InfoContext(ctx, "this journal is new, so it elects nobody for one lease, in which the leaders of an earlier one stop")
		return projector.Succession{Sequence: first}
	}

	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	records, err := n.Log.Read(ctx, first, 1)
	if len(records) == 0 {
		n.logger.WarnContext(ctx, "the journal's age can't be read, so it is not taken for a new one", "error", err)
		return projector.Succession{}
	}
	age := time.Since(records[0].Time)
	if age < -maxClockLead {
		return projector.Succession{}
	}
	return projector.Succession{Since: time.Now().Add(-max(age, 0))}
}
