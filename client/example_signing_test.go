package client_test

import (
	"context"
	"log/slog"
	"os"

	"github.com/leadership-journal/journald/client"
)

// This client shows a token, and signs each of its events.
func ExampleWithSigningKey() {
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil))
	c, err := openSigning(context.Background(), logger)
	if err != nil {
		logger.Error("can't open a client", "error", err)
		return
	}
	_ = c.Close()
}

func openSigning(ctx context.Context, logger *slog.Logger) (client.Client, error) {
	c, err := client.Open(ctx, client.Options{
		Server: "https://journald:8086", Group: "demo", TokenFile: "web-1.token", CA: "ca.crt", Logger: logger,
	})
	if err != nil {
		return nil, err
	}
	signing, err := client.WithSigningKey(c, "web-1.key")
	if err != nil {
		_ = c.Close()
	}
	return signing, err
}
