//go:build faults

package limits_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/require"
)

// flood is team A at its worst. Each kind of request has its own pace, and
// together they have more than twice the allowed rate.
type flood struct {
	*shared
	client *http.Client
	tasks  sync.WaitGroup

	mu       sync.Mutex
	refusals map[string]bool
}

func (s *shared) startFlood() *flood {
	f := &flood{shared: s, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}, refusals: map[string]bool{}}
	s.tb.Cleanup(f.tasks.Wait)

	leave := `{"kind":"leave","group":"a","candidate":"a-1","incarnation":"1"}` + "\n"
	tooLarge := strings.Repeat(" ", 16<<20)
	f.repeat(1, 1, func(int) {
		var burst sync.WaitGroup
		for range 30 {
			burst.Go(func() {
				for range 10 {
					f.ask("a", "GET /v1/groups/a/components/web/leader", "")
				}
			})
		}
		burst.Wait()
	})
	f.repeat(5, 10, func(int) { f.ask("a", "POST /v1/events", strings.Repeat(leave, 1000)) })
	f.repeat(2, 10, func(int) { f.ask("a", "POST /v1/events", strings.Repeat(leave, 1001)) })
	f.repeat(10, 10, func(n int) { f.ask("a", "POST /v1/events", largeEvents(fmt.Sprint("http-", n), 1)) })
	f.repeat(20, 10, func(n int) {
		f.ask("a", "POST /v1/events", fmt.Sprintf(`{"kind":"join","group":"a","candidate":"c%[1]d","incarnation":"1",`+
			`"components":["a%[1]d","b%[1]d","c%[1]d","d%[1]d","e%[1]d"]}`, n))
	})
	f.repeat(2, 10, func(int) { f.ask("a", "GET /v1/groups/a?"+strings.Repeat("x", 70<<10), "") })
	f.repeat(5, 10, func(int) { f.ask("a", "GET /v1/groups/a/components/web/history?limit=1000", "") })
	f.repeat(5, 10, func(n int) { f.ask("a", fmt.Sprint("GET /v1/groups/a?at=seq:", 10+n%290), "") })

	// Uploads that never end.
	f.repeat(20, 40, func(int) { f.stallUpload("nobody", tooLarge) })
	f.repeat(20, 40, func(int) { f.stallUpload("a", tooLarge) })
	f.repeat(5, 40, func(int) { f.stallUpload("a", tooLarge[:200<<10]) })

	// Answers that are never read.
	f.repeat(40, 200, func(n int) { f.stallAnswer(fmt.Sprint("GET /v1/events?limit=1000&from=seq:", 1+n%290)) })
	f.repeat(20, 60, func(int) { f.stallAnswer("GET /v1/watch?from=seq:1") })
	f.repeat(40, 120, func(int) { f.stallAnswer("GET /v1/watch") })
	f.repeat(5, 10, func(int) { f.stallAnswer("GET /v1/export") })

	conn, err := nats.Connect(s.NATS(), nats.Token(s.tokens["a"]))
	require.NoError(s.tb, err)
	s.tb.Cleanup(conn.Close)
	f.repeat(10, 10, func(n int) {
		ctx, cancel := context.WithTimeout(s.tb.Context(), time.Minute)
		defer cancel()
		_, _ = conn.RequestWithContext(ctx, "leadership.a.web.grant", []byte(largeEvents(fmt.Sprint("nats-", n), 1))) // most are refused
	})
	return f
}

// repeat calls do at a rate for each second, with a bound on the calls in
// progress, until the test ends.
func (f *flood) repeat(rate, atOnce int, do func(n int)) {
	places := make(chan struct{}, atOnce)
	f.tasks.Go(func() {
		pace := time.NewTicker(time.Second / time.Duration(rate))
		defer pace.Stop()
		for n := 0; f.tb.Context().Err() == nil; n++ {
			<-pace.C
			select {
			case places <- struct{}{}:
				f.tasks.Go(func() { do(n); <-places })
			default:
			}
		}
	})
}

// send returns the status and the start of the body.
func send(client *http.Client, r *http.Request) (string, error) {
	response, err := client.Do(r)
	if err != nil {
		return "", err
	}
	return read(response)
}

func read(response *http.Response) (string, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return fmt.Sprintf("%d %.300s", response.StatusCode, body), err
}

// note keeps a refusal. The server may hang up on a body that it has refused,
// so errors are expected.
func (f *flood) note(answer string, err error) {
	if err == nil && answer[0] != '2' {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.refusals[answer] = true
	}
}

func (f *flood) ask(sender, route, body string) {
	f.note(send(f.client, f.request(sender, route, body)))
}

// stallUpload sends all of a body but its last byte.
func (f *flood) stallUpload(sender, body string) {
	r := f.request(sender, "POST /v1/events", "")
	r.ContentLength, r.GetBody = int64(len(body)), nil
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	r.Body = io.NopCloser(io.MultiReader(strings.NewReader(body[1:]), stalled{ctx.Done()}))
	f.note(send(f.client, r))
}

type stalled struct{ until <-chan struct{} }

func (s stalled) Read([]byte) (int, error) {
	<-s.until
	return 0, io.ErrUnexpectedEOF
}

// stallAnswer reads nothing of an answer but a refusal.
func (f *flood) stallAnswer(route string) {
	response, err := f.client.Do(f.request("a", route, ""))
	switch {
	case err != nil:
	case response.StatusCode != http.StatusOK:
		f.note(read(response))
	default:
		<-f.tb.Context().Done()
		_ = response.Body.Close()
	}
}

// await lets team B confirm until the flood has had each of these refusals.
func (f *flood) await(refusals ...string) {
	deadline := time.Now().Add(3 * time.Minute)
	f.confirmWhile(func(int) bool {
		f.mu.Lock()
		seen := strings.Join(slices.Collect(maps.Keys(f.refusals)), "\n")
		f.mu.Unlock()
		refusals = slices.DeleteFunc(refusals, func(want string) bool { return strings.Contains(seen, want) })
		require.True(f.tb, time.Now().Before(deadline), "missing: %q\nseen:\n%s", refusals, seen)
		return len(refusals) > 0
	})
}
