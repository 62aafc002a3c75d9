package config_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
)

func TestNATSPortsNeedProtection(t *testing.T) {
	const (
		tls     = "tls: {cert: c, key: k}\n"
		auth    = "auth: {tokens: t, rules: [{role: admin, to: ['token:a']}]}\n"
		clients = "nats: {listen: '0.0.0.0:4222'}"
		cluster = "nats: {cluster: {name: c, routes: ['nats://b:6222'], "
	)
	for _, c := range []struct{ text, problem string }{
		{tls + auth + clients, ""},
		{tls + clients, "configure tls and auth"},
		{auth + clients, "configure tls and auth"},
		{tls + auth + cluster + "listen: '0.0.0.0:6222', ca: ca}}", ""},
		{tls + cluster + "listen: '0.0.0.0:6222'}}", "configure tls and nats.cluster.ca"},
		{auth + cluster + "listen: '127.0.0.1:6222'}}", "nats.cluster.ca: is missing"},
		{auth + cluster + "listen: '0.0.0.0:6222'}}\ninsecure: true", ""},
		{cluster + "listen: '0.0.0.0:6222', ca: ca}}", "nats.cluster.ca: needs tls.cert"},
		{"nats: {domain: hub}", "nats.domain: is for nats.url only"},
		{"nats: {url: a, maxBytes: 1GiB, domain: a.b}", "nats.domain: is not a name"},
		{"nats: {url: a, maxBytes: 1GiB, inboxPrefix: 'team.>'}", "nats.inboxPrefix: is not a subject"},
		{"nats: {url: a, maxBytes: 1GiB, inboxPrefix: team.}", "nats.inboxPrefix: is not a subject"},
		{"nats: {identities: true}", "needs auth.rules"},
	} {
		file := filepath.Join(t.TempDir(), "journald.yaml")
		require.NoError(t, os.WriteFile(file, []byte(c.text), 0o600))
		_, err := config.Load(config.Sources{File: file})
		if c.problem == "" {
			require.NoError(t, err, c.text)
		} else {
			require.ErrorContains(t, err, c.problem, c.text)
		}
	}
}

func TestClusterHasThreeReplicasByDefault(t *testing.T) {
	const cluster = "cluster: {name: c, listen: '127.0.0.1:6222', routes: ['nats://127.0.0.1:6223']}"
	for text, want := range map[string]int{"": 1, cluster: 3, cluster + ", replicas: 1": 1} {
		e, err := load(t, "nats: {"+text+"}")
		require.NoError(t, err)
		require.Equal(t, want, e.NATS.Replicas, text)
	}
}

func TestIsOnLoopback(t *testing.T) {
	for text, want := range map[string]bool{
		"":                        true,
		"listen: '[::1]:8086'":    true,
		"listen: ':8086'":         false,
		"nats: {listen: ':4222'}": false,
		"nats: {maxBytes: 1GiB, url: 'nats://a:b@localhost:4222'}":            true,
		"nats: {maxBytes: 1GiB, url: 'nats://127.0.0.1,nats://nats.example'}": false,
	} {
		e, err := load(t, "insecure: true\n"+text)
		require.NoError(t, err)
		require.Equal(t, want, e.IsOnLoopback(), text)
	}
}
