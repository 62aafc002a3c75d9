package alive

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/journal"
)

// statusControl is the Status header of idle messages and flow control
// requests.
const statusControl = "100"

// reader is the receiving end of one watch on the heartbeat bucket. The NATS
// client calls handle for each message of a push consumer, and reader buffers
// the decoded changes until the watch collects them with take.
//
// Messages are not acknowledged, so a lost one is never sent again, and a live
// candidate could appear silent. reader therefore checks that the consumer's
// sequence numbers have no gaps, and ends the watch if they do.
type reader struct {
	conn *nats.Conn
	fail context.CancelCauseFunc // ends the watch

	// changesAvailable signals that changes were added to pending.
	changesAvailable chan struct{}

	mu               sync.Mutex // guards the fields below
	pending          []Change   // received but not taken yet, oldest first
	messages         uint64     // count of all messages, including control messages
	consumerSequence uint64     // consumer sequence of the newest change
	revision         uint64     // revision of the newest change
}

func newReader(fail context.CancelCauseFunc) *reader {
	return &reader{fail: fail, changesAvailable: make(chan struct{}, 1)}
}

// subscribe starts to read the messages that are sent to the subject inbox. The
// returned function unsubscribe waits until the last message has been handled.
func (r *reader) subscribe(conn *nats.Conn) (inbox string, unsubscribe func(), err error) {
	r.conn = conn
	inbox = conn.NewInbox()
	sub, err := conn.Subscribe(inbox, r.handle)
	if err != nil {
		return "", nil, fmt.Errorf("subscribe: %w", err)
	}

	closed := make(chan struct{})
	sub.SetClosedHandler(func(string) { close(closed) })
	return inbox, func() {
		if sub.Unsubscribe() == nil {
			<-closed
		}
	}, nil
}

// handle processes one message, on the goroutine of the subscription.
func (r *reader) handle(m *nats.Msg) {
	received := time.Now()
	if len(m.Data) == 0 && m.Header.Get("Status") == statusControl {
		r.handleControl(m)
		return
	}

	meta, err := m.Metadata()
	if err != nil {
		r.fail(fmt.Errorf("a message does not come from the bucket: %w", err))
		return
	}

	group, candidate, validKey := journal.ParseKey(strings.TrimPrefix(m.Subject, subjectPrefix))
	isHeartbeat := validKey && !isDeletion(m.Header)
	change := Change{
		Key:      Key{Group: group, Candidate: candidate},
		Entry:    Entry{Heartbeat: decode(m.Data), Revision: meta.Sequence.Stream},
		Received: received,
		Stored:   meta.Timestamp,
	}
	if err := r.add(change, isHeartbeat, meta.Sequence.Consumer); err != nil {
		r.fail(err)
	}
}

// add buffers a change. It returns an error if an earlier change was missed, or
// if the revisions have started over. Deletions and malformed keys use up
// sequence numbers too, so they are passed in with isHeartbeat false, and are
// counted without being buffered.
func (r *reader) add(c Change, isHeartbeat bool, consumerSequence uint64) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if consumerSequence != r.consumerSequence+1 {
		return fmt.Errorf("change %d came after %d", consumerSequence, r.consumerSequence)
	}
	if c.Revision <= r.revision {
		return fmt.Errorf("revision %d came after %d: the bucket was lost", c.Revision, r.revision)
	}

	r.messages++
	r.consumerSequence = consumerSequence
	r.revision = c.Revision
	if !isHeartbeat {
		return nil
	}

	r.pending = append(r.pending, c)
	select {
	case r.changesAvailable <- struct{}{}:
	default:
	}
	return nil
}

// take returns the pending changes, and removes them from the reader.
func (r *reader) take() []Change {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.pending
	r.pending = nil
	return taken
}

// progress returns the number of received messages, and the newest revision
// among them.
func (r *reader) progress() (messages, revision uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.messages, r.revision
}

// handleControl handles a message without a change: an idle message or a flow
// control request. The server sends more changes only after the reply to such a
// request.
func (r *reader) handleControl(m *nats.Msg) {
	r.mu.Lock()
	r.messages++
	r.mu.Unlock()

	reply := m.Reply
	if reply == "" {
		// An idle message has this header if the server waits for a
		// reply.
		reply = m.Header.Get("Nats-Consumer-Stalled")
	}
	if reply == "" {
		return
	}
	if err := r.conn.Publish(reply, nil); err != nil {
		r.fail(fmt.Errorf("answer the server's flow control: %w", err))
	}
}
