package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSettingsOfObservedStores(t *testing.T) {
	for settings, want := range map[string]string{
		"etcd: {group: x}": "observe.etcd: prefix is missing",
		"etcd: {servers: ['x:secret@a:1'], prefix: /}": "observe.etcd: server \"***@a:1\" of etcd: not a URL",
		"consul: {servers: ['ftp://a']}":               "observe.consul: server \"ftp://a\" of Consul: not a URL",
		"zookeeper: {path: druid}":                     `observe.zookeeper: path "druid" does not begin with /`,
		"zookeeper: {path: /a, exclude: [/a/b]}":       `exclude: "/a/b" is no pattern of a path below /a`,
		"consul: {exclude: ['[']}":                     `observe.consul: exclude: "[" is no pattern`,
		"patroni: {store: zk}":                         `observe.patroni: store "zk" is none of etcd, consul, zookeeper`,
	} {
		name := filepath.Join(t.TempDir(), "journald.yaml")
		require.NoError(t, os.WriteFile(name, []byte("observe: {"+settings+"}\n"), 0o600))
		r := call(t.Context(), "", nil, "config", "validate", name)
		require.Contains(t, r.err+r.out, want)
		require.NotContains(t, r.err+r.out, "secret")
	}
	r := call(t.Context(), "", []string{"JOURNALD_OBSERVE_ETCD_SERVERS=http://root:secret@a:2379", "JOURNALD_OBSERVE_ETCD_PREFIX=/"}, "config", "show")
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.out, "http://***@a:2379")
}
