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

// Work runs one candidate of [Failover], and prints the epoch of each term that
// it starts. It returns at the end of its input, so that it does not outlive a
// demo that was killed.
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
	err = candidate.Run(ctx, candidate.Config{
		Client:     c,
		Name:       name,
		Components: []string{webComponent},
		Address:    "http://" + name + ":8080",
		Logger:     quiet,
	}, candidate.Callbacks{OnGranted: func(ctx context.Context, t *candidate.Term) error {
		epoch, err := t.Epoch(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintln(out, epoch)
		<-ctx.Done()
		return nil
	}})
	return errors.Join(err, c.Close())
}
