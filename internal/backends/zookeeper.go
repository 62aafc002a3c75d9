package backends

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/observer/zookeeper"
	"github.com/leadership-journal/journald/projector"
)

// zookeeperOptions converts the configuration into options for a ZooKeeper
// client. With the digest ACL, it also reads the credentials file, which must
// hold a single line of the form user:password.
func zookeeperOptions(settings *config.ZooKeeper, logger *slog.Logger) (zk.Options, error) {
	options := zk.Options{
		Servers:        settings.Servers,
		SessionTimeout: time.Duration(settings.SessionTimeout),
		Logger:         logger,
	}
	if settings.ACL != config.DigestACL {
		return options, nil
	}

	text, err := utf8text.ReadSecret(settings.Credentials)
	if err != nil {
		return options, fmt.Errorf("zookeeper.credentials: %w", err)
	}

	options.Digest = strings.TrimSpace(string(text))
	user, password, _ := strings.Cut(options.Digest, ":")
	isMultiline := strings.Contains(options.Digest, "\n")
	if user == "" || password == "" || isMultiline {
		return options, errors.New(
			"zookeeper.credentials: " + settings.Credentials +
				" must have one line with user:password")
	}
	return options, nil
}

func checkObservedZooKeeper(o *config.Observe) error {
	if !strings.HasPrefix(o.ZooKeeper.Path, "/") {
		return fmt.Errorf("path %q does not begin with /: journald finds the elections below it",
			o.ZooKeeper.Path)
	}
	return nil
}

func observeZooKeeper(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	return zookeeper.NewSource(zookeeperConnector(c, logger), c.Observe.ZooKeeper.Path,
		c.Observe.ZooKeeper.Group, logger), nil
}

// zookeeperConnector returns a function that connects to the configured servers.
func zookeeperConnector(
	c *config.Config, logger *slog.Logger,
) func(context.Context) (zookeeper.Client, error) {
	return func(ctx context.Context) (zookeeper.Client, error) {
		options, err := zookeeperOptions(&c.ZooKeeper, logger)
		if err != nil {
			return nil, err
		}
		return zk.NewClient(ctx, options)
	}
}

func connectZooKeeper(ctx context.Context, c *config.Config, logger *slog.Logger) (*client, error) {
	options, err := zookeeperOptions(&c.ZooKeeper, logger)
	if err != nil {
		return nil, err
	}
	z, err := zk.NewClient(ctx, options)
	if err != nil {
		return nil, err
	}
	return &client{connect: z.Connect, close: z.Close}, nil
}
