//go:build servers

package failover_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/testenv/wait"
)

// BenchmarkCampaignHandOver measures the time from a leader's resignation, or from an operator's transfer, until
// the successor works. Clients of the route campaign take turns with Go candidates, which are the baseline.
func BenchmarkCampaignHandOver(b *testing.B) {
	for _, way := range []string{"resign", "transfer"} {
		b.Run(way, func(b *testing.B) {
			all := newCandidates(b, bin.Start(b, serveArgs(b, "defaults: {policy: {"+managed+", flapping: 1000}}")...))
			defer all.stop()
			var took [2][]time.Duration
			var leave [2]func()
			for i := range handOvers/2 + 1 {
				for kind, add := range []func(name, component string) func(){all.addCaller, all.add} {
					name, component := fmt.Sprint("k", kind, "-", i), fmt.Sprint("c", kind)
					former := leave[kind]
					if leave[kind] = add(name, component); former == nil {
						<-all.leads
						continue
					}
					wait.Until(b, "the successor has joined", func() bool {
						var s struct {
							Joined bool `json:"joined"`
						}
						return web.Get(all.ctx, all.p.URL()+"/v1/groups/g/candidates/"+name, &s) == nil && s.Joined
					})
					sleep.For(b.Context(), 100*time.Millisecond)
					began := time.Now()
					if way == "transfer" {
						order := map[string]string{"to": name, "actor": "a", "reason": "r"}
						all.running.Go(func() { all.post(all.ctx, component+"/transfer", order) })
					} else {
						former()
					}
					require.Equal(b, name, wait.Receive(b, "the successor works", all.leads))
					took[kind] = append(took[kind], time.Since(began))
					former()
				}
			}
			compare(b, "p50", percentile(took[0], 50), percentile(took[1], 50))
			compare(b, "p90", percentile(took[0], 90), percentile(took[1], 90))
		})
	}
}

func (c *candidates) addCaller(name, component string) (leave func()) {
	ctx, leave := context.WithCancel(c.ctx)
	c.running.Go(func() {
		request := api.Campaign{Candidate: name, Incarnation: "1", WaitMs: 1000}
		for ctx.Err() == nil {
			answer := c.post(ctx, component+"/campaign", request)
			if answer.Leads && request.Epoch == 0 {
				c.leads <- name
			}
			request.Cursor, request.Epoch = answer.Cursor, answer.Epoch
		}
		c.post(c.ctx, component+"/resign", api.Resignation{Candidate: name, Incarnation: "1"})
	})
	return leave
}

func (c *candidates) post(ctx context.Context, path string, request any) (answer api.CampaignResult) {
	body, err := json.Marshal(request)
	if err == nil {
		body, err = web.Do(ctx, http.MethodPost, c.p.URL()+"/v1/groups/g/components/"+path, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	if err != nil && ctx.Err() == nil {
		c.b.Error(err)
	}
	return answer
}
