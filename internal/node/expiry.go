package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nkeys"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/lib/validity"
)

const (
	expiryInterval    = 2 * time.Second
	servedCertificate = "tls.cert"
)

// expiries follows the ends of the certificates and tokens with which journald serves and connects.
type expiries struct {
	instance    string
	credentials []credential
	overdue     atomic.Pointer[[]api.Concern]
}

// credential is a certificate or a token. Anybody may read a check, so it goes by its configuration key, and not by a path or a name.
type credential struct {
	finding, key string
	read         func() (validity.Period, error)
	period       validity.Period // by the last read that succeeded
}

// newExpiries takes the settings of the start, since a reload changes the content of the files, but not their paths.
func (n *Node) newExpiries() *expiries {
	c := &n.config.Settings.Config
	e := &expiries{instance: c.Instance}
	e.addCertificate(servedCertificate, c.TLS.Cert, c.TLS.Key)
	e.addAuthorities("tls.clientCA", c.TLS.ClientCA)
	e.addAuthorities("nats.cluster.ca", c.NATS.Cluster.CA)
	e.addAuthorities("auth.oidc.ca", c.Auth.OIDC.CA)
	e.addAuthorities("archive.ca", c.Archive.CA)
	e.addToken("nats.credentials", c.NATS.Credentials)
	e.addToken("nats.systemCredentials", c.NATS.SystemCredentials)

	clients := backendTLS(c)
	for i, r := range c.Notifications.Receivers {
		key := fmt.Sprintf("notifications.receivers[%d]", i)
		clients[key+".tls"] = r.TLS
		e.addToken(key+".tokenFile", r.TokenFile)
	}
	for _, key := range slices.Sorted(maps.Keys(clients)) {
		e.addCertificate(key+".cert", clients[key].Cert, clients[key].Key)
		e.addAuthorities(key+".ca", clients[key].CA)
	}

	e.add(api.FindingCertificate, "kubernetes.kubeconfig", n.targets.KubernetesCertificate)
	e.add(api.FindingToken, "kubernetes.kubeconfig", n.targets.KubernetesToken)
	e.sample()
	return e
}

// backendTLS returns the files with which journald connects to NATS and to the backends, by configuration key.
func backendTLS(c *config.Config) map[string]config.TLS {
	return map[string]config.TLS{
		"nats.tls":            c.NATS.TLS,
		"zookeeper.tls":       c.ZooKeeper.TLS,
		"observe.etcd.tls":    c.Observe.Etcd.TLS,
		"observe.consul.tls":  c.Observe.Consul.TLS,
		"observe.patroni.tls": c.Observe.Patroni.TLS,
	}
}

func (e *expiries) add(finding, key string, read func() (validity.Period, error)) {
	e.credentials = append(e.credentials, credential{finding: finding, key: key, read: read})
}

func (e *expiries) addCertificate(key, certificate, privateKey string) {
	if certificate != "" {
		e.add(api.FindingCertificate, key, tlsfile.ValidityOfPair(certificate, privateKey))
	}
}

func (e *expiries) addAuthorities(key, path string) {
	if path != "" {
		e.add(api.FindingCertificate, key, tlsfile.ValidityOfAuthorities(path))
	}
}

// addToken takes a file with a bare token, or with the credentials of a NATS user.
func (e *expiries) addToken(key, path string) {
	if path == "" {
		return
	}
	e.add(api.FindingToken, key, func() (validity.Period, error) {
		text, err := utf8text.ReadSecret(path)
		if err != nil {
			return validity.Period{}, err
		}
		token, err := nkeys.ParseDecoratedJWT(text)
		return validity.OfToken(token), err
	})
}

func (e *expiries) run(ctx context.Context) error {
	for sleep.For(ctx, expiryInterval) {
		e.sample()
	}
	return nil
}

func (e *expiries) sample() {
	var overdue []api.Concern
	for i := range e.credentials {
		c := &e.credentials[i]
		// A file that can't be read has renewed nothing. The part that uses it reports the error.
		if period, err := c.read(); err == nil {
			c.period = period
		}
		if now := time.Now(); c.period.IsOverdue(now) || !c.period.IsValid(now) {
			overdue = append(overdue, e.concernOf(c))
		}
	}
	e.overdue.Store(&overdue)
}

func (e *expiries) concernOf(c *credential) api.Concern {
	now, verb, at, severity := time.Now(), "expires at", c.period.End, api.Warning
	switch {
	case now.Before(c.period.Start):
		verb, at = "is not valid before", c.period.Start
	case now.After(c.period.End):
		verb = "has expired at"
	}
	if c.key == servedCertificate && !c.period.IsValid(now) { // no client can connect
		severity = api.Critical
	}
	return api.Concern{Name: c.finding, Severity: severity, Instance: e.instance, Subject: c.key, Detail: fmt.Sprintf(
		"a %s in %s of %s %s %s; replace it, which needs no restart",
		c.finding, c.key, e.instance, verb, at.UTC().Format(time.RFC3339))}
}

func (e *expiries) concerns() []api.Concern { return *e.overdue.Load() }
