package cli

import (
	"context"
	"errors"
	"log/slog"

	"github.com/leadership-journal/journald/internal/config"
)

// NewLogger returns a logger for standard error.
func (p *Process) NewLogger(l config.Log, level *slog.LevelVar) *slog.Logger {
	_ = level.UnmarshalText([]byte(l.Level)) // the configuration was checked
	opts := &slog.HandlerOptions{Level: level}
	if l.Format == "json" {
		return slog.New(slog.NewJSONHandler(p.Err, opts))
	}
	return slog.New(slog.NewTextHandler(p.Err, opts))
}

// LogFailure writes the error that ended a daemon to a log in JSON, and marks
// it as reported. Otherwise package main would print it as plain text.
func (p *Process) LogFailure(ctx context.Context, l config.Log, err error) error {
	if err == nil || l.Format != "json" || IsInterruption(ctx, err) {
		return err
	}
	p.NewLogger(l, new(slog.LevelVar)).ErrorContext(ctx, "exiting", "error", err)
	return errors.Join(err, ErrReported)
}
