package config

import (
	"os"
	"path/filepath"
	"strings"
)

// expandHome replaces ~ at the start of every path by the home directory. For
// flags the shell does this, but not for paths in a file.
func (c *Config) expandHome() error {
	paths := []*string{
		&c.Data, &c.Seal.Key,
		&c.Archive.Location, &c.Archive.CA, &c.Archive.Credentials,
		&c.NATS.Credentials, &c.NATS.SystemCredentials, &c.NATS.Cluster.CA,
		&c.Kubernetes.Kubeconfig,
		&c.ZooKeeper.Credentials,
		&c.Observe.Etcd.Credentials, &c.Observe.Consul.Credentials, &c.Observe.Patroni.Credentials,
		&c.TLS.Cert, &c.TLS.Key, &c.TLS.ClientCA,
		&c.Auth.Tokens, &c.Auth.OIDC.CA, &c.Auth.OIDC.ClientSecretFile,
	}
	for _, t := range []*TLS{&c.NATS.TLS, &c.ZooKeeper.TLS, &c.Observe.Etcd.TLS, &c.Observe.Consul.TLS, &c.Observe.Patroni.TLS} {
		paths = append(paths, &t.CA, &t.Cert, &t.Key)
	}
	for i := range c.Notifications.Receivers {
		r := &c.Notifications.Receivers[i]
		paths = append(paths, &r.URLFile, &r.SecretFile, &r.TokenFile, &r.TLS.CA, &r.TLS.Cert, &r.TLS.Key)
	}

	for _, path := range paths {
		if *path != "~" && !strings.HasPrefix(*path, "~/") {
			continue
		}
		home, err := os.UserHomeDir()
		if err != nil {
			return err
		}
		*path = filepath.Join(home, (*path)[1:])
	}
	return nil
}
