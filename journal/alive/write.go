package alive

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"

	"encoding/json/v2"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

var (
	errDisconnected  = errors.New("there is no connection to NATS, nothing was sent")
	errWriteUnderway = errors.New("another write of the key is under way, nothing was written; try again")
	errWrongRevision = errors.New("the key has another revision, nothing was written")
	errKeyBusy       = fmt.Errorf("another write is under way, or %w", errWrongRevision)
	errStoredBefore  = errors.New("an earlier attempt was written, and this one was not")
	errIDUnderway    = errors.New("an earlier attempt is under way, nothing was written")
)

// Renew writes a heartbeat, on condition that its key has the given revision.
// It returns the new revision. Revision 0 means that the key must not exist.
//
// The error is a [*Conflict] if the key has another revision. If the error
// wraps [ErrUnknownOutcome], the heartbeat may have been written. After any
// other error it was not. If the bucket was lost, Renew creates it again.
func (b *Bucket) Renew(ctx context.Context, key Key, beat Heartbeat, revision uint64) (uint64, error) {
	beat.Replaces = revision
	timeout := relayTimeout
	if b.opts.Existing {
		timeout = requestTimeout
	}
	newRevision, err := b.write(ctx, key, beat, revision, timeout)
	if err != nil {
		return 0, fmt.Errorf("renew the heartbeat key of %s in %s: %w", key.Candidate, key.Group, err)
	}
	return newRevision, nil
}

// Expire ends a candidate's lease by replacing its heartbeat with a tombstone.
// The write is conditional on the revision of the last heartbeat that the
// caller has seen, so a candidate that has renewed since keeps its lease.
// Revision 0 means that the key must not exist.
//
// Expire returns true if the key now holds this tombstone, even if it was
// written by an earlier call that got no answer. It returns false if the key
// has changed otherwise. After an error, the outcome may be unknown.
func (b *Bucket) Expire(
	ctx context.Context, key Key, tombstone Heartbeat, revision uint64,
) (bool, error) {
	_, err := b.write(ctx, key, tombstone, revision, requestTimeout)
	if conflict, ok := errors.AsType[*Conflict](err); ok {
		if conflict.Found == nil {
			// The caller has seen a key that is gone, so its watch is outdated.
			b.restartWatch()
			return false, nil
		}
		return conflict.Found.Heartbeat == tombstone, nil
	}
	if err != nil {
		return false, fmt.Errorf("put a tombstone into the heartbeat key of %s in %s: %w",
			key.Candidate, key.Group, err)
	}
	return true, nil
}

// Get returns the newest entry of a key, or nil if the key does not exist. It
// asks the bucket's leader.
func (b *Bucket) Get(ctx context.Context, key Key) (*Entry, error) {
	ctx, cancel := b.attempts.Begin(ctx, requestTimeout)
	defer cancel()

	var entry *Entry
	var isDeleted bool
	err := b.withStream(ctx, func() (err error) {
		entry, isDeleted, err = b.read(ctx, key)
		return err
	})
	if err != nil {
		return nil, err
	}
	if isDeleted {
		return nil, nil
	}
	return entry, nil
}

// read returns the entry of a key. The result isDeleted is true if the entry
// only marks the key as deleted.
func (b *Bucket) read(ctx context.Context, key Key) (entry *Entry, isDeleted bool, err error) {
	if !b.js.Conn().IsConnected() {
		return nil, false, errDisconnected
	}

	stream, err := b.js.Stream(ctx, streamName)
	var m *jetstream.RawStreamMsg
	if err == nil {
		m, err = stream.GetLastMsgForSubject(ctx, subjectPrefix+journal.Key(key.Group, key.Candidate))
	}
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("read the heartbeat key of %s in %s: %w",
			key.Candidate, key.Group, err)
	}

	entry = &Entry{Heartbeat: decode(m.Data), Revision: m.Sequence}
	return entry, isDeletion(m.Header), nil
}

// decode decodes a heartbeat. The result for invalid data is a heartbeat
// without an incarnation.
func decode(text []byte) (beat Heartbeat) {
	if json.Unmarshal(text, &beat) != nil {
		return Heartbeat{}
	}
	return beat
}

