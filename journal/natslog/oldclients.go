package natslog

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/journal"
)

// A Go client or agent of 0.7.0 that connects to the journal's account reads its group's records
// and applies the rules itself. Under newer rules it could take a void grant for valid, and it
// exits when the stream is cut. This file lets an upgrade and retention keep such clients from both.

// FoldedGroups returns the [journal.Subjects] of the groups that such clients are reading, once for each client.
func (l *Log) FoldedGroups(ctx context.Context) (groups []string, _ error) {
	consumers := l.stream.ListConsumers(ctx)
	for c := range consumers.Info() {
		if filters := c.Config.FilterSubjects; c.Config.AckPolicy == jetstream.AckNonePolicy &&
			len(filters) == 2 && filters[1] == journal.Subject("_", "", "takeover") {
			groups = append(groups, filters[0])
		}
	}
	if err := consumers.Err(); err != nil {
		return nil, fmt.Errorf("list the consumers of the stream %s: %w", Name, err)
	}
	return groups, nil
}

// RedirectOldClients makes such clients ask journald if they start from now on. It can't be undone,
// and journald 0.7.0 may not answer them, so it must not be called while that may serve the journal without its gateway.
func (l *Log) RedirectOldClients(ctx context.Context) error {
	return identity.Store(ctx, l.js, natsapi.GatewayMetadata, natsapi.ForAllClients)
}
