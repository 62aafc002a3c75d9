package backends

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"strings"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/observer/consul"
	"github.com/leadership-journal/journald/internal/observer/etcd"
	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/internal/observer/patroni"
	"github.com/leadership-journal/journald/internal/observer/zookeeper"
	"github.com/leadership-journal/journald/projector"
)

func checkExclude(patterns []string, root string) error {
	for _, pattern := range patterns {
		if _, err := path.Match(pattern, ""); err != nil || strings.Trim(pattern, "/") != pattern {
			return fmt.Errorf("exclude: %q is no pattern of a path below %s, such as locks or test-*/leader", pattern, cmp.Or(root, "/"))
		}
	}
	return nil
}

func checkObservedEtcd(o *config.Observe) error {
	if o.Etcd.Prefix == "" {
		return errors.New("prefix is missing: the elections are the keys with a lease below it")
	}
	_, err := etcd.NewStore(etcdOptions(&o.Etcd), o.Etcd.Prefix)
	return cmp.Or(err, checkExclude(o.Etcd.Exclude, o.Etcd.Prefix))
}

func observeEtcd(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	o := &c.Observe.Etcd
	options, err := loadEtcdOptions(o, logger)
	if err != nil {
		return nil, err
	}
	source, err := etcd.NewSource(options, o.Prefix, o.Group, logger)
	if err != nil {
		return nil, err
	}
	source.Exclude = o.Exclude
	return source, nil
}

func checkObservedConsul(o *config.Observe) error {
	_, err := consul.NewStore(consulOptions(&o.Consul), o.Consul.Prefix)
	return cmp.Or(err, checkExclude(o.Consul.Exclude, o.Consul.Prefix))
}

func observeConsul(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	o := &c.Observe.Consul
	options, err := loadConsulOptions(o, logger)
	if err != nil {
		return nil, err
	}
	source, err := consul.NewSource(options, o.Prefix, o.Group, logger)
	if err != nil {
		return nil, err
	}
	source.Exclude = o.Exclude
	return source, nil
}

// patroniStoreSettings returns the connection settings of Patroni's store.
func patroniStoreSettings(p *config.ObservePatroni) *config.ObserveStore {
	return &config.ObserveStore{Servers: p.Servers, Credentials: p.Credentials, TLS: p.TLS}
}

func checkObservedPatroni(o *config.Observe) (err error) {
	p := &o.Patroni
	switch p.Store {
	case "etcd":
		_, err = etcd.NewStore(etcdOptions(patroniStoreSettings(p)), p.Namespace)
	case "consul":
		_, err = consul.NewStore(consulOptions(patroniStoreSettings(p)), p.Namespace)
	case "zookeeper":
	// The top-level zookeeper settings apply, and are validated separately.
	default:
		err = fmt.Errorf("store %q is none of etcd, consul, zookeeper", p.Store)
	}
	return cmp.Or(err, checkExclude(p.Exclude, p.Namespace))
}

func observePatroni(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	store, err := patroniStore(c, logger)
	if err != nil {
		return nil, err
	}
	p := &c.Observe.Patroni
	source := patroni.NewSource(store, p.Store+" "+p.Namespace, p.Group, logger)
	source.Exclude = p.Exclude
	return source, nil
}

// patroniStore returns the store in which Patroni keeps its leader key. Patroni
// has no store of its own, and uses etcd, Consul or ZooKeeper.
func patroniStore(c *config.Config, logger *slog.Logger) (keys.Store, error) {
	p := &c.Observe.Patroni
	switch p.Store {
	case "consul":
		options, err := loadConsulOptions(patroniStoreSettings(p), logger)
		if err != nil {
			return nil, err
		}
		return consul.NewStore(options, p.Namespace)
	case "zookeeper":
		return zookeeper.NewStore(zookeeperConnector(c, logger), p.Namespace), nil
	}

	options, err := loadEtcdOptions(patroniStoreSettings(p), logger)
	if err != nil {
		return nil, err
	}
	return etcd.NewStore(options, p.Namespace)
}

// etcdOptions returns options with only the servers, by default the local one.
func etcdOptions(s *config.ObserveStore) etcd.Options {
	if len(s.Servers) == 0 {
		return etcd.Options{Servers: []string{"http://127.0.0.1:2379"}}
	}
	return etcd.Options{Servers: s.Servers}
}

// loadEtcdOptions returns [etcdOptions] plus the credentials and certificates,
// which it reads from their files.
func loadEtcdOptions(s *config.ObserveStore, logger *slog.Logger) (o etcd.Options, err error) {
	o = etcdOptions(s)
	if o.Credentials, err = followCredentials(s.Credentials, userAndPassword, logger); err != nil {
		return o, err
	}
	o.TLS, err = loadTLS(&s.TLS)
	return o, err
}

// consulOptions returns options with only the servers, by default the local
// one.
func consulOptions(s *config.ObserveStore) consul.Options {
	if len(s.Servers) == 0 {
		return consul.Options{Servers: []string{"http://127.0.0.1:8500"}}
	}
	return consul.Options{Servers: s.Servers}
}

// loadConsulOptions returns [consulOptions] plus the token and certificates,
// which it reads from their files.
func loadConsulOptions(s *config.ObserveStore, logger *slog.Logger) (o consul.Options, err error) {
	o = consulOptions(s)
	if o.Token, err = followCredentials(s.Credentials, bareToken, logger); err != nil {
		return o, err
	}
	o.TLS, err = loadTLS(&s.TLS)
	return o, err
}

// loadTLS loads the TLS configuration of a client from its files. Without files
// it is nil.
func loadTLS(c *config.TLS) (*tls.Config, error) {
	out, err := tlsfile.Files{CA: c.CA, Certificate: c.Cert, Key: c.Key}.Load()
	if err != nil {
		return nil, fmt.Errorf("tls: %w", err)
	}
	return out, nil
}
