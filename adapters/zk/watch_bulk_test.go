//go:build servers && !race

package zk_test

import (
	"fmt"
	"testing"

	gozk "github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// TestRenewalsAreNotReported writes a thousand nodes in each round. All but one
// keep their data, and only that one may be reported.
func TestRenewalsAreNotReported(t *testing.T) {
	const nodes, rounds = 1000, 20
	w := newWorkspace(t, func(o *zk.Options) { o.SessionTimeout = longSessionTimeout }) // such a write may take seconds
	w.create(w.base+"/leaders", "", gozk.FlagPersistent)
	all := func(s *journal.Target) {
		for n := range nodes {
			s.Components = append(s.Components, fmt.Sprint("web-", n))
		}
		s.Observe = true
	}
	addresses := make([]string, nodes)
	write := func(op func(path string, data []byte) any) {
		t.Helper()
		ops := make([]any, nodes)
		for n, address := range addresses {
			ops[n] = op(fmt.Sprint(w.base, "/leaders/web-", n), encodeJSON(t, *leader(address)))
		}
		_, err := w.direct.Multi(ops...)
		require.NoError(t, err)
	}
	write(func(path string, data []byte) any {
		return &gozk.CreateRequest{Path: path, Data: data, Acl: gozk.WorldACL(gozk.PermAll)}
	})
	obs := w.watch(w.target(zk.JSON, "/leaders/{component}", all))
	for range nodes {
		obs.next()
	}
	for n := range rounds {
		addresses[n] = "http://next"
		write(func(path string, data []byte) any { return &gozk.SetDataRequest{Path: path, Data: data, Version: -1} })
		o := obs.next()
		require.Equal(t, projector.Observation{Component: fmt.Sprint("web-", n), Revision: o.Revision, Entry: leader("http://next")}, o)
	}
	require.Empty(t, obs.received)
}
