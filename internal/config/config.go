package config

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
)

// Config is the configuration of journald. The JSON names of the fields are the
// keys of the YAML file. [Load] builds a Config by starting from [Default] and
// applying the file, the environment and the flags, in that order.
type Config struct {
	Listen string `json:"listen"` // address of the HTTP API (host:port)
	// Data is the directory for the embedded NATS server and the signing
	// key.
	Data string `json:"data"`
	// Instance is the name of this instance. It must be unique among the
	// instances with the same journal. The default is the host name and the
	// port.
	Instance string `json:"instance"`
	// Insecure allows access from other hosts without authentication.
	Insecure bool `json:"insecure"`
	// Profiling lets admins take Go's profiles of this instance at /debug/pprof/.
	Profiling bool `json:"profiling,omitzero"`
	// Hosts are further names for requests on a loopback address, and for browsers without identities.
	Hosts      []string   `json:"hosts"`
	TLS        ServerTLS  `json:"tls"`
	Auth       Auth       `json:"auth"`
	Log        Log        `json:"log"`
	NATS       NATS       `json:"nats"`
	Kubernetes Kubernetes `json:"kubernetes"`
	ZooKeeper  ZooKeeper  `json:"zookeeper"`
	Observe    Observe    `json:"observe"`
	Services   Services   `json:"services"`
	Seal       Seal       `json:"seal"`
	Archive    Archive    `json:"archive"`
	Retention  Retention  `json:"retention"`
	Cleanup    Cleanup    `json:"cleanup"`
	Metrics    Metrics    `json:"metrics"`
	Defaults   Defaults   `json:"defaults"`
	Groups     []Group    `json:"groups"`

	Notifications Notifications `json:"notifications"`
}

// Log configures the log, which goes to standard error.
type Log struct {
	Level  string `json:"level"`  // minimum level: debug, info, warn or error
	Format string `json:"format"` // text or json
}

// NATS configures the server that stores the journal. Listen, MaxStore and
// Cluster apply only to a server that is embedded in this process. The fields
// from URL to Identities are for an external server.
type NATS struct {
	Embedded bool `json:"embedded"`
	// Listen is the address for network clients (host:port). If it is
	// empty, only this process can connect.
	Listen string `json:"listen"`
	// MaxStore is the maximum size of all streams together. 0 means the space that
	// the disk has for the data directory.
	MaxStore Bytes   `json:"maxStore"`
	Cluster  Cluster `json:"cluster"`

	URL         string `json:"url"`         // comma-separated
	Credentials string `json:"credentials"` // file
	// SystemCredentials is the path of the credentials for the system
	// account. They are needed to verify that the servers sync each write to
	// disk, and for strong reads of a replicated journal.
	SystemCredentials string `json:"systemCredentials"`
	TLS               TLS    `json:"tls"`
	// AssumeSync vouches that the servers have `sync_interval: always`. Without the
	// system account a new journal needs it, and so does `journald check` to pass.
	AssumeSync bool `json:"assumeSync"`
	// Domain is the JetStream domain that stores the journal, if the servers are
	// leaf nodes.
	Domain string `json:"domain"`
	// InboxPrefix is the prefix of reply subjects, for a user that may not
	// subscribe to `_INBOX.>`.
	InboxPrefix string `json:"inboxPrefix"`
	// Identities enables access control for the clients of external NATS
	// servers. The servers need the accounts that `journald nats permissions`
	// prints.
	Identities bool `json:"identities"`

	// Replicas is the number of copies of the journal. With `nats.cluster` the default is 3.
	Replicas int `json:"replicas"`
	// MaxBytes is the maximum size of the journal. It is required for an
	// external server.
	MaxBytes Bytes `json:"maxBytes"`
}

// Cluster connects the embedded NATS servers of several instances to one
// cluster.
type Cluster struct {
	Name   string   `json:"name"`
	Listen string   `json:"listen"` // address for the other servers (host:port)
	Routes []string `json:"routes"` // URLs of the other servers (nats://host:port)
	// CA is the path of the PEM file that verifies the other servers. If it
	// is set, the servers use mutual TLS, with the certificate of the API.
	CA string `json:"ca"`
}

// TLS holds the paths of the PEM files with which journald connects to a
// server.
type TLS struct {
	CA   string `json:"ca"`
	Cert string `json:"cert"`
	Key  string `json:"key"`
}

// ServerTLS has the paths of PEM files for the HTTP API. They are read again
// when they change.
type ServerTLS struct {
	Cert string `json:"cert"`
	Key  string `json:"key"`
	// ClientCA is the PEM file that verifies client certificates. Clients need not send one.
	ClientCA string `json:"clientCA"`
}

// Auth configures how clients are authenticated and which rights they have. By
// default everybody may do everything. Once an authenticator or a rule is
// configured, requests are refused unless a rule allows them.
type Auth struct {
	// Tokens is the path of a file with names and the hashes of their
	// tokens.
	Tokens     string         `json:"tokens"`
	Kubernetes KubernetesAuth `json:"kubernetes"`
	Rules      []access.Rule  `json:"rules"`
	OIDC       OIDCAuth       `json:"oidc"`
	Limits     []access.Limit `json:"limits"`
}

