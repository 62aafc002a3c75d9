package main

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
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
