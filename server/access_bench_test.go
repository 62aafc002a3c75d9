package server_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/testenv/idp"
	"github.com/leadership-journal/journald/server"
)

// BenchmarkVerifiedRequest compares requests with and without identities, on one
// server and one connection. They alternate, so that other load hits both
// alike. The baseline sends no credentials.
func BenchmarkVerifiedRequest(b *testing.B) {
	provider := idp.New(b)
	control, tokens := newControl(b, access.Rule{Role: "admin", To: []string{"token:alice", "oidc-group:sre"}})
	control.Authenticators = append(control.Authenticators, oidcControl(provider).Authenticators...)
	control.Limits = access.Limits{{To: []string{"*"}, Requests: 1e6, Events: 1e6}}
	var current atomic.Pointer[access.Control]
	h := start(b, options{setUp: func(s *server.Server) { s.SetAccess(current.Load) }})
	h.appendAll(grantS1, confirmS1)
	for _, r := range []struct{ name, method, path, body string }{
		{"read", "GET", "/v1/groups/flink/components/rest/leader", ""},
		{"append", "POST", "/v1/events?wait=applied", confirmS1},
	} {
		for _, c := range []struct{ name, token string }{
			{"token", tokens["alice"]},
			{"jwt", provider.Token(idp.Claims{"padding": strings.Repeat("x", 500)})}, // 1 kB
		} {
			b.Run(r.name+"/"+c.name, func(b *testing.B) {
				measure := func(control *access.Control, headers ...string) time.Duration {
					current.Store(control)
					began := time.Now()
					a := h.do(r.method, r.path, "", r.body, headers...)
					took := time.Since(began)
					require.Less(b, a.status, 300, a.body)
					return took
				}
				var open, ignored, verified []time.Duration
				for b.Loop() {
					open = append(open, measure(nil))
					ignored = append(ignored, measure(nil, "Authorization", "Bearer "+c.token))
					verified = append(verified, measure(control, "Authorization", "Bearer "+c.token))
				}
				median := func(all []time.Duration) float64 { slices.Sort(all); return float64(all[len(all)/2]) }
				b.ReportMetric(median(open), "ns/op")
				b.ReportMetric(median(ignored)/median(open), "header/open")
				b.ReportMetric(median(verified)/median(open), "verified/open")
			})
		}
	}
}
