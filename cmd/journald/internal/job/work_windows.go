package job

import (
	"context"
	"errors"
)

// Guard does nothing.
func (*Work) Guard() (end func(hasStopped bool)) { return func(bool) {} }

// GuardWork is not used on Windows.
func GuardWork([]string, func(will []byte) bool) error { return errors.ErrUnsupported }

// AwaitGuards returns at once.
func AwaitGuards(context.Context, string, func()) error { return nil }
