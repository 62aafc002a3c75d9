package witness

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Annotation has the [Holding] of a Lease.
	Annotation = "leadership-journal.io/witness"
	// DelayVariable is the lock delay of an election on a Lease.
	DelayVariable = "JOURNALD_LOCK_DELAY"
)

// ParseDelay reads the value of [DelayVariable], which may be empty.
func ParseDelay(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if text != "" && (err != nil || d < 0 || d > 24*time.Hour) {
		return 0, fmt.Errorf("%s: %q is not a duration from 0s to 24h, such as 15s", DelayVariable, text)
	}
	return d, nil
}

// Holding tells the standbys of a Lease how the end of its holder can be proven. The zero value allows no proof.
type Holding struct {
	ID        string        `json:"id"` // random, and that of its trace
	Candidate string        `json:"candidate"`
	Container string        `json:"container,omitempty"`
	Delay     time.Duration `json:"delay,omitempty"` // from the proof to the release
	Ended     *Proof        `json:"ended,omitempty"` // set by the witness that releases the Lease
}

// annotation ties a holding to one write, since other electors keep annotations.
type annotation struct {
	Holding
	Renewed int64 `json:"renewed"`
}

// Annotate adds the holding to the annotations of a Lease with this time of renewal.
func (h Holding) Annotate(annotations map[string]string, renewed time.Time) (map[string]string, error) {
	if h.ID == "" {
		delete(annotations, Annotation)
		return annotations, nil
	}
	if annotations == nil {
		annotations = map[string]string{}
	}
	text, err := json.Marshal(annotation{h, renewed.UnixMicro()})
	annotations[Annotation] = string(text)
	return annotations, err
}

// HoldingOf is the inverse of [Holding.Annotate].
func HoldingOf(annotations map[string]string, renewed time.Time) Holding {
	var a annotation
	if json.Unmarshal([]byte(annotations[Annotation]), &a) != nil || a.Renewed != renewed.UnixMicro() {
		return Holding{}
	}
	return a.Holding
}

// Standby looks for proof against the holder of a Lease. It is for one goroutine.
type Standby struct {
	Candidate string
	Kubelet   Kubelet
	Wake      chan<- struct{} // gets a value, if it has room, when Check has a proof

	holding string
	cancel  context.CancelFunc
	tasks   sync.WaitGroup
	proof   atomic.Pointer[Proof]
}

// Check returns a proof if the holding has ended and its delay is over. Otherwise it goes on
// looking in the background, until it is called for another holding or stopped.
func (s *Standby) Check(ctx context.Context, h Holding) *Proof {
	if h.ID == "" || h.Ended != nil {
		s.Stop()
		return nil
	}
	if h.ID == s.holding {
		return s.proof.Load()
	}
	s.Stop()
	s.holding = h.ID
	ctx, s.cancel = context.WithCancel(ctx)
	if h.Candidate == s.Candidate {
		s.ask(ctx, h.Delay, func() *Proof { return AwaitTrace(ctx, h.ID) })
	}
	if c, ok := ParseContainer(h.Container); ok {
		s.ask(ctx, h.Delay, func() *Proof { return s.Kubelet.Await(ctx, c) })
	}
	return nil
}

func (s *Standby) ask(ctx context.Context, delay time.Duration, witness func() *Proof) {
	s.tasks.Add(1)
	go func() {
		defer s.tasks.Done()
		if proof := witness(); proof != nil && pause(ctx, delay) && s.proof.CompareAndSwap(nil, proof) {
			select {
			case s.Wake <- struct{}{}:
			default:
			}
		}
	}()
}

// Stop ends the search, and forgets its result.
func (s *Standby) Stop() {
	if s.cancel != nil {
		s.cancel()
	}
	s.tasks.Wait()
	s.holding = ""
	s.proof.Store(nil)
}
