package kubernetes

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// witnessCrashes watches the pod of each managed leader that has named its container, until ctx ends.
func (s *Source) witnessCrashes(ctx context.Context, recorder *observer.Recorder) {
	var watches sync.WaitGroup
	defer watches.Wait()
	watched := map[view.Holder]context.CancelFunc{}
	for sleep.For(ctx, tickInterval) {
		holders := recorder.ManagedHolders()
		for h, cancel := range watched {
			if _, leads := holders[h]; !leads {
				cancel()
				delete(watched, h)
			}
		}
		for h, label := range holders {
			if label != "" && watched[h] == nil {
				leading, cancel := context.WithCancel(ctx)
				watched[h] = cancel
				watches.Go(func() { s.witnessCrash(leading, recorder, h, label) })
			}
		}
	}
}

func (s *Source) witnessCrash(ctx context.Context, recorder *observer.Recorder, h view.Holder, label string) {
	c, ok := witness.ParseContainer(label)
	if !ok || !s.selection.hasNamespace(c.Namespace) {
		return
	}
	logger := s.logger.With("group", h.Group, "candidate", h.Candidate)
	if proof := kubeclient.Kubelet(s.clients[coreAPIGroup()], logger).Await(ctx, c); proof != nil {
		if err := recorder.RecordCrash(ctx, h, proof); err != nil && ctx.Err() == nil {
			logger.WarnContext(ctx, "the crash of a leader can't be recorded, so its terms end with its lease", "error", err)
		}
	}
}

// takeProof makes a release by a witness the holder's failure. It returns the time of the holder's own release, or zero.
func (c *holderChange) takeProof(l *lock, o *kubewire.Object, next *lockrecord.Record, written time.Time) (released time.Time) {
	if next.Holder != "" {
		return time.Time{}
	}
	renewed, _ := lockrecord.ParseTime(next.Renewed) // no holding fits an invalid time
	proof := witness.HoldingOf(o.Metadata.Annotations, renewed).Ended
	if proof == nil || !l.isHeld() || !journal.IsFailure(proof.Reason) {
		return written
	}
	c.reason, c.end, c.renewed = errtext.Reason(errors.New(proof.Reason)), journal.EndLapsed, time.Time{}
	if c.at = written.Add(-max(renewed.Sub(proof.At), 0)); c.at.Before(l.renewedAt) {
		c.at = l.renewedAt
	}
	return time.Time{}
}
