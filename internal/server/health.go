package server

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/service/status"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// projectorTimeout is the time after which the projector is considered to hang
// if its loop makes no progress.
const projectorTimeout = 15 * time.Second

// livez serves GET /livez, the liveness probe. It fails only if the projector,
// the loop that applies the journal's records to the view, has stalled. It
// ignores NATS and the backends, because restarting this process would not
// repair them.
func (s *Server) livez(w http.ResponseWriter, r *http.Request) error {
	if id := r.Header.Get(api.JournalHeader); id != "" && s.opts.AnswerCopy != nil {
		w.Header().Set(api.JournalHeader, s.opts.AnswerCopy(r.Context(), id))
	}
	lastProgress := s.opts.Projector.Status().Ticked
	if lastProgress.IsZero() {
		lastProgress = s.startedAt
	}
	if age := time.Since(lastProgress); age > projectorTimeout {
		writeText(w, http.StatusServiceUnavailable,
			fmt.Sprintf("the projector's loop has made no progress for %s\n", age.Round(time.Second)))
		return nil
	}
	writeText(w, http.StatusOK, "ok\n")
	return nil
}

// readinessCheck is the result of one check, and a line of /readyz?verbose:
//
//	[+] passed
//	[!] a warning: the instance is degraded and stays ready
//	[-] critical: the instance is not ready, unless the check is optional
//
// Every version of `journald check` takes its severity from these marks. A fault
// that all instances share is critical and yet optional, because a load balancer
// would otherwise drop them all.
type readinessCheck struct {
	name       string
	ok         bool
	isOptional bool
	isCritical bool // although it is optional
	detail     string

	instance, subject string // see [api.Concern]
}

// readyz serves GET /readyz. It returns 200 if the journal is reachable and the
// view is up to date. A backend with errors is only listed, because the
// instance can still store events.
func (s *Server) readyz(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "verbose")
	if err != nil {
		return err
	}

	w.Header().Set(timeHeader, strconv.FormatInt(time.Now().UnixMilli(), 10))
	report := s.opts.Status.Report()
	if len(report.Streams) > 0 && len(report.Streams[0].Copies) > 0 {
		w.Header().Set(api.CopiesHeader, strconv.Itoa(len(report.Streams[0].Copies)))
	}
	checks := s.readinessChecks(&report)
	status, summary := http.StatusOK, "ready"
	for _, c := range checks {
		switch {
		case !c.ok && !c.isOptional:
			status, summary = http.StatusServiceUnavailable, "not ready"
		case !c.ok && status == http.StatusOK:
			summary = "ready, degraded"
		}
	}

	if !query.Has("verbose") {
		writeText(w, status, summary+"\n")
		return nil
	}
	var b strings.Builder
	for _, c := range append(checks, s.checkRecords(r.Context()), s.reportViewHash()) {
		fmt.Fprintf(&b, "%s %s: %s\n", c.statusSymbol(), c.name, c.detail)
	}
	b.WriteString(summary + "\n")
	writeText(w, status, b.String())
	return nil
}

func (s *Server) readinessChecks(report *status.Report) []readinessCheck {
	checks := []readinessCheck{
		s.checkLog(),
		s.checkAppends(report),
		s.checkViewCaughtUp(),
		s.checkProjectorRole(),
		s.checkDurability(),
		s.checkTargets(),
	}
	if s.opts.Cluster != nil {
		checks = append(checks, s.checkLocalCopies())
	}
	for _, c := range report.Checks {
		checks = append(checks, readinessCheck{
			name: c.Name, detail: c.Detail, instance: c.Instance, subject: c.Subject,
			ok: c.Severity == "", isOptional: true, isCritical: c.Severity == api.Critical,
		})
	}
	return checks
}

// severity is empty if the check has passed.
func (c *readinessCheck) severity() string {
	switch {
	case c.ok:
		return ""
	case c.isOptional && !c.isCritical:
		return api.Warning
	}
	return api.Critical
}

func (c *readinessCheck) statusSymbol() string {
	return map[string]string{"": "[+]", api.Warning: "[!]", api.Critical: "[-]"}[c.severity()]
}

// checkLocalCopies fails until this member's copies have caught up after the
// start. A rollout that went on earlier would leave too few current copies.
func (s *Server) checkLocalCopies() readinessCheck {
	if err := s.opts.Cluster.CopiesError(); err != nil {
		return readinessCheck{name: api.FindingCatchUp, detail: err.Error()}
	}
	return readinessCheck{name: api.FindingCatchUp, ok: true, detail: "the local copies have caught up since the start"}
}

// checkLog fails if the journal is unreachable. A journal that is filling up
// only degrades the instance.
func (s *Server) checkLog() readinessCheck {
	size, err := s.service.Size()
	if err != nil {
		s.log.Debug("the log can't be reached", "error", err)
		return readinessCheck{name: api.FindingLog, detail: "can't be reached" + s.connectionFault()}
	}

	// The view may have newer records than the last sample of the journal's
	// size.
	newest := max(size.Last, s.opts.Projector.Status().Applied)
	c := readinessCheck{
		name:    api.FindingLog,
		subject: "size",
		ok:      true,
		detail:  fmt.Sprintf("newest record %d, %d of %d bytes", newest, size.Bytes, size.MaxBytes),
	}
	switch refusesChanges, refusesReports := size.Refuses(); {
	case refusesChanges, s.service.HasRefusedChange():
		c.ok, c.isOptional, c.isCritical = false, true, true
		c.detail += ": full, it refuses changes of leadership; " + api.FullJournalRemedy
	case refusesReports:
		c.ok, c.isOptional = false, true
		c.detail += ": nearly full, it refuses routine reports; " + api.FullJournalRemedy
	case size.IsFilling():
		c.ok, c.isOptional = false, true
		c.detail += ": over 80 % full, and from 95 % it refuses reports; set retention.keep, or " + api.FullJournalRemedy
	}
	return c
}

