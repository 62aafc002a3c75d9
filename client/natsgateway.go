package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/journal/natslog"
)

// gatewayClient is the [Client] for a NATS server on which journald checks the
// rights of each client. Clients can't write to the journal there. Instead they
// send requests of the HTTP API as NATS messages, which journald's gateway
// answers. So this is an [httpClient] with NATS as its transport.
type gatewayClient struct {
	*httpClient
	log *natslog.Log // owns the NATS connection
}

func newGatewayClient(
	ctx context.Context, opts Options, server *url.URL, log *natslog.Log,
) *gatewayClient {
	// The NATS connection chooses the server, so the URL only serves to name it
	// in errors and logs.
	displayURL := &url.URL{Scheme: server.Scheme, Host: server.Host}
	c := newHTTP(ctx, opts, serverList{urls: []*url.URL{displayURL}})

	c.token = "" // the connection is already authenticated
	c.http = &http.Client{Transport: natsapi.Transport{Conn: log.JetStream().Conn()}}
	return &gatewayClient{httpClient: c, log: log}
}

// Renew implements [Client].
func (c *gatewayClient) Renew(
	ctx context.Context, key alive.Key, heartbeat alive.Heartbeat, revision uint64,
) (uint64, error) {
	revision, err := c.httpClient.Renew(ctx, key, heartbeat, revision)
	c.log.CheckServerAfter(err)
	return revision, err
}

// Close implements [Client].
func (c *gatewayClient) Close() error {
	return errors.Join(c.httpClient.Close(), closeLog(c.ctx, c.log))
}
