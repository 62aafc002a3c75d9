package projector

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// logEndTimeout is the time that a new leader of the log may need until it has
// all stored records.
const logEndTimeout = 5 * time.Second

// CheckLog returns an error if the log ends before a sequence that is known to
// have existed. Run checks that too. Call CheckLog before the log accepts
// events from others.
func (p *Projector) CheckLog(ctx context.Context) error {
	_, err := p.checkLogEnd(ctx)
	return err
}

// checkLogEnd returns the newest sequence of the log.
//
// It returns an error if the log ends before a sequence that is known to have
// existed. Then the log has lost its newest records or was restored from an old
// backup. It would use sequences a second time, which targets have already
// seen.
func (p *Projector) checkLogEnd(ctx context.Context) (last uint64, err error) {
	known := max(p.core.View().Sequence(), p.cfg.Known)
	for start := time.Now(); ; {
		if last, err = p.cfg.Log.Last(ctx); err != nil {
			return 0, fmt.Errorf("ask the log for its newest record: %w", err)
		}
		if last >= known {
			return last, nil
		}

		if time.Since(start) > logEndTimeout {
			return 0, fmt.Errorf("%w: its newest record is %d, and %d was there: "+
				"it lost its end, or was restored from something older; keep all data directories, "+
				"and start from the newest copy of it, or run `journald restore` with new ones", journal.ErrHole, last, known)
		}
		if !sleep.For(ctx, logEndTimeout/20) {
			return 0, fmt.Errorf("ask the log for its newest record: %w", context.Cause(ctx))
		}
	}
}

// followLog passes the records of the log to the loop.
func (p *Projector) followLog(ctx context.Context, records chan<- []journal.Record) error {
	err := p.cfg.Log.Follow(ctx, p.firstSequence, view.UntilNewerRules(func(batch []journal.Record) error {
		select {
		case records <- batch:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}))
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("follow the log: %w", err)
	}
	return err
}

// apply applies records to the core. After it has unlocked the view, it logs
// their anomalies, and what their policies have removed.
func (p *Projector) apply(batch []journal.Record) {
	for _, log := range p.applyAndNotify(batch) {
		log()
	}
}

// applyAndNotify applies a batch of records under p.mu and wakes the goroutines
// that wait for a change. It returns the log calls to make once the lock is
// released.
func (p *Projector) applyAndNotify(batch []journal.Record) (logCalls []func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.lastRecordReceivedAt = time.Now()
	unreadableBefore := p.unreadableCount()
	defer p.logUnreadable(unreadableBefore)

	for i := range batch {
		r := &batch[i]
		_, isPolicy := r.Event.Data.(*journal.Policy)
		var duties []string
		if isPolicy {
			duties = p.duties(r.Event.Group)
		}
		p.succession.note(r)
		at := p.lastRecordReceivedAt
		result := p.core.applyArrived(r, arrival{at: at, age: at.Sub(r.Time), isReplay: r.Sequence <= p.logEndAtStart})
		if p.core.Active() {
			messages := p.anomalies.messagesFor(r, result, p.lastRecordReceivedAt)
			logCalls = append(logCalls, messages...)
			logCalls = append(logCalls, p.warnOfEndedDuties(r, duties)...)
		}
		if _, ok := r.Event.Data.(*journal.Forget); ok && result.Verdict == view.Applied && r.Event.Component != "" && p.core.Active() {
			p.queueDrop(r.Event.Group, r.Event.Component, r.Sequence)
		}
		if isPolicy {
			p.targetsChanged = true
		}
		if p.cfg.Meter != nil {
			p.cfg.Meter.Applied(r, result)
		}
		for _, tap := range p.recordListeners {
			tap(r, result)
		}
	}

	close(p.viewChanged)
	p.viewChanged = make(chan struct{})
	return logCalls
}

// unreadableCount returns the number of records that this version of journald
// can't decode.
func (p *Projector) unreadableCount() uint64 {
	total, _ := p.core.View().Parked()
	return total
}

// logUnreadable logs the number of records in a batch that this version can't
// decode. The parameter before is the number of such records before the batch.
func (p *Projector) logUnreadable(before uint64) {
	total, newest := p.core.View().Parked()
	if total == before {
		return
	}
	last := newest[len(newest)-1]
	p.cfg.Logger.Error("unreadable records parked; they change nothing",
		"records", total-before, "newest", last.Sequence, "subject", last.Subject, "error", last.Reason)
}

// now estimates the time by the log's clock: the time of the newest record,
// plus the time since it arrived. The caller must hold p.mu.
func (p *Projector) now() time.Time {
	t := p.core.View().Time()
	if p.lastRecordReceivedAt.IsZero() {
		return t
	}
	return t.Add(time.Since(p.lastRecordReceivedAt))
}
