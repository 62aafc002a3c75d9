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
	own := cmp.Or(l.opts.MaxBytes, storesize.DefaultJournal(l.opts.Server.MaxStore()))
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

// enlarge raises the stream's limit. If the servers refuse that, the journal works as before.
func (l *Log) enlarge(ctx context.Context) error {
	config := l.stream.CachedInfo().Config
	have := config.MaxBytes
	if config.MaxBytes = l.wantedSize(ctx, have); config.MaxBytes <= have {
		if config.MaxBytes < have {
			l.logger.InfoContext(ctx, "the journal stays as large as it is", "maxBytes", have, "configured", config.MaxBytes)
		}
		return nil
	}
	switch enlarged, err := l.js.UpdateStream(ctx, config); {
	case err == nil:
		l.stream = enlarged
		l.logger.InfoContext(ctx, "journal enlarged", "from", have, "to", config.MaxBytes)
	case isTemporary(err):
		return err
	default:
		l.logger.WarnContext(ctx, "the journal can't be enlarged", "maxBytes", have, "configured", config.MaxBytes, "error", err)
	}
	return nil
}
