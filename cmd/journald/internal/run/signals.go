package run

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/job"
)

// routeSignals handles the signals of `journald run` until the process exits. The
// first one that asks for a stop ends the run, and all others are for the command.
func (o *runCommand) routeSignals(ctx context.Context, forCommand chan<- os.Signal) {
	received := make(chan os.Signal, cap(forCommand))
	job.Notify(received)
	signal.Notify(received, syscall.SIGINT, syscall.SIGTERM)
	stop := o.TakeSignals()
	go func() {
		for got := range received {
			s, _ := got.(syscall.Signal)
			hasCommand := o.holding.Load() != nil && len(o.command) > 0
			switch isStop := o.asksForStop(s, hasCommand); {
			case isStop && ctx.Err() == nil && s == syscall.SIGINT:
				stop(cli.ErrInterrupted)
			case isStop && ctx.Err() == nil:
				stop(cli.ErrTerminated)
			case hasCommand && len(forCommand) < cap(forCommand):
				forCommand <- s
			}
		}
	}()
}

// asksForStop includes SIGQUIT in a standby, since that is the stop signal of some container images.
func (o *runCommand) asksForStop(s syscall.Signal, hasCommand bool) bool {
	return !job.WasIgnored(s) && (s == syscall.SIGTERM || s == syscall.SIGINT || s == o.stopSignal || (s == syscall.SIGQUIT && !hasCommand))
}

// signalForStop returns the signal that asks the command to stop.
func (o *runCommand) signalForStop(ctx context.Context) syscall.Signal {
	if errors.Is(context.Cause(ctx), cli.ErrInterrupted) {
		return cmp.Or(o.stopSignal, syscall.SIGINT)
	}
	return cmp.Or(o.stopSignal, syscall.SIGTERM)
}
