package server

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// MetricsOptions configure [Metrics].
type MetricsOptions struct {
	Since  uint64 // newest record at the start; older ones are not counted
	Sealed uint64 // number of records that the newest checkpoint covers at the start
	// MaxSeries limits the components, and the targets of groups, with
	// series of their own.
	MaxSeries int
	Version   string
	Revision  string
}

// Metrics counts events and pushes, and collects the state of the view at each
// scrape. It implements [projector.Meter].
//
// Labels have fixed or configured values. Components with series of their own
// are limited, so that clients that generate names can't overload the
// monitoring system.
type Metrics struct {
	opts MetricsOptions

	appendedTotal  *prometheus.CounterVec
	appendDuration prometheus.Histogram
	verdicts       *prometheus.CounterVec
	pushes         *prometheus.CounterVec
	pushDuration   *prometheus.HistogramVec
	publishLag     *prometheus.HistogramVec
	terms          *prometheus.CounterVec
	refusals       *prometheus.CounterVec
	build          *prometheus.GaugeVec
	requests       *requestMetrics

	mu           sync.Mutex
	sealed       uint64                           // number of records that the newest checkpoint covers
	targets      map[string]struct{}              // values for the label target
	identities   []string                         // values for the label identity
	groupTargets map[targetKey]struct{}           // targets with their own time series
	components   map[componentKey]*componentStats // components with their own time series
	intents      map[uint64]time.Time             // times of the newest changes of leader info, by sequence
	intentOrder  [maxTrackedIntents]uint64        // ring buffer with the sequences in intents
	oldestIntent int

	// otherAlerts has the names of the alerts of components without series
	// of their own, and otherAlertCounts their numbers.
	otherAlerts      map[componentKey][]string
	otherAlertCounts map[string]int

	projector     *projector.Projector
	sampler       *sizeSampler
	targetTallies *targetTallies
}

// componentStats are the counters of one component.
type componentStats struct {
	epoch           uint64    // epoch of the open term
	leaderlessSince time.Time // time since which there is no leader; zero: there is one
	leaderlessTotal time.Duration
	leaderlessShown time.Duration // value in the last scrape
}

const (
	maxTargetNames    = 200
	maxTrackedIntents = 4096
	otherLabel        = "other"
)

// NewMetrics registers all metrics.
func NewMetrics(registerer prometheus.Registerer, opts MetricsOptions) (*Metrics, error) {
	seconds := prometheus.ExponentialBuckets(0.0002, 2.5, 12)
	m := &Metrics{
		opts: opts, sealed: opts.Sealed, targets: map[string]struct{}{}, groupTargets: map[targetKey]struct{}{},
		components: map[componentKey]*componentStats{}, intents: map[uint64]time.Time{},
		otherAlerts: map[componentKey][]string{}, otherAlertCounts: map[string]int{},
		appendedTotal: counter("events_appended_total", "Events stored in the journal since this process started, by kind.", "kind"),
		appendDuration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "journald_append_duration_seconds", Help: "Time from accepting a request until its events were on disk.", Buckets: seconds}),
		verdicts:     counter("verdicts_total", "Records applied to the view since this process started, by verdict.", "kind", "verdict"),
		pushes:       counter("pushes_total", "Attempts to write a target, by outcome.", "target", "outcome"),
		pushDuration: histogram("push_duration_seconds", "Duration of one attempt to write a target.", seconds),
		publishLag:   histogram("publish_lag_seconds", "Time from storing a new leader in the journal until the target showed it.", seconds),
		requests:     newRequestMetrics(seconds),
		terms:        counter("terms_total", "Terms that have ended, by reason.", "group", "component", "reason"),
		refusals:     counter("refusals_total", "Requests refused for their credentials, rights or limits.", "identity", "route", "reason"),
		build: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "journald_build_info", Help: "Always 1; the labels have the version."}, []string{"version", "revision"}),
	}
	m.build.WithLabelValues(opts.Version, opts.Revision).Set(1)
	all := []prometheus.Collector{
		m.appendedTotal, m.appendDuration, m.verdicts, m.pushes, m.pushDuration, m.publishLag, m.terms, m.build, newStateCollector(m),
		m.requests.total, m.requests.duration, m.refusals,
	}
	var errs []error
	for _, c := range all {
		errs = append(errs, registerer.Register(c))
	}
	return m, errors.Join(errs...)
}

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "journald_" + name, Help: help}, labels)
}

func histogram(name, help string, buckets []float64) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "journald_" + name, Help: help, Buckets: buckets}, []string{"target"})
}

// attach sets the sources of the state to collect.
func (m *Metrics) attach(p *projector.Projector, s *sizeSampler, t *targetTallies) {
	p.Read(func(v *view.View) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.projector, m.sampler, m.targetTallies = p, s, t
		for _, g := range v.Groups() {
			for _, c := range g.Components {
				m.track(g, c)
			}
		}
	})
}

func (m *Metrics) observeAppend(took time.Duration) { m.appendDuration.Observe(took.Seconds()) }

