package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/internal/node/offline"
	"github.com/leadership-journal/journald/journal"
)

// offlineTimeout takes the place of --timeout, since no network can hang.
const offlineTimeout = 24 * time.Hour

// answer runs a question about the moment at, which may be unset. With --file the requests
// of ask go to that file, whose present is its last record.
func (s *source) answer(ctx context.Context, at *asOfFlag, ask func() error) error {
	if s.file == "" {
		return ask()
	}
	position, err := parsePosition("at", &at.whenFlag, time.Now())
	if err != nil {
		return err
	}
	j, err := offline.Open(ctx, func(fn func([]journal.Record) error) error { return s.readFile(ctx, fn) }, nil)
	if err != nil {
		return err
	}

	last, end := j.End()
	if position.Sequence > last || position.Time.After(end) {
		err = usageError(fmt.Errorf("--at %s is after the newest record of %s: seq:%d, of %s", at.text, s.file, last, end.Format(time.RFC3339)))
	} else {
		s.clientOnce.Do(func() { s.client = &http.Client{Transport: j} })
		s.server, s.tokenFile, s.timeout, at.asOf = "http://localhost", "", offlineTimeout, end
		err = ask()
	}
	closeErr := j.Close()
	return cmp.Or(err, closeErr)
}

func (s *source) readFile(ctx context.Context, fn func([]journal.Record) error) error {
	reader := s.reader()
	progress := s.newProgress("read", reader.Last)
	err := reader.EachFast(ctx, 0, func(records []journal.Record) error {
		progress.advance(records[len(records)-1].Sequence)
		progress.print()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fn(records)
	})
	if err := progress.finish(ctx, err, notResumable); err != nil {
		return err
	}
	progress.clear()
	return nil
}
