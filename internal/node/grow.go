package node

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"time"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

// ErrJoinsCluster ends a node that has to be opened again, with the new configuration.
var ErrJoinsCluster = errors.New("the configuration has a cluster now")

// clusterPollInterval is how often a single instance looks for a cluster.
const clusterPollInterval = 2 * time.Second

// awaitCluster returns ErrJoinsCluster once the configuration file of a single
// instance has a cluster, and the other members are running.
//
// A StatefulSet that grows from one pod to three replaces the first pod last,
// when the new ones are ready. They in turn wait for its journal. So the first
// one has to join by itself, from the ConfigMap that changes under it.
func (n *Node) awaitCluster(ctx context.Context) error {
	if _, isSingle := n.Log.Server().(*natsserver.Server); !isSingle || !isRegularFile(n.config.Sources.File) {
		<-ctx.Done()
		return nil
	}

	// A file that can't be read or is invalid is reported by a reload or a start.
	var parsed []byte
	var next *config.Effective
	for sleep.For(ctx, clusterPollInterval) {
		if text, err := utf8text.ReadFile(n.config.Sources.File); err == nil && !bytes.Equal(text, parsed) {
			parsed = text
			next, _ = config.Load(n.config.Sources)
		}
		if next != nil && next.NATS.Cluster.Name != "" && countListening(ctx, next.NATS.Cluster.Routes) >= max(next.NATS.Replicas-1, 1) {
			n.logger.InfoContext(ctx, "restarting as a member of the cluster in the configuration", "cluster", next.NATS.Cluster.Name)
			return ErrJoinsCluster
		}
	}
	return nil
}

// isRegularFile is false for a pipe, which can't be read twice.
func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// countListening returns the number of routes at which a server listens.
func countListening(ctx context.Context, routes []string) (count int) {
	dialer := net.Dialer{Timeout: time.Second}
	for _, route := range routes {
		u, err := url.Parse(route)
		if err != nil {
			continue
		}
		if conn, err := dialer.DialContext(ctx, "tcp", u.Host); err == nil {
			count++
			_ = conn.Close() // nothing was sent
		}
	}
	return count
}
