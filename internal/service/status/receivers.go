package status

import (
	"context"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
)

func (s *Sampler) sampleReceivers(ctx context.Context) {
	receivers := s.opts.Receivers(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.receivers = receivers
	s.notifying.set(!slices.ContainsFunc(receivers, func(r api.Receiver) bool { return r.State == api.Unknown }))
}

// AreFindingsUntold reports whether it is known that no receiver takes the findings about journald itself.
func (s *Sampler) AreFindingsUntold() bool {
	if s == nil {
		return false
	}
	if s.opts.Receivers == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.receivers) > 0 && !slices.ContainsFunc(s.receivers, func(r api.Receiver) bool { return r.TakesFindings })
}

// reportReceivers adds the receivers of notifications, and a check that only counts
// them. Anybody may read a check, and a receiver's name may be that of a team.
func (s *Sampler) reportReceivers(r *Report) {
	if len(s.receivers) == 0 {
		return
	}
	counts, skipped := map[string]int{}, 0
	for _, receiver := range s.receivers {
		if r.Active != api.True { // only an active instance tries them
			receiver = api.Receiver{Name: receiver.Name, Kind: receiver.Kind, State: api.Unknown, TakesFindings: receiver.TakesFindings}
		}
		counts[receiver.State]++
		skipped += receiver.Skipped
		r.Receivers = append(r.Receivers, receiver)
	}

	c := api.Concern{
		Name:   api.FindingNotifications,
		Detail: fmt.Sprintf("%d of %d receivers known to work", counts[api.Delivering], len(r.Receivers)),
	}
	switch {
	case counts[api.Failing] > 0:
		c.Severity = api.Warning
		c.Detail = fmt.Sprintf("%d of %d receivers failing; their notifications wait, and `journald status` has the cause",
			counts[api.Failing], len(r.Receivers))
	case r.Active != api.True: // that has a finding of its own
	case s.notifying.hasFailedFor(s.opts.Grace):
		c.Severity = api.Warning
		c.Detail += "; see the log of the active instance, and whether its configuration has them all"
	}
	if skipped > 0 {
		c.Severity = api.Warning
		c.Detail += fmt.Sprintf("; notifications skipped, since a receiver has rejected them: %d", skipped)
	}
	r.Checks = append(r.Checks, c)
}
