package projector

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"
)

// pushFailureLog logs failed writes to targets without flooding the log.
//
// When a backend goes down, thousands of objects can fail with the same error,
// and each of them is retried. Failures are therefore grouped by target and by
// kind, which is the normalized error text (see failureKindOf). Only the start
// and the end of a kind are logged above debug level:
//
//	object a fails      WARN   push failed     first of its kind
//	object b fails      DEBUG  push failed
//	object a succeeds   DEBUG  push recovered
//	object b succeeds   INFO   push recovered  last of its kind
//
// It is safe for concurrent use.
type pushFailureLog struct {
	logger *slog.Logger

	mu      sync.Mutex
	targets map[targetKey]*targetFailures // targets with at least one failure
}

type targetKey struct{ group, target string }

// targetFailures has the current failures at one target.
type targetFailures struct {
	// failures is keyed by component. The key is empty for the failure of a
	// whole object that several components share.
	failures map[string]*pushFailure

	// kinds counts the target's current failures by their error text. It has no
	// entry with a count of zero.
	kinds map[string]*failureKind
}

// failureKind counts the objects that fail for the same reason.
type failureKind struct {
	objectCount int
	logged      bool // a warning was logged, so the recovery is logged too
}

// pushFailure is the failure of one object, or of one component that the target
// can't store.
type pushFailure struct {
	kind     string
	since    time.Time // time of the first failed attempt
	attempts int
}

// maxLoggedFailureKinds is the maximum number of kinds that are logged for a
// target. An error may contain the name of an object, and then each object has
// its own kind.
const maxLoggedFailureKinds = 8

func newPushFailureLog(logger *slog.Logger) *pushFailureLog {
	return &pushFailureLog{logger: logger, targets: map[targetKey]*targetFailures{}}
}

// reset forgets all failures, so that this instance logs them again after a
// takeover.
func (l *pushFailureLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.targets = map[targetKey]*targetFailures{}
}

// log logs the result of a write.
func (l *pushFailureLog) log(
	ctx context.Context, push Push, receipt Receipt, err error, now time.Time,
) {
	l.mu.Lock()
	defer l.mu.Unlock()

	key := targetKey{push.Object.Group, push.Object.Target}
	healthy := err == nil && len(receipt.Rejected) == 0 && l.targets[key] == nil
	if healthy && !l.logger.Enabled(ctx, slog.LevelDebug) {
		return // the common case: avoid the cost of building a logger
	}

	logger := l.logger.With(
		"group", key.group, "target", targetName(key.target), "sequence", push.Document.Sequence)
	switch {
	case errors.Is(err, ErrConflict):
		// Losing a race against another client is normal, not a failure.
		withComponent(logger, push.Object.Component).Debug("push conflicted", "error", err)
	case err != nil:
		l.logFailure(logger, key, push.Object.Component, err, now)
	default:
		l.logSuccess(logger.With("revision", receipt.Revision), key, push, receipt, now)
	}
}

// logSuccess logs a write that returned no error. Components that the target
// rejected still count as failures. The caller must hold l.mu.
func (l *pushFailureLog) logSuccess(
	logger *slog.Logger, key targetKey, push Push, receipt Receipt, now time.Time,
) {
	withComponent(logger, push.Object.Component).Debug("push succeeded",
		"wrote", receipt.Wrote, "changed", receipt.Changed)
	if receipt.Rejected[push.Object.Component] == nil {
		l.logRecovery(logger, key, push.Object.Component, now)
	}

	for name := range push.Document.Entries {
		if reason := receipt.Rejected[name]; reason != nil {
			l.logFailure(logger, key, name, reason, now)
		} else {
			l.logRecovery(logger, key, name, now)
		}
	}
}

// withComponent adds the component to the attributes of a log message, if there
// is one.
func withComponent(logger *slog.Logger, component string) *slog.Logger {
	if component == "" {
		return logger
	}
	return logger.With("component", component)
}

// logFailure counts and logs a failed attempt. The caller must hold l.mu.
func (l *pushFailureLog) logFailure(
	logger *slog.Logger, key targetKey, component string, err error, now time.Time,
) {
	target := l.targets[key]
	if target == nil {
		target = &targetFailures{failures: map[string]*pushFailure{}, kinds: map[string]*failureKind{}}
		l.targets[key] = target
	}

	failure := target.failures[component]
	if failure == nil {
		failure = &pushFailure{since: now}
		target.failures[component] = failure
	}
	failure.attempts++

	log := withComponent(logger, component).Debug
	firstOfKind := target.setKind(failure, failureKindOf(err.Error()))
	if firstOfKind {
		log = withComponent(logger, component).Warn
	}
	log("push failed", "failures", failure.attempts, "error", err)
}

// setKind sets the kind of an object's failure. It reports whether to log a
// warning: only the first failure of its kind is logged.
func (t *targetFailures) setKind(failure *pushFailure, kind string) bool {
	if failure.kind == kind {
		return false
	}
	t.clear(failure)
	failure.kind = kind

	k := t.kinds[kind]
	if k != nil {
		k.objectCount++
		return false
	}

	logged := len(t.kinds) < maxLoggedFailureKinds
	t.kinds[kind] = &failureKind{objectCount: 1, logged: logged}
	return logged
}

// clear removes a failure from the count of its kind. It reports whether this
// ends a kind for which a warning was logged.
func (t *targetFailures) clear(failure *pushFailure) bool {
	k := t.kinds[failure.kind]
	if k == nil {
		return false
	}

	k.objectCount--
	if k.objectCount > 0 {
		return false
	}
	delete(t.kinds, failure.kind)
	return k.logged
}

// logRecovery forgets the failure of an object or component, if there is one,
// and logs the recovery. The caller must hold l.mu.
func (l *pushFailureLog) logRecovery(
	logger *slog.Logger, key targetKey, component string, now time.Time,
) {
	target := l.targets[key]
	if target == nil || target.failures[component] == nil {
		return
	}
	failure := target.failures[component]
	delete(target.failures, component)

	log := withComponent(logger, component).Debug
	lastOfKind := target.clear(failure)
	if lastOfKind {
		log = withComponent(logger, component).Info
	}
	if len(target.failures) == 0 {
		delete(l.targets, key)
	}
	log("push recovered",
		"failures", failure.attempts, "after", now.Sub(failure.since).Round(time.Millisecond),
		"stillFailing", len(target.failures))
}

// failureKindOf returns the text of an error without its digits. Otherwise the
// same failure would look different because of ports and revisions.
func failureKindOf(text string) string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}, shortErrorText(text))
}

// targetName returns the name of a target for log messages.
func targetName(target string) string {
	if target == "" {
		return BuiltIn
	}
	return target
}
