package kv

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"

	"github.com/leadership-journal/journald/projector"
)

const (
	maxBatch      = 1000 // messages, JetStream's limit
	maxBatchBytes = 4 << 20

	// maxSenders is the maximum number of commits at the same time.
	// Normally there is only one, because the journal's appends need the
	// disk more. If a commit takes longer than hungAfter, another one may
	// start.
	maxSenders = 2
	hungAfter  = 250 * time.Millisecond

	// The pause after a commit is pauseFactor times as long as the commit,
	// but at most maxPause.
	//
	// The bucket is on the same disk as the journal. With the pauses, there
	// is always time on the disk for the journal's appends, even if there
	// are many writes to the bucket. After a commit with only one write
	// there is no pause.
	pauseFactor = 4
	maxPause    = 100 * time.Millisecond
)

var errClosed = errors.New("the bucket is closed")

// pendingWrite is a write that is queued or being committed. From takeBatch
// until done is closed, only the sender may use it.
type pendingWrite struct {
	ctx      context.Context // the caller's context; after its end nobody reads the result
	msg      *nats.Msg
	revision uint64        // valid after done
	err      error         // set when the write has ended
	done     chan struct{} // closed when the write has ended
}

// batchWriter implements group commit for the bucket.
//
// The server syncs its disk once for each message, or once for an atomic batch.
// So a write to an idle writer is sent at once, and the writes that arrive
// during its commit are queued and form the next batch.
//
// A sender goroutine drains the queue, and exits when it is empty. If its
// commit hangs, the waiting callers start a second sender, so that one lost
// response does not block all keys. mu guards queue, senders and closed.
type batchWriter struct {
	js        jetstream.JetStream
	useAtomic bool // the stream supports atomic batches
	logger    *slog.Logger

	mu      sync.Mutex
	queue   []*pendingWrite
	senders [maxSenders]sender
	closed  bool
	running sync.WaitGroup // senders
}

// sender is the state of a slot for a goroutine that commits batches.
type sender struct {
	running         bool
	commitStartedAt time.Time // start of the current commit; zero between two commits
}

func (s *sender) isHung() bool {
	return !s.commitStartedAt.IsZero() && time.Since(s.commitStartedAt) >= hungAfter
}

func newBatchWriter(js jetstream.JetStream, useAtomic bool, logger *slog.Logger) *batchWriter {
	return &batchWriter{js: js, useAtomic: useAtomic, logger: logger}
}

// write stores a message, and returns its sequence. The message is then on
// disk. If the error wraps none of the projector's errors, the message was not
// stored.
func (b *batchWriter) write(ctx context.Context, msg *nats.Msg) (uint64, error) {
	w := &pendingWrite{ctx: ctx, msg: msg, done: make(chan struct{})}
	if err := b.enqueue(w); err != nil {
		return 0, err
	}

	hung := time.NewTimer(hungAfter)
	defer hung.Stop()
	for {
		select {
		case <-w.done:
			return w.revision, w.err
		case <-hung.C:
			b.startSenderIfQueued()
			hung.Reset(hungAfter)
		case <-ctx.Done():
			// A write that a sender has taken may still be stored.
			if b.dequeue(w) {
				return 0, fmt.Errorf("nothing was sent: %w", context.Cause(ctx))
			}
			return 0, fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, context.Cause(ctx))
		}
	}
}

func (b *batchWriter) enqueue(w *pendingWrite) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return errClosed
	}
	b.queue = append(b.queue, w)
	b.startSender()
	return nil
}

// startSenderIfQueued starts another sender if there are queued writes, because
// the running commit hangs.
func (b *batchWriter) startSenderIfQueued() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) > 0 {
		b.startSender()
	}
}

// startSender starts a sender, unless one is running that does not hang. The
// caller must hold b.mu.
func (b *batchWriter) startSender() {
	freeSlot := -1
	for i := range b.senders {
		s := &b.senders[i]
		if !s.running {
			freeSlot = i
		} else if !s.isHung() {
			return
		}
	}

	if freeSlot >= 0 {
		b.senders[freeSlot] = sender{running: true}
		b.running.Go(func() { b.sendQueue(freeSlot) })
	}
}

