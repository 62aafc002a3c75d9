package notify

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	minRetryWait, maxRetryWait = 250 * time.Millisecond, time.Minute

	// skipShownFor is the time for which the status reports a skipped notification.
	skipShownFor = time.Hour
)

// rejected has the notifications that the receiver has rejected one by one since it last accepted any.
// A misconfigured receiver rejects all, so they are given up only when it accepts a later one.
type rejected struct {
	first   notification
	others  []notification // the next ones, up to maxPending
	count   int
	wait    time.Duration
	retryAt time.Time
}

// suspectAfter is the number of timeouts after which a failure that may be due to a message's content counts as such.
const suspectAfter = 2

// isAboutContent reports whether the receiver may accept another message. A handler that crashes on
// one, or a firewall that blocks its text, looks like an outage until that has lasted.
func isAboutContent(err error, hasLasted bool) bool {
	refused, ok := errors.AsType[*refusal](err)
	if !ok {
		return hasLasted && errors.Is(err, errNoAnswer)
	}
	switch refused.status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return true
	case http.StatusUnauthorized, http.StatusNotFound, http.StatusRequestTimeout, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return false
	}
	return hasLasted && refused.status > http.StatusBadRequest && refused.retryAfter == 0
}

type answerFunc func(ctx context.Context, part []notification, isAccepted bool) error

// errRepaired ends the delivery of a message, since the sender has gone back to earlier notifications.
var errRepaired = errors.New("the receiver accepts what it has rejected")

// deliver halves a message until each part is accepted, or is a single notification that is
// rejected. It passes these parts to answered.
func (s *sender) deliver(ctx context.Context, message []notification, answered answerFunc) error {
	isAccepted, err := s.post(ctx, message)
	if err != nil {
		return err
	}
	if isAccepted || len(message) == 1 {
		return answered(ctx, message, isAccepted)
	}
	if err := s.deliver(ctx, message[:len(message)/2], answered); err != nil {
		return err
	}
	return s.deliver(ctx, message[len(message)/2:], answered)
}

func (s *sender) noteAnswer(ctx context.Context, part []notification, isAccepted bool) error {
	switch r := &s.rejected; {
	case !isAccepted && r.count == 0:
		*r = rejected{first: part[0], count: 1, wait: minRetryWait, retryAt: time.Now().Add(minRetryWait)}
	case !isAccepted:
		if r.count++; len(r.others) < maxPending {
			r.others = append(r.others, part[0])
		}
	case r.count > 0:
		return s.skipRejected(ctx)
	}
	return nil
}

// skipRejected tries each rejected notification once more, since the receiver may have been repaired just now.
func (s *sender) skipRejected(ctx context.Context) error {
	r, p := &s.rejected, &s.position
	if err := s.retryRejected(ctx); err != nil {
		return err
	}
	for i := range r.others {
		if isAccepted, err := s.post(ctx, r.others[i:i+1]); err != nil {
			return err
		} else if isAccepted {
			r.count--
		}
	}
	s.opts.Logger.ErrorContext(ctx, "notifications are skipped, since the receiver rejects them and accepts later ones",
		"receiver", s.endpoint.Name, "count", r.count, "first", r.first.Sequence, "text", r.first.Text)
	p.Skipped, p.SkippedAt = p.recentlySkipped()+r.count, time.Now().UTC()
	*r = rejected{}
	return nil
}

// retryRejected tries the first rejected notification again. If the receiver was repaired,
// the sender goes back to the ones after it.
func (s *sender) retryRejected(ctx context.Context) error {
	r := &s.rejected
	if r.count == 0 {
		return nil
	}
	isAccepted, err := s.post(ctx, []notification{r.first})
	if isAccepted {
		s.cursor, s.pending, s.own, s.ownNews = r.first.Sequence, nil, nil, nil
		*r = rejected{}
		return errRepaired
	}
	r.wait = min(2*r.wait, maxRetryWait)
	r.retryAt = time.Now().Add(r.wait)
	return err
}

// post repeats a message until the receiver accepts it or rejects its content. Any other
// failure counts as temporary, since an operator can correct a URL or a token.
func (s *sender) post(ctx context.Context, message []notification) (isAccepted bool, _ error) {
	suspectAt := time.Now().Add(suspectAfter * time.Duration(s.opts.Settings.Timeout))
	for wait := range retry.Backoff(ctx, minRetryWait, maxRetryWait) {
		err := s.endpoint.post(ctx, message)
		if err == nil || ctx.Err() != nil {
			return err == nil, err
		}
		if s.position.Fault == "" {
			s.position.FailingSince = time.Now().UTC()
		}
		s.position.Fault = err.Error()

		if isAboutContent(err, time.Now().After(suspectAt)) {
			return false, nil
		}
		var longer time.Duration
		if refused, ok := errors.AsType[*refusal](err); ok {
			longer = max(refused.retryAfter-wait, 0)
		}
		s.opts.Logger.WarnContext(ctx, "a notification was not delivered", "receiver", s.endpoint.Name, "error", err, "retryIn", wait+longer)
		s.own, s.ownNews = nil, nil // a receiver that is down holds no view
		s.save(ctx)
		sleep.For(ctx, longer)
	}
	return false, context.Cause(ctx)
}
