// Package stream opens the journal on an embedded NATS server, or on servers
// elsewhere. An embedded server syncs every write before it acknowledges it.
//
// A program that imports this package links nats-server. One that only connects
// to servers elsewhere can use [natslog], which has the types and guarantees of
// the log, and is smaller by some 10 MB.
package stream

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"

	"github.com/leadership-journal/journald/internal/journalfiles"
	"github.com/leadership-journal/journald/internal/natsserver"
	"github.com/leadership-journal/journald/journal/natslog"
)

// Options configure the journal. Exactly one of Embedded and URL is set.
type Options struct {
	Embedded *Embedded // a server in this process
	URL      string    // external servers, comma-separated: nats://a:4222,nats://b:4222

	// The remaining fields are those of [natslog.Options].

	Credentials       string      // for URL: file with the user's JWT and key
	SystemCredentials string      // for URL: such a file of the system account
	TLS               *tls.Config // for URL

	Existing  bool  // for URL: neither create nor change the stream
	Importing bool  // also open a journal with an unfinished import
	Replicas  int   // replicas of the stream; 0 means 1
	MaxBytes  int64 // size of the journal; default: 70 % of MaxStore

	Instance string // name of this process; default: journald
	Logger   *slog.Logger
}

// Embedded configures a NATS server inside this process.
type Embedded struct {
	Dir string // data directory; one process at a time can use it

	// Listen is host:port for network clients, or empty. Port 0 means any
	// free port.
	Listen string

	// MaxStore is the number of bytes that all streams may use. 0 means the
	// value of the last start, and half of the free disk at the first. It
	// can only be raised.
	MaxStore int64

	// ServerName must be the same at every start, and unique in a cluster.
	// Default: the instance's name.
	ServerName string

	// Cluster connects the server to others. If nil, it runs on its own.
	Cluster *Cluster

	// TLS encrypts the connections of network clients, if it is set.
	TLS *tls.Config

	// Clients verifies the identities of network clients. If it is nil,
	// everybody may connect.
	Clients *natsserver.ClientRegistry
}

// Cluster connects the embedded servers of several processes to one NATS
// cluster.
type Cluster struct {
	Name   string
	Listen string      // host:port for the other servers
	Routes []string    // the other servers: nats://host:port
	TLS    *tls.Config // for both ends of a route; if nil, routes are not encrypted
}

// Open starts the embedded server, if there is one, and opens the journal as
// [natslog.Open] does. Closing the log also shuts down the server.
func Open(ctx context.Context, opts Options) (*Log, error) {
	logOpts := natslog.Options{
		URL:               opts.URL,
		Credentials:       opts.Credentials,
		SystemCredentials: opts.SystemCredentials,
		TLS:               opts.TLS,
		Existing:          opts.Existing,
		Importing:         opts.Importing,
		Replicas:          opts.Replicas,
		MaxBytes:          opts.MaxBytes,
		Instance:          opts.Instance,
		Logger:            opts.Logger,
	}

	if embedded := opts.Embedded; embedded != nil {
		logger := cmp.Or(opts.Logger, slog.New(slog.DiscardHandler))
		srv, err := natsserver.New(natsserver.Options{
			Name:           cmp.Or(embedded.ServerName, opts.Instance, "journald"),
			Dir:            embedded.Dir,
			Listen:         embedded.Listen,
			MaxStore:       embedded.MaxStore,
			Cluster:        (*natsserver.Cluster)(embedded.Cluster),
			DeniedSubjects: deniedSubjects(),
			TLS:            embedded.TLS,
			Clients:        embedded.Clients,
			Logger:         opts.Logger,
			CheckDataDir: func(ctx context.Context) error {
				return journalfiles.Check(ctx, embedded.Dir, logger)
			},
		})
		if err != nil {
			return nil, fmt.Errorf("open the journal: %w", err)
		}
		logOpts.Server = srv
	}

	return natslog.Open(ctx, logOpts)
}

// deniedSubjects returns the JetStream API subjects that network clients may
// not publish to. No setting of a stream protects it from being deleted or
// reconfigured, so permissions have to.
//
// The buckets beside the journal are only protected from deletion and purging,
// because the client may be another journald, which has to write to them.
func deniedSubjects() []string {
	var denied []string
	for _, verb := range []string{"DELETE", "PURGE", "UPDATE", "RESTORE", "MSG.DELETE"} {
		denied = append(denied, "$JS.API.STREAM."+verb+"."+Name)
	}

	for _, bucket := range []string{"KV_leaders", "KV_alive", "KV_seals", "OBJ_snapshots", "KV_" + LeaseBucket} {
		denied = append(denied, "$JS.API.STREAM.DELETE."+bucket, "$JS.API.STREAM.PURGE."+bucket)
	}
	return denied
}
