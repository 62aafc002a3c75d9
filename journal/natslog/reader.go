package natslog

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"

	"github.com/leadership-journal/journald/journal"
)

// A batch ends at one of these limits.
const (
	maxReadBatch      = 512 // records
	maxReadBatchBytes = 512 << 10
)

// controlMessageStatus is the Status header of heartbeats and flow control
// requests.
const controlMessageStatus = "100"

// reader turns the messages of a JetStream push consumer into batches of
// records. It is the middle stage of a pipeline of three goroutines, so that
// receiving, decoding and processing overlap:
//
//	NATS connection -> reader.handle -> batches -> caller
//
// A batch is passed on when it is full or no further message is expected.
// Batches are thus large while catching up, and a single new record is not
// delayed.
//
// Each message has two numbers: its sequence in the stream, and a consumer
// sequence that counts the messages sent to this reader.
type reader struct {
	ctx                  context.Context         // when it has ended, messages are dropped
	fail                 context.CancelCauseFunc // cancels ctx with an error
	batches              chan []journal.Record
	lastImportedSequence uint64        // sequence of the last imported record; see Log.Imported
	messagesReceived     atomic.Uint64 // count of all messages, including heartbeats

	conn *nats.Conn
	sub  *nats.Subscription

	// hasSubjectFilter is set if the consumer sends only some subjects. Then
	// the sequences have gaps, and only the numbers that the consumer gives its
	// messages show that one was lost.
	hasSubjectFilter bool

	// idsOnly is set if the consumer sends only headers. Then Record.Raw is
	// the message id.
	idsOnly bool

	// onRecentID, if set, gets the message id of each record after recentSince.
	onRecentID  func(id string, sequence uint64)
	recentSince time.Time

	// isSparing is set if the reader takes only one window; see [SparingLog].
	isSparing bool

	// The fields below are used only on the goroutine of the subscription.
	batch        []journal.Record
	batchBytes   int
	isWindowUsed bool
	decoder      journal.Decoder
	messageCount uint64 // number of messages that the consumer has sent, if it filters
}

// subscribe starts to read messages on a new inbox. The returned function stop
// waits until the last message has been handled. Cancel the reader's context
// before the call.
func (r *reader) subscribe(conn *nats.Conn) (inbox string, stop func(), err error) {
	r.conn = conn
	inbox = conn.NewInbox()
	ready := make(chan struct{}) // r.sub is set
	closed := make(chan struct{})
	r.sub, err = conn.Subscribe(inbox, func(m *nats.Msg) {
		<-ready
		r.handle(m)
	})
	if err != nil {
		return "", nil, fmt.Errorf("subscribe: %w", err)
	}

	r.sub.SetClosedHandler(func(string) { close(closed) })
	close(ready)
	return inbox, func() {
		if r.sub.Unsubscribe() == nil {
			<-closed
		}
	}, nil
}

// handle decodes a message. It sends the batch on if that is full, or if no
// other message has arrived.
func (r *reader) handle(m *nats.Msg) {
	if n := r.messagesReceived.Add(1); r.isSparing && n%sparingStride == 0 {
		runtime.Gosched()
	}
	waiting := r.waitingMessages()
	defer r.endIfWindowUsed(waiting)

	if len(m.Data) == 0 && m.Header.Get("Status") == controlMessageStatus {
		r.answerFlowControl(m)
		r.checkHeartbeat(m.Header.Get("Nats-Last-Consumer"))
	} else {
		r.addRecord(m, waiting)
		r.batchBytes += len(m.Data)
	}

	canGrow := len(r.batch) < maxReadBatch && r.batchBytes < maxReadBatchBytes && (waiting > 0 || r.expectsRestOfCommit(m))
	if len(r.batch) == 0 || canGrow {
		return
	}
	select {
	case r.batches <- r.batch:
	case <-r.ctx.Done():
	}
	r.batch, r.batchBytes = nil, 0
}

// expectsRestOfCommit reports whether further messages of the same atomic batch are on
// their way. Whoever reacted to its first records would need another commit for the others.
func (r *reader) expectsRestOfCommit(m *nats.Msg) bool {
	return !r.hasSubjectFilter && !r.isSparing &&
		m.Header.Get(jetstreamext.BatchIDHeader) != "" && m.Header.Get(jetstreamext.BatchCommitHeader) == ""
}

