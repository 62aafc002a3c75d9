// Events reports one term of leadership of shop/web, with nothing but nats.go.
// Its flags stand for what your elector knows when it has won its lock, and Ctrl-C
// for the loss of that lock:
//
//	journald serve --nats-listen 127.0.0.1:4222 &
//	events -name web-1 -revision 13 -follows S2
//
// It sends no signs of life, so journald can't tell if it dies. The example publisher does.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// term is one holding of the lock.
type term struct {
	candidate string
	session   string // new for each term
	revision  uint64 // of the lock when it was won, such as a Lease's resource version
	follows   string // the previous leader's session, if it is known
}

func main() {
	t := term{session: rand.Text()}
	url := flag.String("nats", nats.DefaultURL, "URL of the journal's NATS server")
	flag.StringVar(&t.candidate, "name", "web-1", "name of this process")
	flag.Uint64Var(&t.revision, "revision", 0, "revision of the lock (required)")
	flag.StringVar(&t.follows, "follows", "", "session of the previous leader")
	flag.Parse()
	if t.revision == 0 {
		log.Fatal("-revision is missing: journald orders terms by the revision of their lock")
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *url, t)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

// run reports the term until ctx ends, and then its end. A service calls it on a
// goroutine of its own, so that its work never waits for the journal.
func run(ctx context.Context, url string, t term) error {
	conn, err := nats.Connect(url, nats.MaxReconnects(-1))
	if err != nil {
		return fmt.Errorf("connect to NATS: %w; check -nats, and journald's nats.listen", err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}

	if err := t.report(ctx, js); err != nil && ctx.Err() == nil {
		return err
	}
	<-ctx.Done()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return t.publish(ctx, js, "revoke", map[string]any{"session": t.session, "reason": "shutdown"})
}

func (t term) report(ctx context.Context, js jetstream.Publisher) error {
	err := t.publish(ctx, js, "grant", map[string]any{
		"candidate": t.candidate, "session": t.session, "follows": t.follows,
		"lock": map[string]any{"kind": "lease", "revision": t.revision},
	})
	if err != nil {
		return err
	}
	return t.publish(ctx, js, "confirm", map[string]any{
		"candidate": t.candidate, "session": t.session, "attempt": 1,
		"address": "http://" + t.candidate + ":8080",
	})
}

// publish sends a CloudEvent until it is stored. A retry has the same id and
// time, so it counts once, and does not look newer than it is.
func (t term) publish(ctx context.Context, js jetstream.Publisher, kind string, data map[string]any) error {
	source, id := "candidate/"+t.candidate, rand.Text()
	event, err := json.Marshal(map[string]any{
		"specversion": "1.0", "id": id, "source": source, "time": time.Now().UTC(),
		"type": "leadership." + kind + ".v1", "subject": "shop/web", "data": data,
	})
	if err != nil {
		return err
	}
	for {
		_, err = js.Publish(ctx, "leadership.shop.web."+kind, event, jetstream.WithMsgID(source+"|"+id))
		if err == nil {
			return nil
		}
		if isRefusal(err) || ctx.Err() != nil {
			return fmt.Errorf("publish the %s: %w", kind, err)
		}
		log.Printf("publish the %s: %v; trying again", kind, err)
		pause(ctx, 500*time.Millisecond)
	}
}

// isRefusal reports whether the same event would fail again.
func isRefusal(err error) bool {
	answer, ok := errors.AsType[*jetstream.APIError](err)
	return ok && (answer.Code == http.StatusBadRequest || answer.Code == http.StatusForbidden)
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