// KubernetesAuth accepts the tokens of service accounts.
type KubernetesAuth struct {
	// Audience is the audience that service account tokens must have. If it is empty, they are refused.
	Audience string `json:"audience"`
	// Verify is VerifyByReview or VerifyByKeys.
	Verify string `json:"verify"`
	// Issuers are the API server's --service-account-issuer values after the first,
	// separated by commas. Only `verify: keys` needs them.
	Issuers string `json:"issuers"`
}

// HasIdentities reports whether clients can, and therefore must, identify
// themselves.
func (c *Config) HasIdentities() bool {
	return c.hasAuthenticator() || len(c.Auth.Rules) > 0
}

// Kubernetes selects the API server. If both fields are empty, journald uses
// the configuration of its pod, or the default kubeconfig outside of a cluster.
type Kubernetes struct {
	Kubeconfig string `json:"kubeconfig"`
	Context    string `json:"context"`
}

// ZooKeeper selects the ZooKeeper servers. journald connects to them when it
// needs the first target there.
type ZooKeeper struct {
	// Servers are the addresses (host:port). The last one may end with a
	// chroot path.
	Servers []string `json:"servers"`
	// SessionTimeout is the timeout of a ZooKeeper session. If a server
	// sends nothing for two thirds of it, journald connects to another one.
	SessionTimeout policy.Duration `json:"sessionTimeout"`
	// ACL sets the permissions of new nodes: OpenACL or DigestACL.
	ACL string `json:"acl"`
	// Credentials is the path of a file with user:password. It is needed
	// for DigestACL.
	Credentials string `json:"credentials"`
	// TLS is used if one of its files is set.
	TLS TLS `json:"tls"`
}

// Permissions of the ZooKeeper nodes that journald creates. Everybody can read
// them.
const (
	OpenACL   = "open"   // everybody can change the nodes
	DigestACL = "digest" // only the configured user can change the nodes
)

// Seal configures the signing key for checkpoints, which reveal changes of the
// journal.
type Seal struct {
	// Key is the path of the signing key. If the file doesn't exist,
	// journald creates it. The default is seal.key in the data directory.
	Key string `json:"key"`
}

// SealKey returns the path of the signing key.
func (c *Config) SealKey() string { return cmp.Or(c.Seal.Key, filepath.Join(c.Data, "seal.key")) }

// Metrics configures /metrics.
type Metrics struct {
	// MaxSeries is the maximum number of components, and of targets, that
	// have their own time series.
	MaxSeries int `json:"maxSeries"`
}

// Defaults apply to groups that are not in the configuration, and to settings
// that a group doesn't have.
type Defaults struct {
	Policy policy.Policy `json:"policy"`
}

// Group configures a set of components that share their candidates, such as one
// Flink cluster: how its leaders are elected (Policy), and where they are
// published or observed (Targets).
type Group struct {
	Name    string           `json:"name"`
	Policy  policy.Policy    `json:"policy"`
	Targets []journal.Target `json:"targets"`
}

// Default returns the configuration that applies if nothing is set: a single
// instance on loopback, with an embedded NATS server.
func Default() Config {
	return Config{
		Listen: "127.0.0.1:8086",
		Data:   "./data",
		Auth:   defaultAuth(),
		Log:    Log{Level: "info", Format: "text"},
		NATS:   NATS{Embedded: true, Replicas: 1},
		ZooKeeper: ZooKeeper{
			Servers:        []string{"127.0.0.1:2181"},
			SessionTimeout: policy.Duration(10 * time.Second),
			ACL:            OpenACL,
		},
		Observe:   Observe{Patroni: ObservePatroni{Store: "etcd", Namespace: "/service"}},
		Archive:   Archive{Interval: policy.Duration(10 * time.Second)},
		Retention: Retention{DelistAfter: policy.Duration(7 * 24 * time.Hour)},
		Cleanup:   Cleanup{After: policy.Duration(10 * time.Minute)},
		Metrics:   Metrics{MaxSeries: 1000},
		Defaults:  Defaults{Policy: policy.Default()},

		Notifications: defaultNotifications(),
	}
}

// Settings returns the settings of the groups for the projector.
func (c *Config) Settings() projector.Settings {
	s := projector.Settings{
		Defaults: c.Defaults.Policy,
		Groups:   make(map[string]projector.Group, len(c.Groups)),
	}
	for _, g := range c.Groups {
		s.Groups[g.Name] = projector.Group{Policy: g.Policy, Targets: g.Targets}
	}
	return s
}

// setInstance sets the default name of the instance: the host name and the
// port, which is different for each instance on a host.
func (c *Config) setInstance() error {
	if c.Instance != "" {
		return nil
	}

	host, err := os.Hostname()
	if err != nil {
		return &Problem{
			Key:  "instance",
			Text: "is not set, and the host name is unknown: " + err.Error(),
		}
	}
	_, port, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return nil //nolint:nilerr // checker.listen reports the invalid address
	}
	c.Instance = host + "-" + cmp.Or(port, "0")
	return nil
}
