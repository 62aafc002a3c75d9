package natslog

import (
	"context"
	"fmt"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// WatchRebuild calls report now and then with the instance that is in a [Log.Rebuild], or with "".
// It takes the last step for one that has died just before it. It returns when the stream
// may be cut and is open, or ctx has ended.
func (l *Log) WatchRebuild(ctx context.Context, report func(instance string)) {
	for isOver := false; !isOver && sleep.For(ctx, attemptTimeout); {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		hadRetention := l.HasRetention()
		note, err := readNote(ctx, l.js)
		if note != nil {
			report(note.Instance)
		} else if err == nil {
			report("")
			err = openNewStream(ctx, l.js)
			isOver = hadRetention && err == nil
		}
		if err != nil {
			l.logger.DebugContext(ctx, "the state of the rebuild is not known, retrying", "error", err)
		}
		cancel()
	}
}

// AdoptRebuild undoes or completes the [Log.Rebuild] of a lost instance, and reports whether there
// was one. The caller vouches that its process has ended, and is not merely frozen or cut off.
func (l *Log) AdoptRebuild(ctx context.Context, lost string) (bool, error) {
	l.rebuilding.Lock()
	defer l.rebuilding.Unlock()
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	note, err := readNote(ctx, l.js)
	if note == nil || note.Instance != lost {
		return false, err
	}
	note.Instance = l.opts.Instance
	if _, err := l.js.UpdateStream(ctx, note.streamConfig()); err != nil {
		return true, fmt.Errorf("change the stream %s: %w", noteStream, err)
	}
	// If two instances do this at once, both have written by then, and the note names one.
	sleep.For(l.lifetime, 2*attemptTimeout)
	l.settle(l.lifetime)
	return true, l.lifetime.Err()
}
