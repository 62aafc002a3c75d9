//go:build release

package cluster_test

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// pager is a webhook that keeps the critical alerts of each group, and their all-clears.
type pager struct {
	url string

	mu       sync.Mutex
	sequence uint64
	pages    map[string][]string
}

type notification struct {
	Kind, Group, Alert, Severity, Text string
	Sequence                           uint64
}

func newPager(t *testing.T) *pager {
	p := &pager{pages: map[string][]string{}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct {
			Data struct{ Notifications []notification }
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			t.Errorf("the pager can't read a message: %v", err)
		}
		for _, n := range message.Data.Notifications {
			if n.Severity == "critical" {
				t.Log(n.Group, n.Text)
				p.add(&n)
			}
		}
	}))
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "10.200.0.254:0") // see cluster.sh
	require.NoError(t, err)
	require.NoError(t, server.Listener.Close())
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

func (p *pager) add(n *notification) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n.Sequence <= p.sequence {
		return // it was sent again
	}
	if n.Kind == "resolved" {
		n.Alert = "all-clear"
	}
	p.sequence, p.pages[n.Group] = n.Sequence, append(p.pages[n.Group], n.Alert)
}

func (p *pager) of(group string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.pages[group], ", ")
}