// addRecord decodes a message into the current batch. waiting is the number of
// messages behind it, and determines the capacity of a new batch.
func (r *reader) addRecord(m *nats.Msg, waiting int) {
	sequence, consumerSeq, at, ok := parseReplySubject(m.Reply)
	if !ok || !r.checkMessageNumber(consumerSeq) {
		return
	}

	if r.batch == nil {
		r.batch = make([]journal.Record, 0, min(waiting+1, maxReadBatch))
	}
	r.batch = append(r.batch, journal.Record{
		Sequence: sequence,
		Time:     recordTime(r.lastImportedSequence, sequence, at, m),
		Raw:      m.Data,
	})

	record := &r.batch[len(r.batch)-1]
	if r.onRecentID != nil && record.Time.After(r.recentSince) {
		r.onRecentID(m.Header.Get(jetstream.MsgIDHeader), sequence)
	}
	if r.idsOnly {
		record.Raw = []byte(m.Header.Get(jetstream.MsgIDHeader))
	} else {
		r.decoder.Read(record, []byte(m.Subject)) // same result as Record, but faster
	}
}

// checkMessageNumber reports whether a message is the next one that the
// consumer has sent, and fails the reader if not. Without a filter there is
// nothing to check, because the caller sees a loss in the stream sequences.
func (r *reader) checkMessageNumber(consumerSeq uint64) bool {
	if !r.hasSubjectFilter {
		return true
	}
	if consumerSeq != r.messageCount+1 {
		r.fail(fmt.Errorf("message %d of the consumer came after %d", consumerSeq, r.messageCount))
		return false
	}
	r.messageCount = consumerSeq
	return true
}

// checkHeartbeat ends the reader if the last message before a heartbeat was
// lost. The parameter last is the number of that message, or empty.
func (r *reader) checkHeartbeat(last string) {
	if consumerSeq, _, ok := parseNumber(last); ok && r.hasSubjectFilter && consumerSeq > r.messageCount {
		r.fail(fmt.Errorf("message %d of the consumer did not come, %d did",
			consumerSeq, r.messageCount))
	}
}

// waitingMessages returns the number of messages that have arrived and are not
// decoded yet.
func (r *reader) waitingMessages() int {
	n, _, err := r.sub.Pending()
	if err != nil {
		return 0 // the subscription is closed
	}
	return n - 1 // Pending includes the message that is being handled
}

// answerFlowControl tells the server that the messages so far have arrived. The
// server then sends more.
func (r *reader) answerFlowControl(m *nats.Msg) {
	reply := m.Reply
	if reply == "" {
		// A server that is still waiting for an answer repeats the reply
		// subject in its heartbeats.
		reply = m.Header.Get("Nats-Consumer-Stalled")
	}
	if reply == "" {
		return
	}
	if r.isSparing {
		r.isWindowUsed = true
		return
	}
	if err := r.conn.Publish(reply, nil); err != nil {
		r.fail(fmt.Errorf("answer the server's flow control: %w", err))
	}
}

// parseReplySubject reads a message's stream sequence, its number at the
// consumer, and its time from the reply subject:
//
//	$JS.ACK.<stream>.<consumer>.<delivered>.<sequence>.<consumer's number>.<ns>.<pending>
//
// Newer servers have domain and account before the stream, and a token at the
// end (NATS ADR-15).
func parseReplySubject(reply string) (sequence, consumerSeq uint64, at time.Time, ok bool) {
	rest, ok := strings.CutPrefix(reply, "$JS.ACK.")
	if !ok {
		return 0, 0, time.Time{}, false
	}

	const oldFormatDots = 6
	skip := 3 // stream, consumer, delivered
	if strings.Count(rest, ".") > oldFormatDots {
		skip += 2 // domain, account
	}
	for range skip {
		if _, rest, ok = strings.Cut(rest, "."); !ok {
			return 0, 0, time.Time{}, false
		}
	}

	sequence, rest, ok = parseNumber(rest)
	if !ok || sequence == 0 {
		return 0, 0, time.Time{}, false
	}
	if consumerSeq, rest, ok = parseNumber(rest); !ok {
		return 0, 0, time.Time{}, false
	}
	ns, _, ok := parseNumber(rest)
	if !ok || ns > math.MaxInt64 {
		return 0, 0, time.Time{}, false
	}
	return sequence, consumerSeq, time.Unix(0, int64(ns)).UTC(), true //nolint:gosec // bounded above
}

// parseNumber parses the decimal number before the first dot, and returns the
// text after the dot.
func parseNumber(text string) (n uint64, rest string, ok bool) {
	const maxDigits = 20 // of a uint64
	for i := range len(text) {
		c := text[i]
		switch {
		case c == '.':
			return n, text[i+1:], i > 0
		case c < '0' || c > '9' || i >= maxDigits:
			return 0, "", false
		}
		n = n*10 + uint64(c-'0')
	}
	return n, "", text != ""
}
