//go:build chaos

package chaos_test

import (
	"log"
	"slices"
	"sync"
	"time"
)

// maxStale is the documented limit for the age of an answer of 200.
const maxStale = 10 * time.Second

// history has the terms as the workers saw them, on one clock. It checks each
// term and each answer about a leader when it arrives.
type history struct {
	c   *cluster
	log *log.Logger

	mu         sync.Mutex
	components []*component
}

type component struct {
	group, name string
	terms       []*term // in the order in which they began
}

func (c *component) String() string { return c.group + "/" + c.name }

// isHealthy reports whether the candidates have the default policy, and know
// all members.
func (c *component) isHealthy() bool { return c.group == healthyGroup || c.group == agentGroup }

func (c *component) newest() *term {
	if len(c.terms) == 0 {
		return nil
	}
	return c.terms[len(c.terms)-1]
}

// term is the time in which a worker did the leader's work.
type term struct {
	holder, session       string
	epoch                 uint64
	began, renewed, ended time.Time
}

func (t *term) isOpen() bool { return t != nil && t.ended.IsZero() }

func newHistory(c *cluster) *history {
	return &history{c: c, log: log.New(c.openLog("terms"), "", c.log.Flags())}
}

func (h *history) add(group, name string) *component {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := &component{group: group, name: name}
	h.components = append(h.components, c)
	return c
}

// begin records that a worker starts to lead. A component has one leader at a
// time, and its epochs rise.
func (h *history) begin(c *component, holder, session string, epoch uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.log.Printf("%s: %s begins epoch %d", c, holder, epoch)
	if last := c.newest(); last != nil {
		if epoch <= last.epoch {
			h.c.failf("%s: epoch %d follows epoch %d", c, epoch, last.epoch)
		}
		if c.group == healthyGroup && holder != last.holder {
			h.c.meter.note(figures{failovers: 1})
		}
		if last.isOpen() {
			h.c.failf("%s: %s begins while %s still leads", c, holder, last.holder)
		} else if c.isHealthy() {
			h.c.meter.note(figures{noLeader: time.Since(last.ended)})
		}
	}
	if c.group == pinnedGroup {
		h.c.meter.note(figures{moved: 1})
	}
	c.terms = append(c.terms, &term{holder: holder, session: session, epoch: epoch, began: time.Now(), renewed: time.Now()})
}

// end records that a worker does not lead, or no longer.
func (h *history) end(c *component, holder string, cause any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range c.terms {
		if t.holder == holder && t.isOpen() {
			h.log.Printf("%s: %s ends epoch %d: %v", c, holder, t.epoch, cause)
			t.ended = time.Now()
			if c.isHealthy() {
				h.c.meter.note(figures{lost: 1})
			}
		}
	}
}

// renewed records a worker's successful renewal.
func (h *history) renewed(c *component, holder string, sent time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := c.newest(); t.isOpen() && t.holder == holder && sent.After(t.renewed) {
		t.renewed = sent
	}
}

func (h *history) leads(c *component, holder string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return c.newest().isOpen() && c.newest().holder == holder
}

// allLeadAfter reports whether each healthy component has a leader that has
// begun or renewed after since. The renewals of agents can't be seen.
func (h *history) allLeadAfter(since time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !slices.ContainsFunc(h.components, func(c *component) bool {
		t := c.newest()
		return c.isHealthy() && (!t.isOpen() || c.group == healthyGroup && t.renewed.Before(since))
	})
}

// reported records a term of an external election, once it is acknowledged.
func (h *history) reported(c *component, session string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c.terms = append(c.terms, &term{session: session, began: time.Now()})
}

// reading is an answer of 200 to a request for a leader.
type reading struct {
	from     *host
	cutOffAt *time.Time // of that host, when the request was sent
	sent     time.Time
	isStrong bool
	session  string
}

// flaw judges an answer by the terms that began before its request was sent.
// It returns the rule that the answer breaks, or "".
func (h *history) flaw(c *component, r reading) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(c.terms, func(t *term) bool { return t.session == r.session })
	if i < 0 || i+1 == len(c.terms) || r.sent.Before(c.terms[i+1].began) {
		return ""
	}

	age := r.sent.Sub(c.terms[i+1].began)
	h.c.meter.note(figures{stale: age})
	h.log.Printf("%s: %s names epoch %d, %s after its successor began (strong: %t)", c, r.from.name, c.terms[i].epoch, age, r.isStrong)
	switch {
	case r.isStrong:
		return "a strong read is stale"
	case age > maxStale:
		return "an answer is more than 10 s old"
	case r.cutOffAt != nil && c.terms[i].ended.After(*r.cutOffAt):
		// The leader worked until after the cut, so its lease protects the
		// reader. An external term has no lease, and no end in the history.
		return "it is cut off, and names a leader whose successor works"
	}
	return ""
}
