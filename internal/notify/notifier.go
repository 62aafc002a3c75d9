// Package notify tells other systems of changes of leader and of alerts.
//
// The journal is the queue. On the active instance, each receiver has a sender
// that follows it from a stored position:
//
//	journal --> feed --> sender --> endpoint --> receiver
//	                       |
//	                       +--> position, in a bucket that all instances share
//
// The position moves only after the receiver has accepted a message, so each
// notification arrives at least once, and for the first time in the journal's
// order. Senders share nothing, not even a view, so a receiver that is down
// delays neither another one nor an election.
package notify

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// Settings are the parts of the configuration that concern notifications.
type Settings struct {
	config.Notifications
	Kubernetes config.Kubernetes
}

// NewSettings returns the settings of a journald that listens on address, from
// which the default link is made.
func NewSettings(c *config.Config, address string) *Settings {
	host, port, _ := net.SplitHostPort(address) // the configuration was checked
	if name, err := os.Hostname(); err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		host = name
	}
	scheme := "http://"
	if c.TLS.Cert != "" {
		scheme = "https://"
	}
	s := &Settings{c.Notifications, c.Kubernetes}
	s.Link = cmp.Or(s.Link, scheme+net.JoinHostPort(host, port))
	return s
}

// Options configure a [Notifier].
type Options struct {
	Settings *Settings
	Log      history.Log
	Archive  history.Archive
	Active   func() bool // reports whether this instance is the active one
	Logger   *slog.Logger

	// JetStream has the bucket of the positions, with this many copies.
	JetStream jetstream.JetStream
	Replicas  int

	// Since is the record after which a receiver without a position begins.
	Since uint64
}

// Notifier delivers the notifications of all receivers.
type Notifier struct {
	opts      Options
	positions *positions
}

// New returns a notifier. [Notifier.Run] starts it.
func New(opts Options) *Notifier {
	return &Notifier{opts: opts, positions: &positions{js: opts.JetStream, replicas: opts.Replicas}}
}

const (
	// activeInterval is how often Options.Active is polled.
	activeInterval = 100 * time.Millisecond
	// restartDelay follows an error of the journal or of the bucket.
	restartDelay = 5 * time.Second
)

// Run works until ctx ends. It logs errors, and tries again.
func (n *Notifier) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	for i := range n.opts.Settings.Receivers {
		receiver := &n.opts.Settings.Receivers[i]
		senders.Go(func() {
			for ctx.Err() == nil {
				if err := n.sendWhileActive(ctx, receiver); err != nil && ctx.Err() == nil {
					n.opts.Logger.ErrorContext(ctx, "notifications are interrupted",
						"receiver", receiver.Name, "error", err, "retryIn", restartDelay)
					sleep.For(ctx, restartDelay)
				}
			}
		})
	}
	senders.Wait()
	<-ctx.Done()
	return nil
}

// sendWhileActive waits until this instance is the active one, and runs a
// sender until it no longer is.
func (n *Notifier) sendWhileActive(ctx context.Context, receiver *config.Receiver) error {
	// A standby creates the position too. What happens from its start until its
	// takeover is thus delivered, even if the active instance lacks the receiver.
	if err := n.positions.create(ctx, receiver.Name, position{Delivered: n.opts.Since}); err != nil {
		return err
	}
	for !n.opts.Active() {
		if !sleep.For(ctx, activeInterval) {
			return nil
		}
	}

	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		for sleep.For(ctx, activeInterval) {
			if !n.opts.Active() {
				cancel()
			}
		}
	})

	s := &sender{Notifier: n, endpoint: endpoint{receiver, n.opts.Settings}}
	if err := s.run(ctx); ctx.Err() == nil {
		return err
	}
	return nil
}

// Receivers returns the state of each receiver, as the active instance has stored it.
func (n *Notifier) Receivers(ctx context.Context) []api.Receiver {
	var states []api.Receiver
	for i := range n.opts.Settings.Receivers {
		receiver := &n.opts.Settings.Receivers[i]
		state := api.Receiver{Name: receiver.Name, Kind: receiver.Kind, State: api.Unknown}
		switch p, err := n.positions.load(ctx, receiver.Name); {
		case err != nil: // the status of the streams tells why
		case p.Fault != "":
			state.State, state.Since, state.Fault = api.Failing, p.FailingSince, p.Fault
		case time.Since(p.SavedAt) < 3*refreshInterval:
			state.State = api.Delivering
		}
		states = append(states, state)
	}
	return states
}
