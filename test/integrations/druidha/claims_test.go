//go:build servers

package druidha_test

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"
)

const requestTimeout = 2 * time.Second

// claim is an interval in which a node answered every poll as the leader. It
// certainly led from firstReply to lastRequest, and perhaps a little longer.
type claim struct {
	firstRequest time.Time
	firstReply   time.Time
	lastRequest  time.Time
	lastReply    time.Time
	open         bool // the node has not denied leadership since
}

// claims records the leadership that one node reports through its API. A node
// that does not respond may still lead, so only a denial or the exit of its
// process ends a claim.
type claims struct {
	client http.Client
	url    string

	mu  sync.Mutex
	all []claim
}

// follow polls the node until ctx is done.
func (c *claims) follow(ctx context.Context, interval time.Duration) {
	c.client.Timeout = requestTimeout
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		sent := time.Now()
		leads, err := c.queryIsLeader(ctx)
		if err == nil {
			c.add(sent, time.Now(), leads)
		}
	}
}

func (c *claims) queryIsLeader(ctx context.Context) (leads bool, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url, nil)
	if err != nil {
		return false, err
	}
	response, err := c.client.Do(request)
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return response.StatusCode == http.StatusOK, err
}

func (c *claims) add(sent, received time.Time, leads bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := len(c.all) - 1
	switch open := last >= 0 && c.all[last].open; {
	case open && leads:
		c.all[last].lastRequest, c.all[last].lastReply = sent, received
	case open:
		c.all[last].open = false
	case leads:
		c.all = append(c.all, claim{
			firstRequest: sent,
			firstReply:   received,
			lastRequest:  sent,
			lastReply:    received,
			open:         true,
		})
	}
}

// end closes the open claim after the node's process has exited.
func (c *claims) end() {
	now := time.Now()
	c.add(now, now, false)
}

func (c *claims) list() []claim {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]claim(nil), c.all...)
}

// leads returns the node's open claim, if any.
func (c *claims) leads() (claim, bool) {
	all := c.list()
	if len(all) == 0 || !all[len(all)-1].open {
		return claim{}, false
	}
	return all[len(all)-1], true
}

// overlap returns the longest time for which both nodes certainly led.
func overlap(a, b []claim) (longest time.Duration) {
	for _, x := range a {
		for _, y := range b {
			from, to := x.firstReply, x.lastRequest
			if y.firstReply.After(from) {
				from = y.firstReply
			}
			if y.lastRequest.Before(to) {
				to = y.lastRequest
			}
			longest = max(longest, to.Sub(from))
		}
	}
	return longest
}
