package main

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/leadership-journal/journald/internal/sleep"
)

// By default Go lets the heap grow to twice its live size. That is little for a small
// server, and gigabytes for one whose view is large and hardly changes.
const (
	minHeadroom        = 64 << 20
	minHeadroomPercent = 30
)

// headroomPercent returns by how much a heap may grow before the next collection.
func headroomPercent(live uint64) int {
	return int(min(max(100*minHeadroom/max(live, 1), minHeadroomPercent), 100)) //nolint:gosec // at most 100
}

// limitHeap keeps the collector's target at headroomPercent until ctx ends, unless GOGC sets one.
func (p *process) limitHeap(ctx context.Context) error {
	if p.env("GOGC") != "" {
		<-ctx.Done()
		return nil
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for percent := 100; sleep.For(ctx, time.Second); {
		metrics.Read(live)
		if next := headroomPercent(live[0].Value.Uint64()); next != percent {
			percent = next
			debug.SetGCPercent(percent)
		}
	}
	return nil
}
