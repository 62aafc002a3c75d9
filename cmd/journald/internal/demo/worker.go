package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
)

// Work is the body of a child process of [Failover]. It stands for election
// under the given name. Whenever it wins, it tells the parent by printing the
// term's epoch on a line of out.
//
// It returns when in is closed, so it does not outlive a parent that was
// killed.
func Work(ctx context.Context, server, name string, in io.Reader, out io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	go func() {
		_, err := io.Copy(io.Discard, in)
		cancel(err)
	}()

	quiet := slog.New(slog.DiscardHandler)
	c, err := client.Open(ctx, client.Options{Server: server, Group: group, Logger: quiet})
	if err != nil {
		return err
	}

	config := candidate.Config{
		Client:     c,
		Name:       name,
		Components: []string{webComponent},
		Address:    "http://" + name + ":8080",
		Logger:     quiet,
	}
	lead := func(ctx context.Context, t *candidate.Term) error {
		epoch, err := t.Epoch(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintln(out, epoch)
		<-ctx.Done() // lead until the term ends
		return nil
	}
	err = candidate.Run(ctx, config, candidate.Callbacks{OnGranted: lead})
	return errors.Join(err, c.Close())
}
