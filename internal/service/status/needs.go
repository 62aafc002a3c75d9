package status

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/refusal"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
)

// inspect returns what is wrong with the settings or the content of a stream.
func (s *Sampler) inspect(info *jetstream.StreamInfo) error {
	name, age := info.Config.Name, info.Config.MaxAge
	const expires = "stream %s has a max_age of %s, so it drops keys that are needed. Run: nats stream edit %[1]s --max-age=%[3]s"
	switch name {
	case natsnames.Journal:
		if s.opts.Inspect != nil {
			return s.opts.Inspect(info)
		}
	case natsnames.KV + natsnames.Alive:
		if 0 < age && age < time.Hour {
			return fmt.Errorf(expires, name, age, "1h")
		}
	case natsnames.KV + natsnames.Leaders, natsnames.KV + natsnames.Seals:
		if age != 0 {
			return fmt.Errorf(expires, name, age, "0s")
		}
	}
	return nil
}

// reportStreams adds streams that were edited or have lost records. The caller must hold s.mu.
func (s *Sampler) reportStreams(r *Report) {
	var faults []error
	for _, name := range streamNames() {
		faults = append(faults, s.streams[name].fault)
	}
	if s.rebuilder == "" && s.streams[natsnames.Journal].found.hasFailedFor(s.opts.Grace) {
		faults = append(faults, fmt.Errorf("NATS has no stream %s any more; %s", natsnames.Journal, natsconn.LossRemedy))
	}
	if s.archived.hasFailedFor(s.opts.Grace) {
		faults = append(faults, fmt.Errorf("the records %d to %d are neither in the stream nor in the archive's last listing; %s",
			*s.archive.Sequence+1, s.archive.Cut, natsconn.LossRemedy))
	}
	if err := errors.Join(faults...); err != nil {
		line := strings.NewReplacer(":\n  ", ": ", "\n  ", "; ", "\n", "; ").Replace(err.Error())
		r.Checks = append(r.Checks, api.Concern{Name: api.FindingStream, Severity: api.Critical, Detail: line})
	}
}

// AppendFault returns the cause and the remedy for records of the projector that
// are overdue. The error is nil if NATS has not answered. Anybody may read a
// check, so the text has no subject, which would name a group.
func AppendFault(err error) string {
	err = refusal.Cause(err)
	answer, isAnswer := errors.AsType[*jetstream.APIError](err)
	switch {
	case errors.Is(err, journal.ErrFull):
		return "the journal or its NATS account is full: raise nats.maxBytes, or the limit that `nats account info` shows"
	case errors.Is(err, nats.ErrPermissionViolation):
		return "allow its NATS user to publish to " + natsnames.JournalToken + ".>"
	case isAnswer:
		return fmt.Sprintf("NATS answers %q; see `nats stream info %s`", answer.Description, natsnames.Journal)
	}
	return "its log has the cause"
}

// reportDecisions adds an active instance that can't append. The caller must hold s.mu.
func (s *Sampler) reportDecisions(r *Report, ownFault string) {
	active := activeMember(r.Members)
	if active == nil {
		return
	}
	if fault := cmp.Or(ownFault, s.peers[active.Name].AppendFault); fault != "" {
		r.Checks = append(r.Checks, api.Concern{
			Name: api.FindingDecisions, Severity: api.Critical, Detail: active.Name + " can't store its decisions, so failovers wait; " + fault,
		})
	}
}
