//go:build servers

package zk_test

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/projector"
)

// A server without a quorum accepts connections, and closes them.
func TestOneNameForTheEnsemble(t *testing.T) {
	serving, port, err := net.SplitHostPort(single.Servers(t)[0])
	require.NoError(t, err)
	cutOff, err := net.Listen("tcp", "127.0.0.2:"+port)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cutOff.Close()) })
	go func() {
		for {
			if conn, err := cutOff.Accept(); err != nil || conn.Close() != nil {
				return
			}
		}
	}()
	for range 4 {
		w := newWorkspace(t, func(o *zk.Options) {
			o.Servers = []string{"zk.test:" + port}
			o.ResolveTo("127.0.0.2", serving)
		})
		w.push(w.target(zk.JSON, "/{component}"), document(7, "web", leader("http://web-1")))
	}
}

func owned(owner string, doc *projector.Document) *projector.Document {
	doc.Owner = owner
	return markFresh(doc)
}

// Production has the same names of group and target, and is upgraded after staging.
func TestSeparatePathsShareNothing(t *testing.T) {
	w := newWorkspace(t)
	production, staging := w.target(zk.JSON, "/production/{component}"), w.target(zk.JSON, "/staging/{component}")
	for i, owner := range []string{"", "", "production", "production"} {
		w.push(production, owned(owner, document(uint64(5+i), "web", leader("http://production"))))
		w.push(staging, owned("staging", document(uint64(900+i), "web", leader("http://staging"))))
	}
	exists, _, err := w.direct.Exists("/leadership-journal" + w.base + "/zk/web")
	require.NoError(t, err)
	require.False(t, exists, "an earlier version would go by this fence")
}

func TestRemovalSparesOthers(t *testing.T) {
	w := newWorkspace(t)
	target := w.target(zk.Flink, "/{component}")
	w.create(w.base+"/data", "theirs", 0)
	w.create(w.base+"/directory", "", 0)
	w.create(w.base+"/entry/connection_info", "", 0)
	later := map[string]string{"sibling": "/sibling/theirs", "child": "/child/connection_info/theirs"}
	results := map[string]error{"child": projector.ErrShared, "entry": projector.ErrShared}
	for _, component := range []string{"data", "directory", "entry", "sibling", "child", "plain"} {
		w.push(target, owned("blue", document(5, component, leader("http://web-1"))))
		if later[component] != "" {
			w.create(w.base+later[component], "", 0)
		}
		ended := owned("blue", document(6, component, nil))
		w.push(target, ended)
		require.ErrorIs(t, target.(projector.Remover).Remove(t.Context(), ended), results[component])
	}
	left, _, err := w.direct.Children(w.base)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"data", "directory", "entry", "sibling", "child"}, left)
}
