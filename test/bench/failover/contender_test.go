//go:build servers

package failover_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
)

// perCandidate is the number of components of one candidate. A join can name at most 1,024,
// so a process runs several candidates for more.
const perCandidate = 1000

var errorLog = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))

func say(fact string, component int) { fmt.Fprintln(os.Stdout, fact, component, time.Now().UnixNano()) }

// contend is a process that takes part in many elections, as `etcd contend` does. Its arguments
// are the servers, its name and the number of components. It reads "stop" or "fail" from its input.
func contend(args []string) int {
	components, err := strconv.Atoi(args[2])
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()

	var isFailing atomic.Bool
	sayFailed := sync.OnceFunc(func() { say("failed", 0) })
	check := health.Check{Name: "disk", Period: time.Second, Deadline: time.Second, Probe: func(context.Context) error {
		if isFailing.Load() {
			sayFailed()
			return errors.New("disk full")
		}
		return nil
	}}
	for first := 0; first < components; first += perCandidate {
		config := candidate.Config{Name: fmt.Sprint(args[1], first), Address: "http://" + args[1], Checks: []health.Check{check}}
		for i := first; i < min(first+perCandidate, components); i++ {
			config.Components = append(config.Components, fmt.Sprintf("c%05d", i))
		}
		go func() {
			if err := runCandidate(ctx, args[0], config, work); err != nil {
				log.Fatal(err)
			}
		}()
	}

	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		if orders.Text() == "stop" {
			stop()
		} else {
			isFailing.Store(true)
		}
	}
	return 0
}

func work(ctx context.Context, t *candidate.Term) error {
	i, err := strconv.Atoi(t.Component[1:])
	say("leads", i)
	<-ctx.Done()
	say("stopped", i)
	return err
}

// runCandidate runs a candidate of the group g, with a client of its own.
func runCandidate(ctx context.Context, server string, config candidate.Config, work func(context.Context, *candidate.Term) error) error {
	c, err := client.Open(context.WithoutCancel(ctx), client.Options{Server: server, Group: "g", Logger: errorLog})
	if err != nil {
		return err
	}
	config.Client, config.Logger = c, errorLog
	return errors.Join(candidate.Run(ctx, config, candidate.Callbacks{OnGranted: work}), c.Close())
}