func (s *Server) connectionFault() string {
	if s.opts.ConnectionFault != nil {
		if err := s.opts.ConnectionFault(); err != nil {
			return ": " + err.Error()
		}
	}
	return ""
}

// checkAppends reports whether the journal can store events. The check is
// optional, because the instance can still answer queries, and because it must
// keep receiving events to notice that the outage is over.
func (s *Server) checkAppends(report *status.Report) readinessCheck {
	if s.opts.AppendObstacle != nil {
		if err := s.opts.AppendObstacle(); err != nil {
			stopsElections := errors.Is(err, disk.ErrMajorityFull) || (s.opts.Cluster == nil && errors.Is(err, journal.ErrNoSpace))
			c := readinessCheck{
				name:       api.FindingAppends,
				isOptional: true,
				isCritical: stopsElections,
				detail:     "nothing can be stored: " + err.Error() + fullDiskAdvice(err),
			}
			if !errors.Is(err, disk.ErrMajorityFull) { // the other obstacles are those of this instance's machine
				c.instance = s.opts.Projector.Status().Instance
			}
			return c
		}
	}

	since := s.service.AppendsFailSince()
	if since.IsZero() {
		return readinessCheck{name: api.FindingAppends, ok: true, detail: "none has timed out lately"}
	}
	cause := "is a disk full, or has the cluster no majority? See journald's log. " +
		"Once there is space on the disk, journald exits and has to be restarted"
	if s.opts.Cluster != nil && !hasMajority(report.Members) {
		cause = "the cluster has no majority"
	}
	return readinessCheck{
		name:       api.FindingAppends,
		isOptional: true,
		detail:     "nothing could be stored since " + since.UTC().Format(time.RFC3339) + ": " + cause,
	}
}

func hasMajority(members []api.Member) bool {
	reachable := 0
	for _, m := range members {
		if m.Reachable {
			reachable++
		}
	}
	return reachable > len(members)/2
}

func fullDiskAdvice(err error) string {
	if errors.Is(err, journal.ErrNoSpace) && !errors.Is(err, disk.ErrMajorityFull) {
		return "; once there is space, journald exits and has to be restarted"
	}
	return ""
}

// checkViewCaughtUp fails if the view has not caught up with the journal since
// the start, or has been behind it for more than service.MaxViewAge.
func (s *Server) checkViewCaughtUp() readinessCheck {
	status := s.opts.Projector.Status()
	if !status.CaughtUp {
		return readinessCheck{
			name:   api.FindingFold,
			detail: fmt.Sprintf("catching up, at record %d", status.Applied),
		}
	}
	if age := s.service.ViewAge(); age > service.MaxViewAge {
		detail := fmt.Sprintf("at record %d, without newer ones for %s", status.Applied,
			age.Round(time.Second))
		return readinessCheck{name: api.FindingFold, detail: detail}
	}
	return readinessCheck{name: api.FindingFold, ok: true, detail: fmt.Sprintf("at record %d", status.Applied)}
}

// reportViewHash reports the sequence and the hash of the view, so that they
// can be compared with a replay of the journal. It runs only with ?verbose,
// because nobody can use the view while the hash is computed.
func (s *Server) reportViewHash() readinessCheck {
	var sequence uint64
	var hash string
	s.opts.Projector.Read(func(v *view.View) { sequence, hash = v.Sequence(), v.Hash() })
	return readinessCheck{
		name:   "view",
		ok:     true,
		detail: fmt.Sprintf("sequence %d, viewHash %s", sequence, hash),
	}
}

// checkProjectorRole reports whether this instance is the active one or a
// standby. Both are healthy; only a failed attempt to take over is not.
func (s *Server) checkProjectorRole() readinessCheck {
	status := s.opts.Projector.Status()
	switch {
	case status.Active:
		return readinessCheck{
			name:   api.FindingProjector,
			ok:     true,
			detail: fmt.Sprintf("this instance acts, takeover %d", status.Takeover),
		}
	case status.TakeoverError != nil:
		return readinessCheck{
			name:       api.FindingProjector,
			isOptional: true,
			detail: fmt.Sprintf(
				"no instance is active, takeover %d: this one can't store its takeover; see its log",
				status.Takeover),
		}
	}
	return readinessCheck{
		name:   api.FindingProjector,
		ok:     true,
		detail: fmt.Sprintf("this instance stands by, takeover %d", status.Takeover),
	}
}

// checkDurability reports whether acknowledged events are known to be on disk.
func (s *Server) checkDurability() readinessCheck {
	verified, detail := s.opts.Durability()
	return readinessCheck{name: api.FindingDurability, ok: verified, isOptional: true, detail: detail}
}

// checkTargets reports problems with the targets in which leaders are
// published.
func (s *Server) checkTargets() readinessCheck {
	failing, drifted, unclear := s.targetTallies.OutOfSync()
	if failing+drifted+unclear == 0 {
		return readinessCheck{name: api.TargetsCheck, ok: true, isOptional: true, detail: "none fails"}
	}
	return readinessCheck{
		name:       api.TargetsCheck,
		isOptional: true,
		detail: fmt.Sprintf("%d failing, %d drifted, %d unknown",
			failing, drifted, unclear),
	}
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text))
}
