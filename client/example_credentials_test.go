package client_test

import (
	"context"
	"log/slog"
	"os"

	"github.com/leadership-journal/journald/client"
)

// This client connects to a NATS server that asks for a certificate and for a user's credentials.
func ExampleOptions() {
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil))
	c, err := client.Open(context.Background(), client.Options{
		Server:      "tls://nats:4222",
		Group:       "demo",
		Credentials: "web-1.creds",
		CA:          "ca.crt",
		Certificate: "tls.crt",
		Key:         "tls.key",
		Logger:      logger,
	})
	if err != nil {
		logger.Error("can't open a client", "error", err)
		return
	}
	_ = c.Close()
}
