package backends

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/observer/zookeeper"
	"github.com/leadership-journal/journald/projector"
)

// zookeeperOptions converts the configuration into options for a ZooKeeper
// client. Its files are read again when they change.
func zookeeperOptions(settings *config.ZooKeeper, logger *slog.Logger) (options zk.Options, err error) {
	options = zk.Options{
		Servers:        settings.Servers,
		SessionTimeout: time.Duration(settings.SessionTimeout),
		Logger:         logger,
	}
	files := tlsfile.Files{CA: settings.TLS.CA, Certificate: settings.TLS.Cert, Key: settings.TLS.Key}
	if options.TLS, err = files.LoadLogged(logger); err != nil {
		return options, fmt.Errorf("zookeeper.tls: %w", err)
	}
	if settings.ACL != config.DigestACL {
		return options, nil
	}

	if options.CurrentDigest, err = followCredentials(settings.Credentials, userAndPassword, logger); err != nil {
		return options, fmt.Errorf("zookeeper.%w", err)
	}
	options.Digest = options.CurrentDigest()
	return options, nil
}

func checkObservedZooKeeper(o *config.Observe) error {
	if !strings.HasPrefix(o.ZooKeeper.Path, "/") {
		return fmt.Errorf("path %q does not begin with /: journald finds the elections below it",
			o.ZooKeeper.Path)
	}
	return checkExclude(o.ZooKeeper.Exclude, o.ZooKeeper.Path)
}

func observeZooKeeper(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	source := zookeeper.NewSource(zookeeperConnector(c, logger), c.Observe.ZooKeeper.Path, c.Observe.ZooKeeper.Group, logger)
	source.Exclude = c.Observe.ZooKeeper.Exclude
	return source, nil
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
