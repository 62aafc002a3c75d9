package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/hung"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/sse"
)

// An empty filter matches everything.
const (
	AnyGroup     = ""
	AnyComponent = ""
	AnyKind      = ""
)

// FilterQuery returns the parameters that select records or groups.
func FilterQuery(group, component, kind string) url.Values {
	query := url.Values{}
	for key, value := range map[string]string{"group": group, "component": component, "kind": kind} {
		if value != "" {
			query.Set(key, value)
		}
	}
	return query
}

// WatchRecords streams the journal records that match query to onRecord, until
// ctx ends or an error occurs. It starts after the sequence last or, if last is
// 0, with the next new record. onConnect, if not nil, is called each time the
// stream has been opened.
//
// A broken stream is reopened after the last record that was delivered.
func (r *Remote) WatchRecords(
	ctx context.Context,
	query url.Values,
	last uint64,
	onConnect func() error,
	onRecord func(*api.Record) error,
) error {
	everConnected := false
	connected := func() error {
		everConnected = true
		if onConnect == nil {
			return nil
		}
		return onConnect()
	}
	for {
		var err error
		if r.MayChangeServer {
			err = r.UnlessHung(ctx, func(ctx context.Context) error {
				return r.watchOnce(ctx, query, &last, connected, onRecord)
			})
		} else {
			err = r.watchOnce(ctx, query, &last, connected, onRecord)
		}
		if errors.Is(err, hung.ErrHung) {
			fmt.Fprintf(r.Err, "The server has stopped answering, going on with %s.\n", redact.Servers(r.Server))
			continue
		}
		// A server that is unreachable from the start is an error. One that
		// goes away later may just be restarting, so keep trying.
		if everConnected && ExitCode(ctx, err) == ExitUnreachable && !errors.Is(err, errStreamEnded) {
			err = errStreamBroken
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && !errors.Is(err, errStreamBroken) {
			return err
		}

		fmt.Fprintln(r.Err, "Connection lost, reconnecting.")
		if r.MayChangeServer {
			r.ChooseServerAgain()
		}
		select {
		case <-time.After(reconnectDelay):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

const reconnectDelay = time.Second

// errStreamBroken means that an open stream has ended and should be reopened.
var errStreamBroken = errors.New("the stream was interrupted")

// errStreamEnded means that the server has given a reason not to reopen a stream.
var errStreamEnded = errors.New("the server ended the stream")

// watchOnce reads server-sent events from one connection, and advances *last
// with each record. It always returns an error.
func (r *Remote) watchOnce(
	ctx context.Context,
	query url.Values,
	last *uint64,
	onConnect func() error,
	onRecord func(*api.Record) error,
) error {
	if *last > 0 {
		query.Set("from", "seq:"+strconv.FormatUint(*last+1, 10))
	}

	response, err := r.GetStream(ctx, "/v1/watch?"+query.Encode())
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if err := onConnect(); err != nil {
		return err
	}

	events := sse.NewReader(response.Body, func() {})
	for {
		event, err := events.Next()
		if err != nil {
			return errStreamBroken
		}
		if event.Name == "problem" {
			p := &Problem{}
			if err := json.Unmarshal([]byte(event.Data), &p.Problem); err == nil && isUnavailable(p) {
				return errStreamBroken
			}
		}

		var record api.Record
		if err := json.Unmarshal([]byte(event.Data), &record); err != nil || record.Sequence == 0 {
			return UnreachableError(fmt.Errorf("%w: %s", errStreamEnded, event.Data))
		}

		*last = record.Sequence
		if err := onRecord(&record); err != nil {
			return err
		}
	}
}