// dequeue removes a write from the queue. It returns false if a sender has
// already taken it.
func (b *batchWriter) dequeue(w *pendingWrite) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.queue, w)
	if i >= 0 {
		b.queue = slices.Delete(b.queue, i, i+1)
	}
	return i >= 0
}

// sendQueue commits batches of writes until the queue is empty.
func (b *batchWriter) sendQueue(senderIndex int) {
	for {
		batch := b.takeBatch(senderIndex)
		if batch == nil {
			return
		}

		startedAt := time.Now()
		b.send(batch)
		b.endCommit(senderIndex)
		for _, w := range batch {
			close(w.done)
		}

		// Under load, leave the disk to the journal for a while.
		if len(batch) > 1 {
			time.Sleep(min(pauseFactor*time.Since(startedAt), maxPause))
		}
	}
}

func (b *batchWriter) endCommit(senderIndex int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.senders[senderIndex].commitStartedAt = time.Time{}
}

// takeBatch removes the writes for the next commit from the queue. If there are
// none, it returns nil, and the sender must end.
func (b *batchWriter) takeBatch(senderIndex int) []*pendingWrite {
	b.mu.Lock()
	defer b.mu.Unlock()

	// The first write is always taken, even if it exceeds maxBatchBytes.
	n, size := 0, 0
	for n < min(len(b.queue), maxBatch) && (n == 0 || size+b.queue[n].msg.Size() <= maxBatchBytes) {
		size += b.queue[n].msg.Size()
		n++
	}
	if n == 0 {
		b.senders[senderIndex] = sender{}
		return nil
	}

	b.senders[senderIndex].commitStartedAt = time.Now()
	batch := slices.Clone(b.queue[:n])
	b.queue = slices.Delete(b.queue, 0, n)
	return batch
}

// send stores a batch of writes in one commit. If the server refuses the
// commit, it sends the writes one by one, because the reason may concern only
// one of them.
func (b *batchWriter) send(batch []*pendingWrite) {
	if b.useAtomic && len(batch) > 1 {
		err := b.publishBatch(batch)
		if err == nil || errors.Is(err, projector.ErrUnknownOutcome) {
			for _, w := range batch {
				w.err = err
			}
			return
		}
		b.logger.Debug("key-value batch refused, sending its writes one by one",
			"writes", len(batch), "error", err)
	}

	for _, w := range batch {
		w.revision, w.err = b.publishOne(w)
	}
}

// publishBatch stores all writes of a batch, or none of them.
func (b *batchWriter) publishBatch(batch []*pendingWrite) error {
	ctx, done, err := b.requestContext(batch[0])
	if err != nil {
		return err
	}
	defer done()

	messages := make([]*nats.Msg, len(batch))
	for i, w := range batch {
		messages[i] = w.msg
	}
	ack, err := jetstreamext.PublishMsgBatch(ctx, b.js, messages, jetstreamext.BatchFlowControl{})
	if err != nil {
		return classify(withCause(ctx, err))
	}

	// A batch has consecutive sequences, and the ack carries the last one.
	for i, w := range batch {
		w.revision = ack.Sequence - uint64(len(batch)-1-i)
	}
	return nil
}

func (b *batchWriter) publishOne(w *pendingWrite) (uint64, error) {
	ctx, done, err := b.requestContext(w)
	if err != nil {
		return 0, err
	}
	defer done()

	ack, err := b.js.PublishMsg(ctx, w.msg, jetstream.WithRetryAttempts(0))
	if err != nil {
		return 0, classify(withCause(ctx, err))
	}
	return ack.Sequence, nil
}

// requestContext returns a context for a commit. It does not end with the
// context of one caller, because other callers may wait for the same commit.
func (b *batchWriter) requestContext(w *pendingWrite) (ctx context.Context, done func(), err error) {
	return requestContext(context.WithoutCancel(w.ctx), b.js.Conn())
}

// close refuses new writes, and waits for the running ones until ctx ends.
func (b *batchWriter) close(ctx context.Context) error {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()

	idle := make(chan struct{})
	go func() {
		b.running.Wait()
		close(idle)
	}()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the writes to the bucket %s: %w", Name, ctx.Err())
	}
}
