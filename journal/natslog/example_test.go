package natslog_test

import (
	"context"
	"fmt"
	"os"
	"os/signal"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// Print who leads, from the oldest record in the stream on, until Ctrl-C.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	log, err := natslog.Open(ctx, natslog.Options{URL: "nats://127.0.0.1:4222", Existing: true})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	defer func() { _ = log.Close(context.Background()) }()

	err = log.Follow(ctx, log.LastCut()+1, func(records []journal.Record) error {
		for _, r := range records {
			if r.Err != nil {
				continue // not a valid event
			}
			if d, ok := r.Event.Data.(*journal.Confirm); ok {
				fmt.Printf("%s %s/%s: %s at %s\n", r.Time, r.Event.Group, r.Event.Component, d.Candidate, d.Address)
			}
		}
		return nil
	})
	fmt.Fprintln(os.Stderr, err)
}
