package service

import (
	"fmt"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// otherJournalShownFor is the time for which a sign of another journal is a warning. Nothing else ends it, since it is about the past.
const otherJournalShownFor = time.Hour

// otherJournal has the signs that clients were served from records that this journal lacks.
type otherJournal struct {
	mu        sync.Mutex
	noticedAt time.Time
	servedAt  time.Time // the newest of those answers
}

func (o *otherJournal) note(servedAt time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if servedAt.After(o.servedAt) {
		o.noticedAt, o.servedAt = time.Now(), servedAt
	}
}

func (o *otherJournal) concerns(instance string) []api.Concern {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.noticedAt.IsZero() || time.Since(o.noticedAt) >= otherJournalShownFor {
		return nil
	}
	return []api.Concern{{Name: api.FindingOtherJournal, Severity: api.Warning, Instance: instance, Detail: fmt.Sprintf(
		"a client was last served at %s from records that this journal lacks; unless you have restored or replaced it, "+
			"journald runs or has run on a wrong, empty or old data directory", o.servedAt.UTC().Format(time.RFC3339))}}
}

// NoteOtherJournal implements [campaign.Instance].
func (i *campaignInstance) NoteOtherJournal(servedAt time.Time) {
	i.service.otherJournal.note(servedAt)
}

// JournalConcerns says if this is not the journal that has served before, or if its successor's epochs would be lower.
func (s *Service) JournalConcerns() []api.Concern {
	var newest journal.Epoch
	s.opts.Projector.Read(func(v *view.View) { newest = v.EpochOf(v.Sequence()) })
	concerns, now := s.otherJournal.concerns(s.opts.Projector.Status().Instance), time.Now()
	if newest > journal.EpochAt(now.Add(time.Hour)) {
		lead := time.Duration(newest-journal.EpochAt(now)) * journal.SequenceTick
		concerns = append(concerns, api.Concern{
			Name:   api.EpochsCheck,
			Detail: fmt.Sprintf("the epochs are %.0f h ahead of the clock, so a new journal or an old copy would issue lower ones", lead.Hours()),
		})
	}
	return concerns
}