// isDeletion reports whether a message marks a key as deleted. Clients and the
// server mark it in different ways.
func isDeletion(h nats.Header) bool {
	operation := h.Get("KV-Operation")
	deletedByClient := operation != "" && !strings.EqualFold(operation, "PUT")
	return deletedByClient || h.Get("Nats-Marker-Reason") != ""
}

// streamRetryInterval is the time between two requests if the bucket exists but
// nobody answers for it. This happens in a cluster that has just created the
// bucket.
const streamRetryInterval = 10 * time.Millisecond

// lookupTimeout is how long a client waits to learn why nobody answers for the bucket.
// A cluster drops that question during an election, and the client's next attempt may succeed.
const lookupTimeout = 250 * time.Millisecond

// withStream sends a request again and again, until the bucket answers or ctx
// ends. If the bucket doesn't exist, it creates it.
func (b *Bucket) withStream(ctx context.Context, request func() error) error {
	err := request()
	timeout := requestTimeout
	if b.opts.Existing {
		timeout = lookupTimeout
	}
	var wait time.Duration // the first retry is immediate
	for isStreamMissing(err) {
		if !sleep.For(ctx, wait) {
			return fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
		if _, err := b.ensureStreamWithin(ctx, timeout); err != nil {
			return err
		}
		err = request()
		wait = streamRetryInterval
	}
	return err
}

// write writes a value, on condition that its key has the expected revision.
func (b *Bucket) write(ctx context.Context, key Key, beat Heartbeat, revision uint64, timeout time.Duration) (uint64, error) {
	value, err := json.Marshal(&beat)
	if err != nil {
		return 0, fmt.Errorf("encode the heartbeat: %w", err)
	}

	ctx, cancel := b.attempts.Begin(ctx, timeout)
	defer cancel()
	var newRevision uint64
	err = b.withStream(ctx, func() (err error) {
		newRevision, err = b.writeWhenFree(ctx, key, value, revision, b.renewalID(key, beat))
		return err
	})
	switch {
	case errors.Is(err, errStoredBefore):
		// This is no success: the lease counts from the earlier attempt, and may
		// have ended. Only a write over that attempt's revision shows it.
		return 0, &Conflict{Key: key, Found: &Entry{Heartbeat: beat, Revision: newRevision}}
	case errors.Is(err, errWrongRevision):
		return b.resolveConflict(ctx, key, value, revision)
	}
	return newRevision, err
}

// busyKeyTimeout is the time during which a write is repeated if its key is busy.
const busyKeyTimeout = 250 * time.Millisecond

// writeWhenFree waits briefly for the previous write of the key. A cluster
// acknowledges a write a moment before it accepts the next one.
func (b *Bucket) writeWhenFree(
	ctx context.Context, key Key, value []byte, revision uint64, id string,
) (newRevision uint64, err error) {
	began := time.Now()
	for wait := range retry.Backoff(ctx, streamRetryInterval, busyKeyTimeout) {
		newRevision, err = b.writeOnce(ctx, key, value, revision, id)
		if errors.Is(err, errIDUnderway) {
			// The server may keep the id of a write that an election has dropped.
			newRevision, err = b.writeOnce(ctx, key, value, revision, "")
		}
		if !errors.Is(err, errKeyBusy) || time.Since(began)+wait > busyKeyTimeout {
			break
		}
	}
	return newRevision, err
}

// renewalID returns the message id that the attempts of one renewal share, or
// "" if the write needs none.
//
// The answer to a renewal may be lost with a server. The next attempt then has
// to learn the key's revision, and a cluster refuses reads while it elects the
// leader of its metadata. But the bucket's leader answers a repeated id with the
// revision that it has got. A write that creates its key has no id, since the
// key may be created more than once.
func (b *Bucket) renewalID(key Key, beat Heartbeat) string {
	if beat.Replaces == 0 || b.js.Conn().ConnectedClusterName() == "" {
		return ""
	}
	writer := fnv.New64a()
	fmt.Fprintf(writer, "%q%q%q%d", key.Group, key.Candidate, beat.Incarnation, int64(beat.Lease))
	if beat.Link != 0 { // another cursor or serial is another renewal, whose sender must see what was really written
		fmt.Fprintf(writer, " %d %d", beat.Link, beat.Run)
	}
	return strconv.FormatUint(beat.Replaces, 36) + "." + strconv.FormatUint(writer.Sum64(), 36)
}

// writeOnce sends a single write request. The id is optional. With the error
// errStoredBefore, the revision is that of the earlier attempt.
func (b *Bucket) writeOnce(
	ctx context.Context, key Key, value []byte, revision uint64, id string,
) (uint64, error) {
	if !b.js.Conn().IsConnected() {
		return 0, errDisconnected
	}

	header := nats.Header{jetstream.ExpectedLastSubjSeqHeader: {strconv.FormatUint(revision, 10)}}
	if id != "" {
		header.Set(jetstream.MsgIDHeader, id)
	}
	subject := natsconn.InDomain(b.js, subjectPrefix+journal.Key(key.Group, key.Candidate))
	m, err := b.request(ctx, &nats.Msg{Subject: subject, Data: value, Header: header})
	if err != nil {
		return 0, wrapUnknownOutcome(err)
	}

	newRevision, err := parseAck(m.Data)
	if err != nil && !errors.Is(err, errStoredBefore) {
		return 0, wrapUnknownOutcome(err)
	}
	return newRevision, err
}

// parseAck returns the revision in the server's answer to a write.
func parseAck(answer []byte) (uint64, error) {
	var ack struct {
		Stream    string              `json:"stream"`
		Sequence  uint64              `json:"seq"`
		Duplicate bool                `json:"duplicate"`
		Error     *jetstream.APIError `json:"error"`
	}
	if err := json.Unmarshal(answer, &ack); err != nil {
		return 0, fmt.Errorf("read the server's answer: %w", err)
	}

	if ack.Error != nil {
		return 0, ack.Error
	}
	if ack.Stream == "" {
		return 0, errors.New("the answer does not come from a stream")
	}
	if ack.Duplicate {
		return ack.Sequence, errStoredBefore
	}
	return ack.Sequence, nil
}

// resolveConflict finds out why the server has refused the revision of a write.
// It reads the key, and usually returns a [Conflict] with the current entry.
func (b *Bucket) resolveConflict(
	ctx context.Context, key Key, value []byte, revision uint64,
) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout) // a cluster drops reads during an election
	defer cancel()
	found, isDeleted, err := b.read(ctx, key)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w; its current revision is not known: %w", errWrongRevision, err)
	case isDeleted && revision == 0:
		// The caller rightly expects no key, but the deletion has left a marker
		// with a revision of its own. Write over the marker.
		newRevision, err := b.writeWhenFree(ctx, key, value, found.Revision, "")
		if !errors.Is(err, errWrongRevision) {
			return newRevision, err
		}
		return 0, errWriteUnderway
	case isDeleted:
		found = nil
	}

	var currentRevision uint64 // 0 for a missing key
	if found != nil {
		currentRevision = found.Revision
	}
	if currentRevision == revision {
		// The revision is the expected one after all. The server also refuses a
		// write while another write of the key is in progress.
		return 0, errWriteUnderway
	}
	return 0, &Conflict{Key: key, Found: found}
}

