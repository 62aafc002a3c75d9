package natslog

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// Identity returns a text that is the same for all instances of a journal, and
// differs for another journal and after a restore.
func (l *Log) Identity() string { return string(l.identity) }

// createWithIdentity creates the stream. If several instances do so at once, all
// get the stream and the identity of the first.
func (l *Log) createWithIdentity(ctx context.Context, config jetstream.StreamConfig) (jetstream.Stream, error) {
	id := cmp.Or(identity.Parse(l.opts.Identity), identity.New())
	s, err := l.js.CreateStream(ctx, identity.With(config, identity.Metadata, string(id)))
	if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return nil, errCreatedMeanwhile
	}
	if natsconn.IsFull(err) { // a slow earlier attempt may have taken the room
		if s, lookupErr := l.js.Stream(ctx, Name); lookupErr == nil {
			return s, nil
		}
	}
	if l.opts.Server == nil {
		err = natsconn.ExplainShortage(err, config.Storage)
	}
	return s, err
}

// errCreatedMeanwhile is temporary, so the next attempt opens that stream.
var errCreatedMeanwhile = fmt.Errorf("another instance has created the stream: %w", nats.ErrNoResponders)

// loadIdentity stores an identity in a stream that has none, so that it survives a
// rebuild. Without the right to change the stream there is no rebuild either.
func (l *Log) loadIdentity(ctx context.Context) {
	info := l.stream.CachedInfo()
	if l.identity = identity.Of(info); l.opts.Existing || info.Config.Metadata[identity.Metadata] == l.Identity() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	if err := identity.Store(ctx, l.js, identity.Metadata, l.Identity()); err != nil {
		l.logger.WarnContext(ctx, "the journal's id is not stored yet; the next start tries again", "error", err)
	}
}
