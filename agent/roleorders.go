package agent

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
)

// roleHooks turns the answers to lock reports into calls of hooks. One runs at a time, beside
// the reports, and is repeated until it succeeds or its reason is gone.
//
// Nothing can take an onFit back, and a program that preempts leads again at once. So
// standBack, which only suits a candidate that queues for a lock, has no say here.
type roleHooks struct {
	*Agent
	component string

	order        Notice        // whose hook runs or has run; zero for none
	isDone       *atomic.Bool  // that hook has succeeded
	yieldedEpoch journal.Epoch // of the last onYield
	mayBeOut     bool          // this agent has called onYield, or its predecessor may have during the present term

	cancel  context.CancelFunc
	turn    sync.Mutex // held during a call
	running sync.WaitGroup
}

// follow carries out journald's answer to a report with this session. A program that hangs gets onYield too.
// It does not count as fit for onFit, whereas one that is stopped does.
func (h *roleHooks) follow(ctx context.Context, session string, checksPass bool, answer *protocol.LockResult) {
	isWithdrawn := answer.Epoch != 0 && answer.Epoch == h.yieldedEpoch // the term goes on without its yield
	isFit := checksPass && answer.HeldBack == ""
	switch {
	case answer.StepDown:
		h.takeOut(ctx, session, answer)
	case isWithdrawn, (isFit || answer.Needed) && (session == "" || h.mayBeOut):
		h.letIn(ctx)
	case h.order.Hook != "onFit" || !h.isDone.Load():
		h.order = Notice{}
		h.stopRetries()
	}
}

func (h *roleHooks) isYielding(session string) bool {
	return h.order.Hook == "onYield" && h.order.Session == session
}

func (h *roleHooks) takeOut(ctx context.Context, session string, answer *protocol.LockResult) {
	if h.isYielding(session) && (answer.Successor == "" || answer.Successor == h.order.To) {
		return
	}
	n := h.newNotice("onYield", h.component, answer.Reason)
	n.Session, n.Epoch, n.To = session, uint64(answer.Epoch), answer.Successor
	h.yieldedEpoch, h.mayBeOut = answer.Epoch, true
	h.call(ctx, h.opts.OnYield, n)
}

// letIn calls onFit, unless that was the last hook.
func (h *roleHooks) letIn(ctx context.Context) {
	if h.order.Hook != "onFit" {
		h.call(ctx, h.opts.OnFit, h.newNotice("onFit", h.component, noReason))
	}
}

// call lets an earlier call finish first, since a program that is halfway through a switchover must not be interrupted.
func (h *roleHooks) call(ctx context.Context, hook Hook, n Notice) {
	h.stopRetries()
	wanted, cancel := context.WithCancel(ctx)
	isDone := new(atomic.Bool)
	h.order, h.cancel, h.isDone = n, cancel, isDone
	if hook == nil {
		if n.Hook == "onYield" {
			h.logger.Warn("the program must step down, but hooks.onYield is missing", "reason", n.Reason)
		}
		return
	}
	h.running.Go(func() {
		h.turn.Lock()
		defer h.turn.Unlock()
		for wait := range retry.Backoff(wanted, minRetryWait, maxRetryWait) {
			if wanted.Err() != nil {
				return
			}
			err := hook(ctx, n)
			if isDone.Store(err == nil); err == nil || ctx.Err() != nil {
				return
			}
			h.logger.Error("a hook has failed", "hook", n.Hook, "error", err, "retryIn", wait)
		}
	})
}

func (h *roleHooks) stopRetries() {
	if h.cancel != nil {
		h.cancel()
	}
}

func (h *roleHooks) stop() {
	h.stopRetries()
	h.running.Wait()
}
