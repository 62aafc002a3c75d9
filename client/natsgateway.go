package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/leadership-journal/journald/internal/natsapi"
	"github.com/leadership-journal/journald/journal/natslog"
)

// gatewayClient is a [Client] for NATS servers with identities. There only
// journald writes to the journal, so it sends the requests of the HTTP API over
// its NATS connection.
type gatewayClient struct {
	*httpClient
	log *natslog.Log
}

func newGatewayClient(ctx context.Context, opts Options, server *url.URL, log *natslog.Log) *gatewayClient {
	// The connection has the credentials and chooses the server. This URL
	// is only for messages.
	c := newHTTP(ctx, opts, serverList{urls: []*url.URL{{Scheme: server.Scheme, Host: server.Host}}})
	c.token = ""
	c.http = &http.Client{Transport: natsapi.Transport{Conn: log.JetStream().Conn()}}
	return &gatewayClient{httpClient: c, log: log}
}

// Close implements [Client].
func (c *gatewayClient) Close() error {
	return errors.Join(c.httpClient.Close(), closeLog(c.ctx, c.log))
}
