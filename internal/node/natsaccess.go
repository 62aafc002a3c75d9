package node

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/nats/cluster"
	"github.com/leadership-journal/journald/internal/nats/natsgateway"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/journal/stream"
)

// secureEmbedded configures TLS and authentication for the embedded NATS
// server. Its client port is a second way into the journal, so it gets the same
// certificate and access rules as the HTTP API.
func (n *Node) secureEmbedded(e *stream.Embedded) error {
	c := n.effective
	acceptsClients := e.Listen != ""
	if acceptsClients && c.TLS.Cert != "" {
		if err := n.openTLS(); err != nil {
			return err
		}
		e.TLS = n.tls.Config()
	}
	if acceptsClients && c.HasIdentities() {
		n.natsClients = natsserver.NewClientRegistry(n.access.Load, n.logger)
	} else if acceptsClients && c.Retention.IsOn() {
		n.natsClients = n.anonymousClients()
	}
	e.Clients = n.natsClients

	// With a cluster CA, the servers of the cluster authenticate each other by
	// mutual TLS.
	if c.NATS.Cluster.CA == "" {
		return nil
	}

	var peerHosts []string
	for _, route := range e.Cluster.Routes {
		u, err := url.Parse(route)
		if err != nil {
			return misconfigured(fmt.Errorf("nats.cluster.routes: %w", redact.Error(err)))
		}
		peerHosts = append(peerHosts, u.Hostname())
	}

	files, err := tlsfile.ServerFiles{Certificate: c.TLS.Cert, Key: c.TLS.Key, ClientCA: c.NATS.Cluster.CA}.Open(n.logger)
	if err != nil {
		return misconfigured(fmt.Errorf("nats.cluster.ca: %w", err))
	}
	n.credentials["nats.cluster.ca"] = files.Err
	e.Cluster.TLS, n.peerTLS = files.PeerConfig(peerHosts), files
	return nil
}

// anonymousClients puts new clients behind the gateway once the stream may be cut,
// since released ones would refuse it. Until then those that fold their group go on,
// and retention waits for them. Nobody connects before the journal is open.
func (n *Node) anonymousClients() *natsserver.ClientRegistry {
	everybody := natsgateway.ForEverybody()
	clients := natsserver.NewClientRegistry(func() *access.Control {
		if n.isOpen.Load() && n.Log.HasRetention() {
			return everybody
		}
		return nil
	}, n.logger)
	clients.AdmitsDirectly = func() bool { return n.isOpen.Load() && !n.Log.HasRetention() }
	return clients
}

// expelPeers ends the access of a member when its authority is removed.
func (n *Node) expelPeers(ctx context.Context) error {
	member, _ := n.Log.Server().(*cluster.Member)
	for sleep.For(ctx, time.Second) {
		if n.peerTLS.HasDroppedAPeer() {
			n.logger.InfoContext(ctx, "an authority has left nats.cluster.ca, so all members connect again")
			member.ReconnectRoutes()
		}
	}
	return nil
}

// startGateway starts the gateway that hands the requests of authenticated NATS
// clients to the service, so that the access rules apply to them. The
// clients are authenticated either by the embedded NATS server or by external
// ones. Without authentication only released clients of the embedded server need it.
func (n *Node) startGateway(ctx context.Context, registry *prometheus.Registry) (err error) {
	options := natsgateway.Options{
		JetStream: n.Log.JetStream(),
		Service:   n.Server.Service(),
		API:       n.Server.Handler(),
		Access:    n.access.Load,
		Logger:    n.logger,
	}
	switch {
	case n.natsClients != nil:
		options.Senders = n.natsClients
		registry.MustRegister(n.natsClients.Metrics())
	case n.effective.NATS.Identities && !n.effective.NATS.Embedded:
		options.Senders = natsgateway.External{}
	case (!n.effective.NATS.Embedded && !n.effective.Retention.IsOn()) || n.effective.HasIdentities():
		return nil
	}

	if n.gateway, err = natsgateway.Start(ctx, options); err != nil {
		return unreachable(err)
	}
	return nil
}

// redirect returns the value for [projector.Config.Redirect]. With external servers journald can't
// know that every client may reach it, and leaders there outlast all of its instances.
func (n *Node) redirect() func(context.Context) error {
	switch {
	case n.effective.NATS.Embedded:
		return n.Log.RedirectReleasedClients
	case n.effective.NATS.Identities:
		return func(context.Context) error { return nil } // all clients are behind the gateway
	}
	return nil
}

// stopGateway stops the gateway, if there is one. It is idempotent.
func (n *Node) stopGateway() {
	if n.gateway != nil {
		n.gateway.Close()
	}
}
