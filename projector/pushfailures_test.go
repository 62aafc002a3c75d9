package projector

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// newTestLogger returns a logger and its output at level Info and above.
func newTestLogger() (*slog.Logger, *bytes.Buffer) {
	var b bytes.Buffer
	return slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})), &b
}

// pushLogTest logs outcomes of pushes, a second apart.
type pushLogTest struct {
	*pushFailureLog
	t   *testing.T
	out *bytes.Buffer
	now time.Time
}

func newPushLogTest(t *testing.T) *pushLogTest {
	logger, out := newTestLogger()
	return &pushLogTest{newPushFailureLog(logger), t, out, time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)}
}

func (p *pushLogTest) push(component string, err error, rejected map[string]error) {
	doc := &Document{Sequence: 12, Entries: map[string]Entry{"rest": {}, "jobs": {}}}
	if component != "" {
		doc.Entries = map[string]Entry{component: {}}
	}
	p.log(p.t.Context(), Push{Object: Object{"g", "cm", component}, Document: doc}, Receipt{Revision: 7, Rejected: rejected}, err, p.now)
	p.now = p.now.Add(time.Second)
}

// requireLog checks the lines that were logged since the last call.
func (p *pushLogTest) requireLog(lines ...string) {
	p.t.Helper()
	want := ""
	if len(lines) > 0 {
		want = strings.Join(lines, "\n") + "\n"
	}
	require.Equal(p.t, want, p.out.String())
	p.out.Reset()
}

func TestLongFailureIsLoggedWhenItChanges(t *testing.T) {
	p := newPushLogTest(t)
	for i := range 100 {
		p.push("", fmt.Errorf("dial 10.0.0.1:%d: refused", 40000+i), nil)
	}
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 failures=1 error="dial 10.0.0.1:40000: refused"`)
	p.push("", ErrConflict, nil)
	p.requireLog()
	p.push("", errors.New("forbidden"), nil)
	p.push("", errors.New("forbidden"), nil)
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 failures=101 error=forbidden`)
	p.push("", nil, nil)
	p.push("", nil, nil)
	p.requireLog(`level=INFO msg="push recovered" group=g target=cm sequence=12 revision=7 failures=102 after=1m43s stillFailing=0`)
	p.push("", errors.New("forbidden"), nil)
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 failures=1 error=forbidden`)
	p.reset()
	p.push("", errors.New("forbidden"), nil)
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 failures=1 error=forbidden`)
}

// TestSameFailureOfManyObjectsIsLoggedOnce has a thousand objects fail in the
// same way, and one in another.
func TestSameFailureOfManyObjectsIsLoggedOnce(t *testing.T) {
	p := newPushLogTest(t)
	for range 3 {
		for i := range 1000 {
			p.push(fmt.Sprintf("job-%d", i), errors.New("unreachable"), nil)
		}
	}
	p.push("odd", errors.New("forbidden"), nil)
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 component=job-0 failures=1 error=unreachable`,
		`level=WARN msg="push failed" group=g target=cm sequence=12 component=odd failures=1 error=forbidden`)
	for i := range 1000 {
		p.push(fmt.Sprintf("job-%d", i), nil, nil)
	}
	p.requireLog(`level=INFO msg="push recovered" group=g target=cm sequence=12 revision=7 component=job-999 failures=3 ` +
		`after=50m1s stillFailing=1`)
	p.push("job-1", errors.New("unreachable"), nil)
	require.Contains(t, p.out.String(), "WARN", "a new failure of a kind that had recovered is logged")
}

func TestLoggedKindsAreLimited(t *testing.T) {
	p := newPushLogTest(t)
	name := func(i int) string { return "job-" + string(rune('a'+i/26)) + string(rune('a'+i%26)) }
	for i := range 600 {
		p.push(name(i), errors.New("no such object as "+name(i)), nil)
	}
	require.Equal(t, maxLoggedFailureKinds, strings.Count(p.out.String(), "WARN"))
	for i := range 600 {
		p.push(name(i), nil, nil)
	}
	require.Equal(t, maxLoggedFailureKinds, strings.Count(p.out.String(), "INFO"))
	require.Empty(t, p.targets, "recovered failures are dropped")
}

// TestRejectedComponentIsLogged has a push that succeeds for the other
// components.
func TestRejectedComponentIsLogged(t *testing.T) {
	p := newPushLogTest(t)
	for range 3 {
		p.push("", nil, map[string]error{"jobs": errors.New("no UUID")})
	}
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 revision=7 component=jobs failures=1 error="no UUID"`)
	p.push("", nil, nil)
	p.requireLog(`level=INFO msg="push recovered" group=g target=cm sequence=12 revision=7 component=jobs failures=3 after=3s stillFailing=0`)
}

func TestBuiltInBucketIsLoggedByName(t *testing.T) {
	p := newPushLogTest(t)
	p.log(t.Context(), Push{Object: Object{Group: "g", Component: "rest"}, Document: &Document{Sequence: 3}}, Receipt{}, ErrUnknownOutcome, p.now)
	p.requireLog(`level=WARN msg="push failed" group=g target=kv sequence=3 component=rest failures=1 error="the outcome of the write is unknown"`)
}

func TestRejectedComponentWithItsOwnObjectIsLoggedOnce(t *testing.T) {
	p := newPushLogTest(t)
	for range 3 {
		p.push("jobs", nil, map[string]error{"jobs": errors.New("no UUID")})
	}
	p.requireLog(`level=WARN msg="push failed" group=g target=cm sequence=12 revision=7 component=jobs failures=1 error="no UUID"`)
}
