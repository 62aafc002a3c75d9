package main

import (
	"context"
	"errors"
	"log/slog"

	"github.com/leadership-journal/journald/config"
)

func (p *process) newLogger(l config.Log, level *slog.LevelVar) *slog.Logger {
	_ = level.UnmarshalText([]byte(l.Level)) // the configuration was checked
	opts := &slog.HandlerOptions{Level: level}
	if l.Format == "json" {
		return slog.New(slog.NewJSONHandler(p.err, opts))
	}
	return slog.New(slog.NewTextHandler(p.err, opts))
}

// logFailure writes the error that ended a daemon to a log in JSON, and marks
// it as reported. Otherwise package main would print it as plain text.
func (p *process) logFailure(ctx context.Context, l config.Log, err error) error {
	if err == nil || l.Format != "json" || isInterruption(ctx, err) {
		return err
	}
	p.newLogger(l, new(slog.LevelVar)).ErrorContext(ctx, "exiting", "error", err)
	return errors.Join(err, errReported)
}
