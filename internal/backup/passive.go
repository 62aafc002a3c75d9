package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
)

// copyOfKey is in the stream's metadata of a passive copy. Its value is the location
// at which the original was found.
const copyOfKey = "journald-copy-of"

// ErrPassive is the reason for which a copy refuses to act.
var ErrPassive = errors.New("this is a passive copy of a journal that ran elsewhere when the copy was made or started, " +
	"so it stores no event and writes to no target, receiver or archive; if the original is gone for good, run `journald promote` here")

// Passive returns [ErrPassive] or nil. After nil from Admit, it only changes to nil.
func (o *Owner) Passive() error { return load(&o.passive) }

// Admit decides at a start whether this instance may act. It returns an error for a
// journal that has gone on elsewhere, or with wait tells that to waitFor until the
// journal is promoted. An archive that is unavailable does not prevent the start.
//
// An original that is stopped or out of reach looks like a lost one. So a copy that finds no sign of it acts as the original.
func (o *Owner) Admit(ctx context.Context, wait bool, waitFor func(reason string)) error {
	var shown string
	for start := time.Now(); ; {
		err := o.admit(ctx, waitFor)
		switch {
		case !errors.Is(err, errOutdated):
			return err
		case o.Log.Replicas() > 1 && time.Since(start) < answerTimeout: // a new leader of the stream may lag
		case !wait:
			return err
		case shown == "":
			shown = "an operator, because the archive shows that this journal has gone on elsewhere; the log has the remedies"
			o.Logger.ErrorContext(ctx, "this journal does not start", "error", err)
			waitFor(shown)
		}
		if !sleep.For(ctx, pollInterval) {
			return err
		}
	}
}

func (o *Owner) admit(ctx context.Context, waitFor func(string)) error {
	last := datadir.ReadLastRun(o.DataDir)
	if err := o.promoteOnRequest(ctx); err != nil || o.isAdmitted {
		return err
	}
	original, err := identity.Lookup(ctx, o.Log.JetStream(), copyOfKey)
	if err != nil {
		return err
	}

	verdict := o.compareWithArchive(ctx)
	hasMoved := last.Place != datadir.Place(o.DataDir, o.identity())
	if (hasMoved || verdict != nil) && o.hasActiveInstance(ctx) {
		return o.beOriginal(ctx)
	}
	if errors.Is(verdict, errOutdated) {
		return verdict
	}
	if hasMoved && original == "" {
		archives := []string{o.Location, last.Archive}
		if errors.Is(verdict, errForeign) {
			archives = nil
		}
		const reason = "a sign of life from elsewhere, since this data directory may be a copy"
		waitFor(reason)
		defer time.AfterFunc(2*probeDialTimeout, func() { o.Logger.InfoContext(ctx, "waiting", "for", reason) }).Stop()
		if m := o.Open.findOriginal(ctx, o.newestOrigin(ctx), archives...); m != nil && !o.hasActiveInstance(ctx) {
			original = m.Location
		}
	}
	if hasMoved && original != "" {
		o.passive.Store(&ErrPassive)
		o.Logger.WarnContext(ctx, "starting as a passive copy; `journald promote` makes it active", "original", original)
		return o.beCopy(ctx, original)
	}

	err = o.beOriginal(ctx)
	if verdict != nil {
		o.Logger.WarnContext(ctx, "starting without the archive", "error", verdict)
		o.isAdmitted = false // Run compares them when the archive is back
	}
	return cmp.Or(err, ctx.Err())
}

func (o *Owner) compareWithArchive(ctx context.Context) error {
	if o.Archive == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	if err := o.Archive.RefreshAll(ctx); err != nil {
		return err
	}
	_, err := o.verify(ctx)
	return err
}

// hasActiveInstance reports whether an instance on these NATS servers was admitted,
// and acts. Its lease is in memory, so no copy of a disk has it.
func (o *Owner) hasActiveInstance(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	s, err := o.Log.JetStream().Stream(ctx, natsnames.KV+natsnames.Lease)
	return err == nil && s.CachedInfo().State.Msgs > 0
}

func (o *Owner) beOriginal(ctx context.Context) error {
	for _, key := range []string{copyOfKey, restoredTakeoverKey} {
		if err := identity.Store(ctx, o.Log.JetStream(), key, ""); err != nil {
			return err
		}
	}
	o.noteRun(ctx, datadir.LastRun{Place: datadir.Place(o.DataDir, o.identity()), Archive: o.Location})
	o.isAdmitted = true
	o.passive.Store(nil)
	return nil
}

func (o *Owner) beCopy(ctx context.Context, original string) error {
	o.noteRun(ctx, datadir.LastRun{Archive: original})
	return identity.Store(ctx, o.Log.JetStream(), copyOfKey, original)
}

// noteRun goes on without the file, since a full disk must not prevent a start.
func (o *Owner) noteRun(ctx context.Context, run datadir.LastRun) {
	if err := datadir.WriteLastRun(o.DataDir, run); err != nil {
		o.Logger.WarnContext(ctx, "the next start will take this data directory for a moved one", "error", err)
	}
}

// Run carries out promotions until ctx ends. It returns an error if the journal was
// started without its archive, and that turns out to have gone on elsewhere.
//
// A journal that has once agreed with its archive is never stopped: whoever takes
// the archive later may be the mistake.
func (o *Owner) Run(ctx context.Context) error {
	var comparedAt, loggedAt time.Time
	var wasOutdated bool // once may be the lag of a new leader of the stream
	for sleep.For(ctx, pollInterval) {
		err := o.promoteOnRequest(ctx)
		switch {
		case err != nil || o.isAdmitted:
		case o.Passive() != nil:
			if o.hasActiveInstance(ctx) { // another member was promoted
				err = o.beOriginal(ctx)
			}
		case time.Since(comparedAt) > o.Interval:
			verdict := o.compareWithArchive(ctx)
			if wasOutdated && errors.Is(verdict, errOutdated) {
				return verdict
			}
			o.isAdmitted, wasOutdated, comparedAt = verdict == nil, errors.Is(verdict, errOutdated), time.Now()
		}
		if err != nil && ctx.Err() == nil && time.Since(loggedAt) > time.Minute {
			o.Logger.WarnContext(ctx, "the promotion has failed, retrying", "error", err)
			loggedAt = time.Now()
		}
	}
	return nil
}

// promoteOnRequest makes this journal the original, and the owner of its archive.
func (o *Owner) promoteOnRequest(ctx context.Context) error {
	if !datadir.IsPromotionRequested(o.DataDir) {
		return nil
	}
	aside, err := o.reclaimArchive(ctx)
	if err == nil {
		err = o.beOriginal(ctx)
	}
	if err != nil {
		return fmt.Errorf("promote the journal: %w", err)
	}
	o.Logger.InfoContext(ctx, "the journal was promoted", "objectsSetAside", aside)
	return datadir.EndPromotion(o.DataDir)
}

func (o *Owner) reclaimArchive(ctx context.Context) (aside int, _ error) {
	if o.Archive == nil {
		return 0, nil
	}
	key, err := o.Key()
	if err != nil {
		return 0, err
	}
	m, err := o.Archive.ReadMark(ctx)
	if err == nil {
		err = o.takeOver(ctx, m.Next(o.identity()))
	}
	if err != nil {
		return 0, err
	}
	o.foreign.Store(nil)
	return o.Archive.SetAsideOthers(ctx, key, o.Log.LastCut(), func(sequence uint64) (*journal.Record, error) {
		return o.liveRecord(ctx, sequence)
	})
}
