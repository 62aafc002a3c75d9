package backends

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/journal"
)

// Credentials are read from a file, and never printed.
func TestZooKeeperCredentials(t *testing.T) {
	name := filepath.Join(t.TempDir(), "zk")
	z := &config.ZooKeeper{Servers: []string{"127.0.0.1:2181"}, ACL: config.DigestACL, Credentials: name}
	_, err := zookeeperOptions(z, slog.New(slog.DiscardHandler))
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, err, "zookeeper.credentials: ")
	for _, text := range []string{"", "hunter2", "journald:", ":hunter2", "journald:hunter2\nagain:hunter2\n"} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		_, err := zookeeperOptions(z, slog.New(slog.DiscardHandler))
		require.ErrorContains(t, err, "must have one line with user:password")
		require.NotContains(t, err.Error(), "hunter2")
	}
	require.NoError(t, os.WriteFile(name, []byte("journald:hunter2\n"), 0o600))
	o, err := zookeeperOptions(z, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.Equal(t, "journald:hunter2", o.Digest)

	_, err = zookeeperOptions(&config.ZooKeeper{ACL: config.DigestACL, Credentials: "bob:Secret1"}, nil)
	require.ErrorContains(t, err, "zookeeper.credentials: open ***:", "the credentials stand in place of their file")
}

// Targets share one client. Invalid targets are refused with a reason.
func TestTargetsShareClient(t *testing.T) {
	c := NewTargets(t.Context(), new(config.Default()), slog.New(slog.DiscardHandler))
	defer c.Close()
	spec := journal.Target{Name: "zk", Kind: zk.Kind, Layout: zk.Latch, Path: "/leaders/{component}"}
	_, err := c.Connect("a", spec)
	require.NoError(t, err)
	first := c.clients["zookeeper"]
	_, err = c.Connect("b", spec)
	require.NoError(t, err)
	require.Same(t, first, c.clients["zookeeper"])
	spec.Layout = "yaml"
	_, err = c.Connect("b", spec)
	require.ErrorContains(t, err, `layout "yaml" is none of`)
	spec.Kind = "zookeeper"
	_, err = c.Connect("b", spec)
	require.ErrorContains(t, err, `unknown kind "zookeeper"; this version has k8s/configmap, k8s/lease, k8s/election, zk`)
}
