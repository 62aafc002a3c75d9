package observer

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// RepeatBackupGrant repeats the grant of a term from a backup if the lock still has its holder. The journal
// already has that state, but publishes it only after such news (rule BackupLeader).
func (r *Recorder) RepeatBackupGrant(ctx context.Context, e *Election) error {
	var awaitsNews bool
	r.readComponent(e.Key, func(c *view.Component) { awaitsNews = c.AwaitsNews() })
	if !awaitsNews || e.Leader == nil || e.Replayed {
		return nil
	}
	last, err := r.loadElectionState(ctx, e.Key)
	if err != nil {
		return err
	}

	var grant *journal.Grant
	holder := e.filledLeader(ctx)
	r.readComponent(e.Key, func(c *view.Component) {
		if !c.AwaitsNews() || c.Term.Session != last.session { // the view may lack the recorder's last change
			return
		}
		isOwnTerm := !last.hasOtherPublisher && last.matchesReport(e)
		if isOwnTerm || c.IsBackupsHolder(holder, e.Since) {
			grant = &journal.Grant{Candidate: c.Term.Candidate, Session: c.Term.Session}
		}
	})
	if grant == nil {
		return nil
	}
	_, err = r.appendEvents(ctx, e.Key, time.Now(), grant)
	return err
}

// EndLostTime is [Recorder.Known] for a source that has no doubts of its own. It ends only the lost time of a restore.
func (r *Recorder) EndLostTime(ctx context.Context, key Key) error {
	if r.unknown(key).reason != view.RestoreReason {
		return nil
	}
	return r.Known(ctx, key, false)
}
