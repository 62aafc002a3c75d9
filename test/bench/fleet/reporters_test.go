//go:build servers

package fleet_test

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/test/testenv/journald"
)

// A fleet gives up, and fails its benchmark, after this time or if one change takes this many requests.
const (
	maxTime  = 25 * time.Minute
	maxTries = 300
)

// fleet is a journald with one reporter for each component. The reporters speak only at a change, and follow the loop of the guide.
type fleet struct {
	b          *testing.B
	ctx        context.Context //nolint:containedctx // the life of the fleet
	reporting  context.Context //nolint:containedctx // may end before
	giveUp     context.CancelCauseFunc
	servers    instances
	components int
	lines      lines
	cursors    []string

	serial, failed, timedOut, putOff atomic.Int64

	mu       sync.Mutex
	recorded []time.Time // when each change was done
}

// setup has what a fleet may need beyond one instance.
type setup struct {
	servers int
	to      *place // of each group's target
	config  string // follows the groups
	args    []string
}

func newFleet(b *testing.B, components int, s setup) *fleet {
	b.Helper()
	var text strings.Builder
	text.WriteString("profiling: true\ndefaults: {policy: {flapping: 1000, leaderlessAfter: 30m, " +
		"lease: {duration: 30m, renewEvery: 10m}, health: {staleAfter: 1h}}}\ngroups:\n" + managedGroup())
	for g := range components / perGroup {
		target := ""
		if s.to != nil {
			target = s.to.target(g)
		}
		fmt.Fprintf(&text, "  - {name: g%d, targets: [%s]}\n", g, target)
	}
	f := &fleet{
		b: b, components: components, cursors: make([]string, components),
		servers: startInstances(b, max(s.servers, 1), text.String()+s.config, s.args...),
	}
	ctx, cancel := context.WithTimeout(b.Context(), maxTime)
	b.Cleanup(cancel)
	f.ctx, f.giveUp = context.WithCancelCause(ctx)
	f.reporting = f.ctx
	f.lines = newLines(b, f.servers.urls(), max(components, calmly))
	f.awaitRest()
	return f
}

// awaitRest waits until journald uses hardly any processor time.
func (f *fleet) awaitRest() {
	little := 20*time.Millisecond + time.Duration(f.components)*3*time.Microsecond
	for before := -time.Hour; f.servers.cpu()-before > little; sleep.For(f.ctx, 500*time.Millisecond) {
		require.NoError(f.b, context.Cause(f.ctx))
		before = f.servers.cpu()
	}
}

// repeat calls try until it is done.
func (f *fleet) repeat(try func() (pause time.Duration, isDone bool)) {
	for range maxTries {
		if f.reporting.Err() != nil {
			return
		}
		pause, isDone := try()
		if isDone {
			f.mu.Lock()
			f.recorded = append(f.recorded, time.Now())
			f.mu.Unlock()
			return
		}
		sleep.For(f.reporting, pause)
	}
	f.giveUp(fmt.Errorf("a change is not done after %d requests", maxTries))
}

// try sends a request. After a failure, which it counts apart from the reporter's timeouts, it returns the guide's pause.
func (f *fleet) try(path, body string, timeout time.Duration) (answer []byte, pause time.Duration) {
	answer, err := f.lines.post(f.ctx, path, body, timeout)
	if err == nil {
		return answer, 0
	}
	if problem, ok := errors.AsType[net.Error](err); ok && problem.Timeout() {
		f.timedOut.Add(1)
	} else if f.failed.Add(1) == 1 {
		f.b.Log("the first failure:", err)
	}
	return nil, time.Second - rand.N(time.Second/2)
}

func (f *fleet) post(path, body string, timeout time.Duration) {
	f.repeat(func() (time.Duration, bool) {
		_, pause := f.try(path, body, timeout)
		return pause, pause == 0
	})
}

func lockOf(round int) string {
	return fmt.Sprintf(`"session":"s%d","lock":{"kind":"zk","revision":%[1]d}`, round)
}

// reporter tells journald that the lock of component i is held in a round, or lost.
type reporter func(f *fleet, i, round int, holds bool)

func (f *fleet) byLockReport(i, round int, holds bool) {
	state := `"reason":"lost"`
	if holds {
		state = lockOf(round)
	}
	f.repeat(func() (time.Duration, bool) {
		text, pause := f.try(fmt.Sprintf("/v1/groups/g%d/components/c%d/lock", i/perGroup, i%perGroup), fmt.Sprintf(
			`{"candidate":"a%d","incarnation":"1","address":%q,"cursor":%q,"serial":%d,%s}`,
			i%perGroup, address(round), f.cursors[i], f.serial.Add(1), state), 5*time.Second)
		if pause > 0 {
			return pause, false
		}
		var answer protocol.LockResult
		if err := json.Unmarshal(text, &answer); err != nil {
			f.giveUp(err)
		}
		f.cursors[i], pause = answer.Cursor, time.Duration(answer.AskAgainInMs)*time.Millisecond
		if strings.Contains(answer.Reason, "not recorded yet") {
			f.putOff.Add(1)
			return pause, false
		}
		return pause, pause > time.Minute // until its next heartbeat
	})
}

func (f *fleet) byEvents(i, round int, holds bool) {
	group, candidate := fmt.Sprintf(`"group":"g%d"`, i/perGroup), fmt.Sprintf(`"candidate":"a%d"`, i%perGroup)
	about := fmt.Sprintf(`%s,"component":"c%d",%s`, group, i%perGroup, candidate)
	events := fmt.Sprintf(`{"kind":"revoke",%s,"session":"s%d","reason":"lost"}`, about, round)
	if holds {
		events = fmt.Sprintf(`{"kind":"grant",%s,%s,"follows":"*"},{"kind":"confirm",%[1]s,"session":"s%[3]d","address":%q,"attempt":1}`,
			about, lockOf(round), round, address(round))
	}
	if holds && round == 1 {
		events = fmt.Sprintf(`{"kind":"join",%s,%s,"incarnation":"1","components":["c%d"]},%s`, group, candidate, i%perGroup, events)
	}
	f.post("/v1/events", "["+events+"]", 30*time.Second)
}

// takeovers returns the number of times that an instance has become active. One that started late has not counted the first.
func (f *fleet) takeovers() (most int) {
	for _, url := range f.servers.urls() {
		text, err := journald.NewClient().Do(f.b.Context(), http.MethodGet, url+"/metrics", nil)
		require.NoError(f.b, err)
		if _, count, found := bytes.Cut(text, []byte(`journald_events_appended_total{kind="takeover"} `)); found {
			var n int
			_, err = fmt.Sscan(string(count), &n)
			require.NoError(f.b, err)
			most = max(most, n)
		}
	}
	return most
}
