package natslog

import (
	"context"
	"errors"

	"github.com/leadership-journal/journald/journal"
)

// SparingLog is a [Log] for readers of which many run at once, and at the pace
// of a client. Its Follow keeps 2 MiB in transit, as [Log.Select] does.
//
// The server sends a window of 2 MiB ahead, and doubles it up to 32 MiB whenever
// its flow control is answered (setMaxPendingBytes in nats-server's consumer.go).
// No setting lowers that. So a sparing reader never answers: it takes the first
// window, and goes on with a new consumer.
type SparingLog struct{ *Log }

// Follow is [Log.Follow] with less memory, and a little slower.
func (l SparingLog) Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return l.follow(ctx, from, &follower{log: l.Log, onRecords: fn, isSparing: true})
}

// sparingStride is the number of messages after which a sparing reader lets other goroutines
// run. It would otherwise keep a processor for Go's whole time slice of 10 ms, while appends wait.
const sparingStride = 32

// errWindowUsed ends the consumer of a sparing reader. It is no failure.
var errWindowUsed = errors.New("the consumer has sent its first window")

// endIfWindowUsed passes a nil batch once the server has asked for flow control,
// and all that has arrived is passed on. The next consumer sends the rest again.
func (r *reader) endIfWindowUsed(waiting int) {
	if r.isWindowUsed && waiting == 0 {
		select {
		case r.batches <- nil:
		case <-r.ctx.Done():
		}
	}
}
