package candidate

import (
	"fmt"

	"github.com/leadership-journal/journald/client"
)

// forgetJournal is called on the event loop after the journal was restored from
// a backup. Its sequences now name other records, and it may lack the
// candidate's join, terms and health. So the candidate drops every sequence that
// it remembers, and joins again.
//
// Managed terms end, since the restored journal may grant their components to
// others. An external leadership goes on, and is reported again.
func (c *candidate) forgetJournal(cause error) {
	c.logger.Warn("the journal was restored from a backup or lost; the candidate joins again",
		"error", cause)
	c.journalState = client.Standing{}
	c.joinSequence = 0
	c.lease.endAllEpochs()
	c.health.noteOutage()

	for session, t := range c.terms {
		t.predatesRestore = t.grantSequence != 0
		switch {
		case c.cfg.Elector != nil:
		case t.state == termEnded:
			// The backup may have the term as open. It is then released again.
			delete(c.terms, session)
		case t.term.managed:
			t.stopWork(fmt.Errorf("%w: %w", cause, ErrLeaseLost))
		}
	}

	c.rejoinNeeded = true
	c.rejoinIfIdle()
}

// endAllEpochs keeps every term from acquiring the lease, except those that are
// granted after the next join.
func (l *lease) endAllEpochs() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.heartbeatKeyLosses++ // a join that is under way doesn't count
	l.endedUpToEpoch = allEpochs
}
