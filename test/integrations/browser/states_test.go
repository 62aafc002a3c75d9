//go:build servers

package browser_test

import (
	"testing"
	"time"
)

// TestPageSaysWhatTheCommandLineSays runs states.mjs. Three hours ago a took over three components. An hour ago
// shop/lost has lost its leader, and b has taken over shop/moved.
func TestPageSaysWhatTheCommandLineSays(t *testing.T) {
	h := newHistory(t, time.Now().Add(-3*time.Hour))
	h.lead("shop", "a", "lost", "moved", "steady")
	h.wait(2 * time.Hour)
	h.end("shop", "lost", "lost")
	h.lead("shop", "b", "moved")
	h.wait(time.Minute)
	config := writeFile(t, `
groups:
  - {name: managed, policy: {election: managed, lease: {duration: 6s, renewEvery: 1s}}}
  - {name: locks, policy: {lease: {duration: 6s, renewEvery: 1s}, health: {staleAfter: 1h}}}
  - {name: silent, policy: {lease: {duration: 6s, renewEvery: 1s}, leaderlessAfter: 5s, health: {staleAfter: 10s}}}
  - {name: guarded, policy: {approvals: {orders: [withdraw], within: 1h}}}
  - {name: unheard, policy: {health: {staleAfter: 1s}}}
`)
	runScript(t, "states.mjs", program.Start(t, "--data", h.imported(), "--config", config).URL(), program.Command(t.Context()).Path)
}
