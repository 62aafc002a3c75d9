package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/observer"
)

// observingWithin is the age up to which a position shows that its observer
// works.
const observingWithin = 6 * observer.SaveInterval

// Report has the parts of an [api.Status] that a [Sampler] knows.
type Report struct {
	Journal   api.Journal
	Members   []api.Member
	Active    string
	Renewable string
	Streams   []api.Stream
	Observers []api.ObserverState // observing, blind or unknown; the journal has the interruptions
	Receivers []api.Receiver
	Archive   *api.Archive // nil without one

	// UnknownWorkloads has elections of all groups, so not everybody may read it.
	UnknownWorkloads []observer.Key

	// Unreadable has each configuration key with files of credentials. It is
	// true if this instance can't read them in full.
	Unreadable map[string]bool

	// HasNoArchive is set if none is configured. Archive is also nil before its first sample.
	HasNoArchive bool

	// Checks judge all that the sampler knows, and what the other instances have found. One that passes has no severity.
	Checks []api.Concern
}

// Report returns the present state. It waits for no request.
func (s *Sampler) Report() Report {
	if s == nil {
		return Report{Active: api.Unknown, Renewable: api.Unknown}
	}
	r := Report{Members: s.members(), Active: api.Unknown, Renewable: api.Unknown}
	// Three members with one copy would lose the journal with one disk.
	wanted, voters := max(s.opts.Replicas, 1), s.voters()
	if len(voters) >= 3 {
		wanted = max(wanted, 3)
	}

	progress, isDataGone := s.opts.Progress(), s.isDataGone.Load()
	r.Unreadable = map[string]bool{}
	for key, fault := range s.opts.Credentials {
		r.Unreadable[key] = fault() != nil
	}
	if s.opts.Concerns != nil {
		r.Checks = s.opts.Concerns() // they come first, since they are the causes of others
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case activeMember(r.Members) != nil:
		r.Active = api.True
	case s.leaseRead && s.holder == "" && s.renewal.ok, s.leaseRead && s.holder == s.opts.Instance:
		r.Active = api.False
	}
	switch {
	case s.renewal.ok:
		r.Renewable = api.True
	case s.renewal.hasFailedFor(s.opts.Grace):
		r.Renewable = api.False
	}

	for _, name := range streamNames() {
		if sample := s.streams[name]; !sample.isAbsent {
			r.Streams = append(r.Streams, api.Stream{Name: name, Wanted: wanted, Copies: sample.copies})
		}
	}
	for _, name := range s.opts.Observers {
		o := api.ObserverState{Name: name, State: api.Unknown}
		switch seen := s.observers[name]; {
		case r.Active != api.True:
		case seen.fault != "":
			o.State, o.Fault = api.Blind, seen.fault
		case seen.takeover != 0 && seen.takeover < progress.Takeover: // it has not caught up on this instance
		case time.Since(seen.at).Abs() < observingWithin:
			o.State, o.Skips = api.Observing, seen.skipped
			r.UnknownWorkloads = append(r.UnknownWorkloads, seen.unknownWorkloads...)
		}
		r.Observers = append(r.Observers, o)
	}

	s.reportDisk(&r)
	r.Checks = append(r.Checks, checkMembers(r.Members, voters, wanted), s.checkCopies(&r), s.checkActive(&r), s.checkLeases(&r))
	if len(r.Observers) > 0 {
		r.Checks = append(r.Checks, checkObservers(r.Observers))
	}
	if len(r.Unreadable) > 0 {
		r.Checks = append(r.Checks, s.checkCredentials(r.Unreadable))
	}
	if isDataGone {
		r.Checks = append(r.Checks, api.Concern{
			Name: api.FindingData, Severity: api.Critical, Instance: s.opts.Instance,
			Detail: "the data directory of this instance was deleted, so what it has stored is being lost; " +
				"try `journald export` at once",
		})
	}
	s.reportStreams(&r)
	s.reportDecisions(&r, progress.AppendFault)
	s.reportClock(&r, progress.ClockStep)
	s.reportStalls(&r, progress.Stalls)
	s.reportRebuild(&r)
	s.reportRoom(&r, progress.Store)
	s.reportReceivers(&r)
	s.reportArchive(&r)
	s.reportRelayed(&r)
	id := s.opts.Identity
	r.Journal = api.Journal{ID: id.ID(), Generation: id.Generation(), Identity: string(id)}
	return r
}

// checkCredentials names keys only. Anybody may read the text, and the errors
// have paths and the names of tokens.
func (s *Sampler) checkCredentials(unreadable map[string]bool) api.Concern {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(unreadable)), func(key string) bool { return !unreadable[key] })
	if len(keys) == 0 {
		return api.Concern{Name: api.FindingCredentials, Detail: "all files can be read"}
	}
	return api.Concern{Name: api.FindingCredentials, Severity: api.Warning, Instance: s.opts.Instance, Detail: "the files of " +
		strings.Join(keys, " and ") +
		" can't be read in full or don't fit together, so a change there may have no effect, and a restart may fail; " +
		"mend them by the cause in this instance's log"}
}

