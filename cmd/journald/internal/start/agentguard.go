package start

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/agent"
	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/job"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/redact"
)

// agentWill has what a guard needs to call onRevoked. It does not read the agent's file, which may have changed.
type agentWill struct {
	Hook       agent.Action
	OmitOutput bool
	Log        config.Log
	Notice     agent.Notice
}

func guardOwner(s *agent.LoadedConfig) string {
	return fmt.Sprintf("%q", []string{redact.Servers(s.Server), s.Group, s.Candidate})
}

func awaitGuards(ctx context.Context, logger *slog.Logger, s *agent.LoadedConfig) error {
	return job.AwaitGuards(ctx, guardOwner(s), func() {
		logger.Warn("waiting for the guard of an earlier agent of this name, which may take the timeouts of its hooks; "+
			"if that agent still runs, stop it", "candidate", s.Candidate)
	})
}

// addGuard puts the terms of an agent, and its calls of onGranted, under one guard.
func addGuard(o *agent.Options, logger *slog.Logger, s *agent.LoadedConfig) *job.WorkGuard {
	guard := job.NewWorkGuard(guardOwner(s), logger)
	o.Guard = func(n agent.Notice, lease func() (left, whole time.Duration), onStop func()) func(bool) {
		will, _ := json.Marshal(agentWill{s.Hooks.OnRevoked, s.OmitOutput, s.Log, n}) // its texts were read as UTF-8
		return guard.Watch(job.Work{Name: n.Component, Lease: lease, Will: will, OnStop: onStop})
	}
	onGranted, timeout := o.OnGranted, time.Duration(s.Hooks.OnGranted.Timeout)
	o.OnGranted = func(ctx context.Context, n agent.Notice) error {
		return guard.Start(ctx, n.Component, timeout, func(ctx context.Context) error { return onGranted(ctx, n) })
	}
	return guard
}

// AgentGuard is the process of an agent's guard. Unlike that of `journald run` it proves no crash, so the
// successor waits for the lease, or for the agent's restart.
func AgentGuard(args []string) error { return job.GuardWork(args, revoke) }

// revoke logs only after the hook, since a write to the log may block.
func revoke(will []byte) (hasStopped bool) {
	var w agentWill
	err := json.Unmarshal(will, &w)
	p := cli.Process{Err: redact.Writer{W: os.Stderr}}
	logger := p.NewLogger(w.Log, new(slog.LevelVar)).With("candidate", w.Notice.Candidate, "component", w.Notice.Component)
	if err == nil {
		s := agent.LoadedConfig{Config: agent.Config{Hooks: agent.Hooks{OnRevoked: w.Hook}, OmitOutput: w.OmitOutput}}
		err = s.Options(nil, logger).OnRevoked(context.Background(), w.Notice)
	}
	if err != nil {
		logger.Error("onRevoked failed in the agent's guard: the process may still lead", "error", err)
		return false
	}
	logger.Warn("the agent was killed, is frozen or has left onGranted unfinished, and its guard has called onRevoked")
	return true
}
