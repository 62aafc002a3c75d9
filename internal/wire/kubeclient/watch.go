package kubeclient

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"time"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/gather"
)

const (
	// minWatchTimeout is the minimum duration after which the API server
	// ends a watch (timeoutSeconds). The actual durations are between this
	// and twice as much, so that the watches don't end at the same time.
	minWatchTimeout = 5 * time.Minute

	// watchTimeoutGrace is the additional time after which the client ends
	// the watch itself, because the connection must be dead.
	watchTimeoutGrace = 30 * time.Second
)

// OpenWatch starts a watch of the changes after a revision, with bookmarks, and
// returns the stream of events. The request selects the objects and the format.
// The caller must close the stream.
//
// The server ends the stream after five to ten minutes, so the caller must be
// prepared to open it again.
func (t Timeouts) OpenWatch(ctx context.Context, request *rest.Request, revision uint64) (io.ReadCloser, error) {
	timeout := minWatchTimeout + rand.N(minWatchTimeout)
	ctx, cancel := context.WithTimeout(ctx, timeout+watchTimeoutGrace)

	// t.Response limits only the wait for the response to begin. A deadline
	// on ctx would also end the stream, so use a timer that can be stopped.
	responseTimer := time.AfterFunc(t.Response, cancel)
	body, err := request.
		Param("watch", "true").
		Param("allowWatchBookmarks", "true").
		Param("resourceVersion", strconv.FormatUint(revision, 10)).
		Param("timeoutSeconds", strconv.Itoa(int(timeout.Seconds()))).
		Stream(ctx)
	if err != nil {
		cancel()
		return nil, err
	}
	if !responseTimer.Stop() {
		// The timer fired just as the response arrived, and cancels the
		// stream.
		return nil, errors.Join(context.Canceled, body.Close())
	}
	return &watchBody{ReadCloser: body, cancel: cancel}, nil
}

// watchBody is a response body that releases its context when it is closed.
type watchBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

// Close implements [io.Closer].
func (b *watchBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

// GatherReads makes the clients of a configuration read their connections at
// fixed intervals, to save CPU time. While there is a caller, they read at once.
// The configuration must come from [Timeouts.Configure], and have no transport
// of its own.
func GatherReads(config *rest.Config, callers *gather.Callers) {
	dial := config.Dial
	config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return gather.Conn(conn, callers), nil
	}
}
