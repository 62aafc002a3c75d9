//go:build chaos

package chaos_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	healthyGroup  = "healthy"  // the default policy; candidates know all members
	agentGroup    = "agents"   // the same, with processes of `journald agent`
	pinnedGroup   = "pinned"   // the shortest lease; each candidate knows one member
	externalGroup = "external" // the writers' events

	healthyComponents = 20
	pinnedComponents  = 3
	candidatesEach    = 3

	pinnedLease = 10 * time.Second
	// A pinned leader uses most of the third of its lease that it has to stop.
	pinnedStop = 2 * time.Second

	// The time between two writes through one member. A shorter pause of writes does not show.
	usualProbes = 500 * time.Millisecond
	closeProbes = 100 * time.Millisecond
)

// worker is a candidate for one component.
type worker struct {
	c         *cluster
	component *component
	name      string
	servers   []*host
	priority  int
	overNATS  bool

	mu           sync.Mutex
	waitingSince time.Time // for a renewal that it first tried as a healthy leader
}

// startWorkload starts the candidates, and a writer for each known host.
func (c *cluster) startWorkload() {
	for i := range healthyComponents + pinnedComponents {
		group := healthyGroup
		if i >= healthyComponents {
			group = pinnedGroup
		}
		component := c.history.add(group, fmt.Sprint("c", i))
		for j := range candidatesEach {
			w := &worker{c: c, component: component, name: workerName(group, i, j), servers: rotated(c.known, i+j), overNATS: i%2 == 1}
			if group == pinnedGroup {
				// Its term has to move when its member is lost.
				w.servers, w.priority = w.servers[:1], candidatesEach-j
			}
			delay := c.upTo(3 * time.Second) // spreads the renewals
			c.running.Go(func() {
				c.pause(delay)
				c.system.campaign(w)
			})
		}
	}

	for _, h := range c.known {
		n := 0
		c.every(closeProbes, func() {
			if c.system.write(h, n) {
				c.meter.noteWrite()
				n++
			}
			if !c.probesClosely.Load() {
				c.pause(usualProbes - closeProbes)
			}
		})
	}
}

func workerName(group string, component, candidate int) string {
	return fmt.Sprintf("%s-%d-%d", group, component, candidate)
}

func rotated(hosts []*host, by int) []*host {
	return slices.Concat(hosts[by%len(hosts):], hosts[:by%len(hosts)])
}

// lead does the leader's work until ctx ends.
func (w *worker) lead(ctx context.Context, session string, epoch uint64) {
	w.c.history.begin(w.component, w.name, session, epoch)
	<-ctx.Done()
	if w.component.group == pinnedGroup {
		w.c.pause(pinnedStop)
	}
	w.c.history.end(w.component, w.name, context.Cause(ctx))
}

// renew measures an attempt to renew the worker's lease.
func (w *worker) renew(attempt func() bool) {
	sent := time.Now()
	isWatched := w.component.isHealthy() && w.c.history.leads(w.component, w.name)
	succeeded := attempt()

	w.mu.Lock()
	defer w.mu.Unlock()
	if isWatched && w.waitingSince.IsZero() {
		w.waitingSince = sent
	}
	if !w.waitingSince.IsZero() {
		w.c.meter.note(figures{noRenewal: time.Since(w.waitingSince)})
	}
	if succeeded {
		w.waitingSince = time.Time{}
		w.c.history.renewed(w.component, w.name, sent)
	}
}

// send returns the status and the body of the response, or 0 without one. With
// a body the request is a POST.
func send(web *http.Client, url, token, body string) (status int, answer []byte) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0, nil
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := web.Do(request)
	if err != nil {
		return 0, nil
	}
	defer response.Body.Close()
	if answer, err = io.ReadAll(response.Body); err != nil {
		return 0, nil
	}
	return response.StatusCode, answer
}