// Error codes of JetStream, from the server's file errors.json.
const (
	codeWrongLastSequence = 10071
	codeStoreFailed       = 10077
	codeIDInFlight        = 10158

	// codeWrongLastSequenceConstant has the same meaning as
	// codeWrongLastSequence. The server returns it while another write of
	// the key is in progress.
	codeWrongLastSequenceConstant = 10164
)

// wrapUnknownOutcome wraps the error of a write in [ErrUnknownOutcome], unless
// it proves that nothing was written. The proof is that the server has refused
// the write, for a reason other than a storage failure, or that the message
// could not be sent.
func wrapUnknownOutcome(err error) error {
	var refusal *jetstream.APIError
	switch {
	case errors.As(err, &refusal):
		switch refusal.ErrorCode {
		case codeWrongLastSequence:
			return errWrongRevision
		case codeWrongLastSequenceConstant:
			return errKeyBusy
		case codeIDInFlight:
			return errIDUnderway
		case codeStoreFailed:
			return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
		}
		return err
	case isStreamMissing(err), errors.Is(err, nats.ErrMaxPayload):
		return err
	}
	return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
}

// isStreamMissing reports whether an error means that no server answers for the
// bucket: it does not exist, or has no leader.
func isStreamMissing(err error) bool {
	return errors.Is(err, nats.ErrNoResponders) ||
		errors.Is(err, jetstream.ErrNoStreamResponse) ||
		errors.Is(err, jetstream.ErrStreamNotFound)
}