func checkObservers(observers []api.ObserverState) api.Concern {
	var faults []string
	for _, o := range observers {
		if o.State != api.Observing {
			faults = append(faults, o.Name+" is not observed: "+cmp.Or(o.Fault, "it has not been read yet, or not lately"))
		}
	}
	if len(faults) == 0 {
		return api.Concern{Name: api.FindingObservers, Detail: "all see their elections"}
	}
	return api.Concern{Name: api.FindingObservers, Severity: api.Warning, Detail: strings.Join(faults, "; ")}
}

func checkMembers(members []api.Member, voters map[string]bool, wanted int) api.Concern {
	isCluster := len(voters) > 0
	var away []string
	for _, m := range members {
		if _, votes := voters[m.Name]; isCluster && !votes {
			return api.Concern{Name: api.FindingMembers, Severity: api.Warning, Detail: m.Name +
				" runs, but is no member of the cluster and keeps no copy; stop it, or move its data directory aside and restart it"}
		}
		if !m.Reachable {
			away = append(away, m.Name)
		}
	}
	c := api.Concern{
		Name:   api.FindingMembers,
		Detail: fmt.Sprintf("%d of %d reachable", len(members)-len(away), len(members)),
	}
	if len(away) > 0 {
		c.Severity = api.Warning
		c.Detail += "; start " + strings.Join(away, " and ") + " again, or check the network"
		if running := len(members) - len(away); isCluster && running <= len(members)/2 {
			c.Severity = api.Critical
			c.Detail += "; until then there is no majority, and nothing is stored"
		} else if isCluster && len(members) > wanted {
			c.Detail += "; take one that was replaced out with `journald member remove`"
		}
	}
	return c
}

func (s *Sampler) checkCopies(r *Report) api.Concern {
	var faults []string
	streamsByFault := map[string][]string{}
	for i := range r.Streams {
		stream := &r.Streams[i]
		if fault := s.faultOf(stream); fault != "" {
			if !slices.Contains(faults, fault) {
				faults = append(faults, fault)
			}
			streamsByFault[fault] = append(streamsByFault[fault], stream.Name)
		}
	}

	c := api.Concern{Name: api.FindingCopies, Detail: "not known"}
	if journal := &r.Streams[0]; len(journal.Copies) > 0 {
		c.Detail = fmt.Sprintf("%d of %d reachable", journal.Reachable(), len(journal.Copies))
	}
	for i, fault := range faults {
		names := strings.Join(streamsByFault[fault], ", ")
		if len(streamsByFault[fault]) == len(r.Streams) {
			names = "the journal and its buckets"
		}
		faults[i] = fmt.Sprintf("for %s, %s", names, fault)
		c.Severity, c.Detail = api.Warning, strings.Join(faults[:i+1], "; ")
	}
	return c
}

// faultOf describes the fault of the copies of a stream. A copy that is behind
// is no fault, since that is normal for a moment after each write.
func (s *Sampler) faultOf(stream *api.Stream) string {
	switch n := len(stream.Copies); {
	case s.streams[stream.Name].hasFailedFor(s.opts.Grace) && !s.opts.JetStream.Conn().IsConnected():
		return "the copies are not known, since this instance has no connection to NATS"
	case s.streams[stream.Name].hasFailedFor(s.opts.Grace):
		return "no leader with a majority answers: bring back the servers that are down"
	case n == 0:
		return ""
	case n < stream.Wanted && s.opts.Replicas < stream.Wanted:
		return fmt.Sprintf("%d of %d copies exist: set nats.replicas to %[2]d", n, stream.Wanted)
	case n < stream.Wanted:
		return fmt.Sprintf("%d of %d copies exist: each needs a running server, or a lower nats.replicas", n, stream.Wanted)
	case stream.Reachable() < n:
		return fmt.Sprintf("%d of %d copies are reachable", stream.Reachable(), n)
	}
	return ""
}

func (s *Sampler) checkActive(r *Report) api.Concern {
	if m := activeMember(r.Members); m != nil {
		return api.Concern{Name: api.FindingActive, Detail: m.Name}
	}
	c := api.Concern{Name: api.FindingActive, Detail: "no instance is known to be active"}
	if r.Active == api.False {
		c.Detail = "no instance is active"
	}
	if s.activity.hasFailedFor(s.opts.Grace) {
		c.Severity = api.Critical
		c.Detail += since(s.activity) + "; without one nobody is elected and no target is written; " +
			"see `journald status` and the instances' logs"
	}
	return c
}

func (s *Sampler) checkLeases(r *Report) api.Concern {
	switch r.Renewable {
	case api.True:
		return api.Concern{Name: api.FindingLeases, Detail: "can be renewed"}
	case api.Unknown:
		return api.Concern{Name: api.FindingLeases, Detail: "it is not known whether they can be renewed"}
	}
	return api.Concern{
		Name:     api.FindingLeases,
		Severity: api.Critical,
		Detail: "none can be renewed through this instance" + since(s.renewal) +
			", so managed leaders that reach no other one stop; bring back a majority of the NATS servers",
	}
}

func since(o outcome) string { return " since " + o.failingSince.UTC().Format(time.RFC3339) }
