//go:build servers

package fleet_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// pager receives the critical alerts and findings.
type pager struct {
	url   string
	mu    sync.Mutex
	pages []string
}

func newPager(b *testing.B) *pager {
	b.Helper()
	p := &pager{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		if err != nil {
			w.WriteHeader(http.StatusServiceUnavailable) // journald repeats it
		} else if strings.Contains(string(text), `"severity":"critical"`) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.pages = append(p.pages, string(text))
		}
	}))
	b.Cleanup(server.Close)
	p.url = server.URL
	return p
}

// config continues the list of groups.
func (p *pager) config() string {
	return fmt.Sprintf("  - {name: lost, policy: {leaderlessAfter: 1s}}\n"+
		"notifications: {receivers: [{name: pager, kind: webhook, url: %q, events: [alert, journald]}]}\n", p.url)
}

// requireSilence causes a true page, which must be the first.
func (p *pager) requireSilence(f *fleet) {
	const term = `"group":"lost","component":"c","candidate":"a","session":"s"`
	f.reporting = f.ctx
	f.post("/v1/events", fmt.Sprintf(`[{"kind":"grant",%s},{"kind":"confirm",%[1]s,"address":"a","attempt":1},`+
		`{"kind":"revoke",%[1]s,"reason":"lost"}]`, term), time.Minute)
	var pages []string
	patiently.Until(f.b, "the true page has arrived", func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		pages = slices.Clone(p.pages)
		return len(pages) > 0
	})
	require.Contains(f.b, pages[0], `"group":"lost"`)
	require.Equal(f.b, 1, strings.Count(strings.Join(pages, ""), `"severity":"critical"`), pages)
}
