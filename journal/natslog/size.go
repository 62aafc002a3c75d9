package natslog

import (
	"cmp"
	"context"

	"github.com/leadership-journal/journald/internal/nats/storesize"
)

// wantedSize returns the limit for a journal that has one now, or 0 if it is new. In an
// embedded cluster it fits the smallest member, so the last restart of a rollout raises it.
func (l *Log) wantedSize(ctx context.Context, have int64) int64 {
	if l.opts.Server == nil {
		return l.opts.MaxBytes
	}
	own := l.ownSize()
	member, isMember := l.opts.Server.(interface {
		SmallestStore(context.Context) (int64, bool)
	})
	if !isMember || own <= have {
		return own
	}
	switch store, isOfAll := member.SmallestStore(ctx); {
	case l.opts.MaxBytes != 0:
		return min(own, storesize.MaxJournal(store))
	case isOfAll || have == 0:
		return storesize.DefaultJournal(store)
	}
	return have
}

// ownSize returns the limit by the settings of this instance alone.
func (l *Log) ownSize() int64 {
	if l.opts.Server == nil {
		return l.opts.MaxBytes
	}
	return cmp.Or(l.opts.MaxBytes, storesize.DefaultJournal(l.opts.Server.MaxStore()))
}

func (l *Log) hasLowerStore() bool {
	server, canTell := l.opts.Server.(interface{ HasLowerStore() bool })
	return canTell && server.HasLowerStore()
}

// resize makes the stream's limit follow the settings. Only a setting lowers it, and never a smaller disk.
func (l *Log) resize(ctx context.Context) error {
	have := l.stream.CachedInfo().Config.MaxBytes
	isSet := l.opts.MaxBytes != 0 || l.hasLowerStore()
	if isSet && l.ownSize() < have {
		return l.shrink(ctx, l.ownSize())
	}
	want := l.wantedSize(ctx, have)
	if want <= have {
		return nil
	}
	if err := l.setSize(ctx, want); isTemporary(err) {
		return err
	}
	return nil // the servers may have refused, and then the journal works as before
}

// shrink lowers the limit if the records stay well below it, since NATS would remove the oldest of those that exceed it.
func (l *Log) shrink(ctx context.Context, want int64) error {
	info := l.stream.CachedInfo()
	if info.Cluster != nil && info.Cluster.Leader == "" {
		return errLeaderless // the replica that has answered may lack records
	}
	have, used := info.Config.MaxBytes, int64(info.State.Bytes) //nolint:gosec // a size
	if storesize.CanShrink(used, want) {
		if err := l.setSize(ctx, want); l.hasLowerStore() && isTemporary(err) {
			return err
		}
		return nil // a NATS user that may not change the stream gets no answer, and must still start
	}
	if l.hasLowerStore() {
		if err := storesize.CheckLimit(l.opts.Server.MaxStore(), l.opts.MaxBytes, used, have); err != nil {
			return err
		}
	}
	l.logger.WarnContext(ctx, "the journal keeps its size limit, since it would fill 80 % of the configured one",
		"bytes", used, "maxBytes", have, "configured", want)
	return nil
}

// setSize changes the stream's limit, and logs the outcome.
func (l *Log) setSize(ctx context.Context, want int64) error {
	config := l.stream.CachedInfo().Config
	have := config.MaxBytes
	config.MaxBytes = want
	resized, err := l.js.UpdateStream(ctx, config)
	if err != nil {
		l.logger.WarnContext(ctx, "the journal's size limit was not changed", "maxBytes", have, "configured", want, "error", err)
		return err
	}
	l.stream = resized
	l.logger.InfoContext(ctx, "the journal has a new size limit", "from", have, "to", want)
	return nil
}
