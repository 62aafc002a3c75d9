// Leader does the work of shop/billing while journald has elected it, and yields
// to a healthy standby when it can't write to its directory. Start two, and
// remove the directory of the one that leads:
//
//	journald serve &
//	mkdir one two
//	leader -name billing-1 -dir one &
//	leader -name billing-2 -dir two &
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
)

func main() {
	server := flag.String("server", "http://127.0.0.1:8086", "URL of journald")
	name := flag.String("name", "billing-1", "name of this process")
	dir := flag.String("dir", ".", "directory that the work needs")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *server, *name, *dir, bill)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

// bill is the leader's work. It must stop when ctx ends, and should send the epoch
// with each write, so that a database can refuse a former leader.
func bill(ctx context.Context, epoch uint64) error {
	log.Printf("billing in epoch %d", epoch)
	<-ctx.Done()
	log.Printf("stopped: %v", context.Cause(ctx))
	return nil
}

// run takes part in the election until ctx ends, and calls work for each term.
func run(ctx context.Context, server, name, dir string, work func(ctx context.Context, epoch uint64) error) error {
	journal, err := client.Open(ctx, client.Options{Server: server, Group: "shop", Logger: slog.Default()})
	if err != nil {
		return err
	}
	canWrite := func(context.Context) error { return os.WriteFile(filepath.Join(dir, ".probe"), []byte(name), 0o600) }

	err = candidate.Run(ctx, candidate.Config{
		Client:     journal,
		Name:       name,
		Components: []string{"billing"},
		Address:    "http://" + name + ":8080",
		AskManaged: true, // journald elects, if the group is new and not in its configuration
		Checks:     []health.Check{{Name: "disk", Period: time.Second, Deadline: time.Second, Probe: canWrite}},
		Logger:     slog.Default(),
	}, candidate.Callbacks{OnGranted: func(ctx context.Context, term *candidate.Term) error {
		epoch, err := term.Epoch(ctx)
		if err != nil {
			return err
		}
		return work(ctx, epoch)
	}})
	return errors.Join(err, journal.Close())
}
