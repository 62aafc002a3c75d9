package job

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// WorkGuard does nothing.
type WorkGuard struct{}

// NewWorkGuard returns a guard that does nothing.
func NewWorkGuard(string, *slog.Logger) *WorkGuard { return new(WorkGuard) }

// Watch does nothing.
func (*WorkGuard) Watch(Work) (end func(hasStopped bool)) { return func(bool) {} }

// Start only calls hook.
func (*WorkGuard) Start(ctx context.Context, _ string, _ time.Duration, hook func(context.Context) error) error {
	return hook(ctx)
}

// Close does nothing.
func (*WorkGuard) Close() {}

// GuardWork is not used on Windows.
func GuardWork([]string, func(will []byte) bool) error { return errors.ErrUnsupported }

// AwaitGuards returns at once.
func AwaitGuards(context.Context, string, func()) error { return nil }
