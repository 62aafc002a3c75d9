package candidate_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
)

// The leader's work is a systemd service, which outlives a crash of this
// process. The restarted process stops it, and only then may a successor start.
func ExampleCallbacks() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil))

	c, err := client.Open(ctx, client.Options{Server: "http://127.0.0.1:8086", Group: "demo", Logger: logger})
	if err != nil {
		logger.Error("can't open a client", "error", err)
		return
	}
	defer func() { _ = c.Close() }()

	systemctl := func(ctx context.Context, verb string) error {
		return exec.CommandContext(ctx, "systemctl", verb, "web-leader").Run()
	}
	err = candidate.Run(ctx, candidate.Config{
		Client:      c,
		Name:        "web-1",
		Incarnation: "", // only with the default, a new UUID, can a crash be proven
		Components:  []string{"web"},
		Address:     "http://web-1:8080",
		Logger:      logger,
	}, candidate.Callbacks{
		OnGranted: func(ctx context.Context, _ *candidate.Term) error {
			err := systemctl(ctx, "start")
			if err == nil {
				<-ctx.Done()
			}
			return errors.Join(err, systemctl(context.WithoutCancel(ctx), "stop"))
		},
		OnCrashed: func(ctx context.Context, _ string) error { return systemctl(ctx, "stop") },
	})
	if errors.Is(err, candidate.ErrReplaced) {
		logger.Error("another process has taken this name")
	} else if err != nil {
		logger.Error("the candidate has ended", "error", err)
	}
}
