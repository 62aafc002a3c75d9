package kubernetes

import (
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
)

const (
	// A mass failover is the lapse of this many locks whose last renewals were this close.
	minMassFailover = 3
	lapsesTogether  = 5 * time.Second

	// hungAfter is the time after which a read counts as failed, although it may yet be answered.
	// If etcd stalls, the watches stay open, and there is no other sign.
	hungAfter = 5 * time.Second

	// outageSettles is the time after the API server's return in which the delayed
	// changes of a watch arrive.
	outageSettles = 2 * time.Second
)

// incidents keeps the evidence for causes that many elections share. It is safe for
// concurrent use.
//
// That journald can't reach the API server proves no outage, since its own network may
// have failed. So an outage is a time in which requests failed and nobody wrote a lock.
type incidents struct {
	mu        sync.Mutex
	lastWrite time.Time // of any lock

	// The newest outage lasted from the last write before it to its last failure.
	outageSince, outageUntil time.Time
	answeredAt               time.Time // first answer after it; zero while it lasts

	lapses []time.Time // last renewals of the locks that have lapsed lately
}

// noteAnswer notes the outcome of a request. While the watches return one by one,
// a failure neither prolongs the outage nor begins the next.
func (i *incidents) noteAnswer(err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	var status apierrors.APIStatus
	if err == nil || (errors.As(err, &status) && status.Status().Code < http.StatusTooManyRequests) {
		if i.answeredAt.IsZero() {
			i.answeredAt = time.Now()
		}
		return
	}
	if i.outageSince.IsZero() || i.lastWrite.Sub(i.outageUntil) > 2*listwatch.MaxBackoff {
		i.outageSince = i.lastWrite
	}
	if !i.lastWrite.After(i.outageUntil) || i.outageSince.Equal(i.lastWrite) {
		i.outageUntil, i.answeredAt = time.Now(), time.Time{}
	}
}

// noteWrite notes that a lock was written at a time, which may lie in the past. Its writer
// had an answer after the time answered. Both within the outage show that there was none.
// The write alone does not, since it may have waited in a stalled store.
func (i *incidents) noteWrite(answered, at time.Time) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if at.After(i.lastWrite) {
		i.lastWrite = at
	}
	if at.After(i.outageUntil) && i.answeredAt.IsZero() {
		i.answeredAt = time.Now()
	}
	if answered.Sub(i.outageSince) > stampTolerance && i.outageUntil.Sub(at) > stampTolerance {
		i.outageSince = i.outageUntil
	}
}

// isSettled reports whether all evidence about the newest outage has arrived.
func (i *incidents) isSettled() bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.outageUntil.IsZero() || (!i.answeredAt.IsZero() && time.Since(i.answeredAt) > outageSettles)
}

// outageCause returns the outage, if it had begun when the holder stopped,
// and was too long for its lease.
func (i *incidents) outageCause(s *loss) *journal.TermCause {
	if !i.isSettled() {
		return nil
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if s.isReleased || i.outageSince.Sub(s.latest) > stampTolerance || i.outageUntil.Sub(s.earliest) < s.duration/2 {
		return nil
	}
	return &journal.TermCause{
		Name: words.APIOutage, Reason: "the API server was unavailable",
		Incident: "the outage of the API server at " + words.Time(i.outageSince),
	}
}

func (i *incidents) noteLapse(renewed time.Time) {
	i.mu.Lock()
	defer i.mu.Unlock()
	old, _ := slices.BinarySearchFunc(i.lapses, time.Now().Add(-abandonedAfter), time.Time.Compare)
	i.lapses = i.lapses[old:]
	at, _ := slices.BinarySearchFunc(i.lapses, renewed, time.Time.Compare)
	i.lapses = slices.Insert(i.lapses, at, renewed)
}

// massFailover names the lapses around a loss as one incident, if they are many.
func (i *incidents) massFailover(s *loss) *journal.TermCause {
	i.mu.Lock()
	defer i.mu.Unlock()
	if _, hasLapsed := slices.BinarySearchFunc(i.lapses, s.earliest, time.Time.Compare); !hasLapsed {
		return nil
	}
	for rest := i.lapses; ; {
		n, _ := slices.BinarySearchFunc(rest, rest[0].Add(lapsesTogether), time.Time.Compare)
		switch {
		case rest[n-1].Before(s.earliest):
			rest = rest[n:]
		case n < minMassFailover:
			return nil
		default:
			return &journal.TermCause{Incident: "the loss of several leaders at " + words.Time(rest[0])}
		}
	}
}
