package status

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/api"
)

// maxArchiveLag is the age up to which a record may be missing in the archive.
const maxArchiveLag = time.Minute

func (s *Sampler) sampleArchive(ctx context.Context) {
	state, isActive := s.opts.Archive(ctx), s.opts.Progress().Active // the listing of a standby may be old
	s.mu.Lock()
	defer s.mu.Unlock()
	s.archive = state
	s.archived.set(!isActive || state == nil || state.Sequence == nil || *state.Sequence >= state.Cut)
}

func (s *Sampler) archiveFault() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.archive == nil {
		return ""
	}
	return s.archive.Fault
}

// reportArchive adds the archive, and a check without the fault's text. Anybody may
// read a check, and the text has paths and addresses.
func (s *Sampler) reportArchive(r *Report) {
	r.HasNoArchive = s.opts.Archive == nil
	if s.archive == nil {
		return
	}
	r.Archive = new(*s.archive)
	if active := activeMember(r.Members); active != nil && r.Archive.Fault == "" {
		r.Archive.Fault = s.peers[active.Name].ArchiveFault
	}
	c := api.Concern{Name: api.FindingArchive, Detail: "its lag is not known"}
	if lag := r.Archive.Lag; lag != nil {
		if c.Detail = lag.String() + " behind"; time.Duration(*lag) > maxArchiveLag {
			c.Severity = api.Warning
		}
	}
	if r.Archive.Fault != "" {
		c.Severity = api.Warning
		c.Detail += "; backups or retention are failing, and `journald status` has the cause"
	}
	r.Checks = append(r.Checks, c)
}

// UnpreparedForRetention returns the other instances that are away, or do not say
// that they can read a journal that is cut.
func (s *Sampler) UnpreparedForRetention() (names []string) {
	members := s.members()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range members {
		if m.Name != s.opts.Instance && (!m.Reachable || !s.peers[m.Name].Retention) {
			names = append(names, m.Name)
		}
	}
	return names
}
