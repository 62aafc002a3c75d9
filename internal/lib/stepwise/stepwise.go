// Package stepwise marks an append whose events need no atomic batch, so that the log may store them one after the other.
// The mark travels in the context, since it is no part of the exported interface of a log.
package stepwise

import "context"

type key struct{}

// Allow returns a context for an append of which a crash may leave only the first events.
func Allow(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// IsAllowed reports whether the context is from [Allow].
func IsAllowed(ctx context.Context) bool { return ctx.Value(key{}) != nil }
