package projector

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

const (
	logInterval      = time.Minute // minimum time between two messages with the same key
	maxLogRateLimits = 4096        // maximum number of rate limits kept in memory
)

// anomalyLog logs two kinds of trouble: anomalies, which the view detects while
// it applies a record, and restarts of a target's watch.
//
// Both are caused from outside and can repeat without limit, for example when
// another client keeps overwriting a ConfigMap. Messages are therefore rate
// limited by a key that names the problem and the affected object. One message
// per logInterval is logged at its normal level. The others are demoted to
// debug level, and the next normal message reports their number.
//
// It is safe for concurrent use.
type anomalyLog struct {
	logger *slog.Logger

	mu      sync.Mutex
	entries map[string]*logRateLimit // by rate limit key
}

// logRateLimit is the state of the rate limit for one key.
type logRateLimit struct {
	loggedAt   time.Time // time of the last message at its normal level
	suppressed int       // number of messages demoted since then
}

func newAnomalyLog(logger *slog.Logger) *anomalyLog {
	return &anomalyLog{logger: logger, entries: map[string]*logRateLimit{}}
}

// messagesFor returns one function for each anomaly that r has caused. Logging
// can block, so it is split in two: the caller collects the functions while it
// holds the lock on the view, and calls them after releasing it.
func (l *anomalyLog) messagesFor(
	r *journal.Record, result view.Result, now time.Time,
) (logs []func()) {
	g, c := result.Group, result.Component
	if g == nil {
		return nil
	}

	anomalies := newAnomalies(g.Anomalies, r.Sequence)
	if c != nil {
		// The slice belongs to the view, so append must not write into it.
		anomalies = append(slices.Clip(anomalies), newAnomalies(c.Anomalies, r.Sequence)...)
	}

	for _, a := range anomalies {
		logger := l.logger.With("group", g.Name, "sequence", r.Sequence)
		subject := g.Name
		if c != nil {
			logger = logger.With("component", c.Name)
			subject += "/" + c.Name
		}
		if d, ok := r.Event.Data.(*journal.Watch); ok {
			logger = logger.With("target", d.Target, "revision", d.Revision)
			subject += "@" + d.Target
		}
		logs = append(logs, func() { l.logAnomaly(logger, a, subject, now) })
	}
	return logs
}

// newAnomalies returns the anomalies caused by the record that was just
// applied, which has the given sequence. They are at the end of the list.
func newAnomalies(anomalies []view.Anomaly, sequence uint64) []view.Anomaly {
	i := len(anomalies)
	for i > 0 && slices.Max(anomalies[i-1].Sequences) == sequence {
		i--
	}
	return anomalies[i:]
}

// logAnomaly logs a rate-limited warning. subject names the affected object, in
// the form GROUP[/COMPONENT][@TARGET].
func (l *anomalyLog) logAnomaly(logger *slog.Logger, a view.Anomaly, subject string, now time.Time) {
	log := logger.Debug
	suppressed, ok := l.shouldLog("anomaly\x00"+subject+"\x00"+a.Name, now)
	if ok {
		log = logger.Warn
	}
	log("anomaly detected", "anomaly", a.Name, "detail", a.Detail, "suppressed", suppressed)
}

// logGap logs that a watch may have missed events. Every watch reports a gap
// when it starts, so the first one is logged only at debug level.
func (l *anomalyLog) logGap(group, target string, o Observation, first bool, now time.Time) {
	logger := withComponent(l.logger.With("group", group, "target", target), o.Component)
	if first {
		logger.Debug("watch started")
		return
	}

	log := logger.Debug
	suppressed, ok := l.shouldLog("gap\x00"+group+"\x00"+target, now)
	if ok {
		log = logger.Info
	}
	log("watch restarted; events may have been missed", "suppressed", suppressed)
}

// shouldLog applies the rate limit for key, and reports whether a message may
// be logged at its normal level. suppressed is the number of messages that were
// demoted since the previous such message.
func (l *anomalyLog) shouldLog(key string, now time.Time) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	last := l.entries[key]
	if last != nil && now.Sub(last.loggedAt) < logInterval {
		last.suppressed++
		return last.suppressed, false
	}

	// Bound the memory of the rate limiter. Forgetting a key costs at most one
	// extra log message.
	if len(l.entries) >= maxLogRateLimits {
		clear(l.entries)
	}
	l.entries[key] = &logRateLimit{loggedAt: now}
	if last != nil {
		suppressed = last.suppressed
	}
	return suppressed, true
}
