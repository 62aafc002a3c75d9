package client_test

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"time"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
)

// This program records in the journal that its own elector has made web-1 the
// leader.
func ExampleOpen() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil))

	c, err := client.Open(ctx, client.Options{
		Server: "http://127.0.0.1:8086",
		Group:  "demo",
		Logger: logger,
	})
	if err != nil {
		logger.Error("can't open a client", "error", err)
		return
	}
	defer func() { _ = c.Close() }()

	acks, err := c.Append(ctx, journal.Event{
		ID:        rand.Text(), // the same one if the call is repeated
		Source:    "candidate/web-1",
		Group:     "demo",
		Component: "web",
		Time:      time.Now().UTC(),
		Data: &journal.Grant{
			Candidate: "web-1",
			Session:   "session-1",
			Lock:      &journal.Lock{Kind: "lease", Revision: 4711}, // the Lease's resource version orders the terms
		},
	})
	if err != nil {
		logger.Error("can't append the grant", "error", err)
		return
	}
	logger.Info("the grant is stored", "sequence", acks[0].Sequence, "verdict", acks[0].Verdict)
}
