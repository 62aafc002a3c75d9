package agent

import (
	"context"
	"sync"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/retry"
)

// roleHooks turns the answers to lock reports into calls of hooks. One runs at a time, beside
// the reports, and is repeated until it succeeds or its order is over.
type roleHooks struct {
	*Agent
	order   Notice // whose hook runs or has run; zero for none
	isFit   bool   // onFit was begun after the last onYield
	cancel  context.CancelFunc
	turn    sync.Mutex // held during a call
	running sync.WaitGroup
}

func (h *roleHooks) follow(ctx context.Context, component string, report *api.LockReport, answer *api.LockResult) {
	switch leads := report.Session != ""; {
	case answer.StepDown && (!h.isYielding(report.Session) || (answer.Successor != "" && answer.Successor != h.order.To)):
		n := h.newNotice("onYield", component, answer.Reason)
		n.Session, n.Epoch, n.To = report.Session, answer.Epoch, answer.Successor
		h.isFit = false
		h.call(ctx, h.opts.OnYield, n)
	case answer.StepDown:
	case !h.isFit && !leads && !answer.StandBack:
		h.isFit = true
		h.call(ctx, h.opts.OnFit, h.newNotice("onFit", component, noReason))
	case h.order.Hook == "onYield":
		h.order = Notice{}
		h.stopRetries()
	}
}

func (h *roleHooks) isYielding(session string) bool {
	return h.order.Hook == "onYield" && h.order.Session == session
}

// call lets an earlier call finish first, since a program that is halfway through a switchover must not be interrupted.
func (h *roleHooks) call(ctx context.Context, hook Hook, n Notice) {
	h.stopRetries()
	wanted, cancel := context.WithCancel(ctx)
	h.order, h.cancel = n, cancel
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
			if err == nil || ctx.Err() != nil {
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
