package main

import (
	"context"
	"errors"
	"log/slog"

	"github.com/leadership-journal/journald/config"
)

func (p *process) newLogger(l config.Log, level *slog.LevelVar) *slog.Logger {
	level.Set(parseLevel(l.Level))
	opts := &slog.HandlerOptions{Level: level}
	if l.Format == "json" {
		return slog.New(slog.NewJSONHandler(p.err, opts))
	}
	return slog.New(slog.NewTextHandler(p.err, opts))
}

func parseLevel(name string) slog.Level {
	var level slog.Level
	if level.UnmarshalText([]byte(name)) != nil {
		return slog.LevelInfo // no error is possible: the configuration was checked
	}
	return level
}

// logFailure writes the error that ended a daemon to a log in JSON, and marks
// it as reported. Otherwise [process.execute] would print it as plain text.
func (p *process) logFailure(ctx context.Context, l config.Log, err error) error {
	if err == nil || l.Format != "json" || isInterruption(ctx, err) {
		return err
	}
	p.newLogger(l, new(slog.LevelVar)).ErrorContext(ctx, "exiting", "error", err)
	return errors.Join(err, errReported)
}
