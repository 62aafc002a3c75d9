package main

import (
	"context"
	"fmt"
	"net/url"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/internal/natsgateway"
	"github.com/leadership-journal/journald/internal/natsserver"
	"github.com/leadership-journal/journald/internal/redact"
	"github.com/leadership-journal/journald/internal/tlsfile"
	"github.com/leadership-journal/journald/journal/stream"
)

// secureEmbedded gives the embedded server the certificate and the identities
// of the HTTP API.
func (n *node) secureEmbedded(e *stream.Embedded) (err error) {
	c := n.effective
	files := tlsfile.ServerFiles{Certificate: c.TLS.Cert, Key: c.TLS.Key, ClientCA: c.TLS.ClientCA}
	if e.Listen != "" && c.TLS.Cert != "" {
		if e.TLS, err = files.Load(n.logger); err != nil {
			return usageError(fmt.Errorf("tls: %w", err))
		}
	}
	if e.Listen != "" && c.HasIdentities() {
		n.natsClients = natsserver.NewClients(n.access.Load, n.logger)
		e.Clients = n.natsClients
	}
	if c.NATS.Cluster.CA == "" {
		return nil
	}
	var hosts []string
	for _, route := range e.Cluster.Routes {
		u, err := url.Parse(route)
		if err != nil {
			return usageError(fmt.Errorf("nats.cluster.routes: %w", redact.Error(err)))
		}
		hosts = append(hosts, u.Hostname())
	}
	files.ClientCA = c.NATS.Cluster.CA
	if e.Cluster.TLS, err = files.LoadPeer(hosts, n.logger); err != nil {
		return usageError(fmt.Errorf("nats.cluster.ca: %w", err))
	}
	return nil
}

// startGateway starts to serve NATS clients, if they have identities.
func (n *node) startGateway(ctx context.Context, registry *prometheus.Registry) (err error) {
	options := natsgateway.Options{Conn: n.log.JetStream().Conn(), API: n.server, Access: n.access.Load, Logger: n.logger}
	switch {
	case n.natsClients != nil:
		options.Senders = n.natsClients
		registry.MustRegister(n.natsClients.Metrics())
	case n.effective.NATS.Identities && !n.effective.NATS.Embedded:
		options.Senders = natsgateway.External{}
	default:
		return nil
	}
	if n.gateway, err = natsgateway.Start(ctx, options); err != nil {
		return unreachableError(err)
	}
	return nil
}

// stopGateway stops serving NATS clients. It may be called again.
func (n *node) stopGateway() {
	if n.gateway != nil {
		n.gateway.Close()
	}
}
