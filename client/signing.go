package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/internal/keyfile"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// WithSigningKey returns a client that adds its author's signature to each
// event. The file is one that `journald auth keygen` has written.
func WithSigningKey(c Client, file string) (Client, error) {
	key, err := keyfile.ReadKey(file)
	if err != nil {
		return nil, fmt.Errorf("read the signing key: %w", err)
	}
	return &signingClient{c, key}, nil
}

type signingClient struct {
	Client
	key *seal.Key
}

// Append implements [Client].
func (c *signingClient) Append(ctx context.Context, events ...journal.Event) ([]Ack, error) {
	events = slices.Clone(events)
	for i := range events {
		if err := c.key.SignEvent(&events[i]); err != nil {
			return nil, fmt.Errorf("sign event %d: %w", i, err)
		}
	}
	return c.Client.Append(ctx, events...)
}