// Applied counts a record.
func (m *Metrics) Applied(r *journal.Record, result view.Result) {
	kind := "invalid"
	if r.Err == nil {
		kind = r.Event.Data.Kind()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.Sequence > m.opts.Since {
		m.appendedTotal.WithLabelValues(kind).Inc()
		m.verdicts.WithLabelValues(kind, string(result.Verdict)).Inc()
	}
	if d, ok := r.Event.Data.(*journal.Checkpoint); ok && result.Verdict == view.Applied {
		m.sealed = max(m.sealed, d.Sequence)
	}
	m.observePublishLag(r, result)
	for _, c := range result.Concerned {
		m.track(result.Group, c)
	}
	if result.Component != nil {
		m.countTerms(r, result)
	}
}

// observePublishLag measures the time from new leader info in the journal to
// the first push that shows it.
func (m *Metrics) observePublishLag(r *journal.Record, result view.Result) {
	switch d := r.Event.Data.(type) {
	case *journal.Confirm, *journal.Withdraw, *journal.Watch:
		if c := result.Component; c == nil || c.Intent == nil || c.Intent.Sequence != r.Sequence {
			return
		}
		delete(m.intents, m.intentOrder[m.oldestIntent])
		m.intents[r.Sequence], m.intentOrder[m.oldestIntent] = r.Time, r.Sequence
		m.oldestIntent = (m.oldestIntent + 1) % maxTrackedIntents
	case *journal.Push:
		if at, ok := m.intents[d.Intent]; ok && d.Outcome == journal.OK && result.Verdict == view.Applied && r.Sequence > m.opts.Since {
			m.publishLag.WithLabelValues(m.targetLabel(d.Target)).Observe(r.Time.Sub(at).Seconds())
		}
	}
}

// targetLabel returns the value of the label target, other once there are too
// many.
func (m *Metrics) targetLabel(name string) string {
	if name == "" {
		return projector.BuiltIn
	}
	if _, known := m.targets[name]; !known {
		if len(m.targets) >= maxTargetNames {
			return otherLabel
		}
		m.targets[name] = struct{}{}
	}
	return name
}

// groupTargetLabels returns the labels of a group's target, other once there
// are too many.
func (m *Metrics) groupTargetLabels(of targetKey) targetKey {
	if _, known := m.groupTargets[of]; !known {
		if len(m.groupTargets) >= m.opts.MaxSeries {
			return targetKey{otherLabel, otherLabel}
		}
		m.groupTargets[of] = struct{}{}
	}
	return of
}

// track gives a component series of its own, if there is room, or else counts
// its alerts. So a scrape reads only components with series.
func (m *Metrics) track(g *view.Group, c *view.Component) {
	key := componentKey{g.Name, c.Name}
	if m.components[key] != nil {
		return
	}
	if len(m.components) < m.opts.MaxSeries {
		m.components[key] = &componentStats{}
		return
	}
	for _, name := range m.otherAlerts[key] {
		if m.otherAlertCounts[name]--; m.otherAlertCounts[name] == 0 {
			delete(m.otherAlertCounts, name)
		}
	}
	delete(m.otherAlerts, key)
	for _, a := range c.Alerts {
		m.otherAlerts[key] = append(m.otherAlerts[key], a.Name)
		m.otherAlertCounts[a.Name]++
	}
}

func (m *Metrics) countTerms(r *journal.Record, result view.Result) {
	g, c := result.Group.Name, result.Component
	t := m.components[componentKey{g, c.Name}]
	if t == nil {
		return
	}
	t.updateLeaderless(result.Group, c, r.Time)
	now := uint64(0)
	if c.Term != nil {
		now = c.Term.Epoch
	}
	if t.epoch != 0 && t.epoch != now && r.Sequence > m.opts.Since {
		m.terms.WithLabelValues(g, c.Name, endLabel(r)).Inc()
	}
	t.epoch = now
}

// endLabel returns the reason for which a term has ended, as one of a few fixed
// words.
func endLabel(r *journal.Record) string {
	revoke, ok := r.Event.Data.(*journal.Revoke)
	if !ok {
		return "superseded"
	}
	if slices.Contains([]string{"lost", "yielded", "shutdown", "expired", "confirm-timeout"}, revoke.Reason) {
		return revoke.Reason
	}
	return otherLabel
}

// updateLeaderless adds a gap that has ended to the total time without a
// leader. Time without observations does not count.
func (t *componentStats) updateLeaderless(g *view.Group, c *view.Component, now time.Time) {
	since := c.LeaderlessSince
	if !t.leaderlessSince.IsZero() && !t.leaderlessSince.Equal(since) {
		end := c.GapEnd(now)
		if !since.IsZero() {
			end = since
		}
		t.leaderlessTotal += g.KnownDuration(c, view.Period{Since: t.leaderlessSince, Until: end})
	}
	t.leaderlessSince = since
}

// Pushed counts one attempt to write a target.
func (m *Metrics) Pushed(o projector.Object, err error, _ projector.Receipt, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	target := m.targetLabel(o.Target)
	m.pushes.WithLabelValues(target, pushOutcome(err)).Inc()
	m.pushDuration.WithLabelValues(target).Observe(took.Seconds())
}

func pushOutcome(err error) string {
	switch {
	case err == nil:
		return journal.OK
	case errors.Is(err, projector.ErrSuperseded):
		return journal.Superseded
	case errors.Is(err, projector.ErrUnknownOutcome):
		return journal.Unknown
	case errors.Is(err, projector.ErrConflict):
		return "conflict"
	}
	return journal.Failed
}
