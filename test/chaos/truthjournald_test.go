//go:build chaos

package chaos_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

// memberURL returns the address of a member of TestTruth's journald.
func memberURL(i int) string { return fmt.Sprint("http://127.0.0.1:", 8086+i) }

func (w *world) journaldURLs() string {
	urls := make([]string, w.size)
	for i := range urls {
		urls[i] = memberURL(i)
	}
	return strings.Join(urls, ",")
}

// tokenFile returns the file with the token of a name. It is empty for a single
// instance, which has no identities.
func (w *world) tokenFile(name string) string {
	if w.size == 1 {
		return ""
	}
	return w.path("tokens/" + name)
}

// createTokens gives each name its least role, and returns the configuration for that.
func (w *world) createTokens(candidates []string) string {
	require.NoError(w.t, os.Mkdir(w.path("tokens"), 0o700))
	var hashes, rules strings.Builder
	for _, name := range append(candidates, "observer", "auditor") {
		token, line, err := access.NewToken(name)
		require.NoError(w.t, err)
		w.writeFile("tokens/"+name, token)
		hashes.WriteString(line)
		role := name
		if slices.Contains(candidates, name) {
			role = "candidate"
		}
		fmt.Fprintf(&rules, "{role: %s, to: [\"token:%s\"]},", role, name)
	}
	return fmt.Sprintf("auth: {tokens: %s, rules: [%s]}\n", w.writeFile("hashes", hashes.String()), &rules)
}

// startJournald starts the members. A fault hits the active one, any one, or all.
func (w *world) startJournald(config string) {
	members := make([]*process, w.size)
	var victims []int
	w.journald = &server{w: w, name: "journald", signals: []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP, syscall.SIGTERM}}
	w.journald.signal = func(signal syscall.Signal) {
		if signal != syscall.SIGCONT {
			victims = w.chooseMembers()
		}
		for _, i := range victims {
			signalTo(members[i], signal)
		}
	}
	w.journald.restart = func() {
		for i, p := range members {
			if p == nil || slices.Contains(victims, i) {
				name := fmt.Sprint("journald-", i)
				w.await(name+" has ended", func() bool { return !p.runs() })
				members[i] = w.spawn(w.hub, name, false, w.program, "serve", "--config", w.writeFile(name+".yaml", config+w.memberConfig(i)))
			}
		}
		for i := range members {
			w.await("journald is ready", func() bool {
				status, _ := send(w.web, memberURL(i)+"/readyz", "", "")
				return status == http.StatusOK
			})
		}
	}
	w.journald.restart()
}

func (w *world) memberConfig(i int) string {
	text := fmt.Sprintf("instance: journald-%d\ndata: journald-%[1]d.data\nlisten: 127.0.0.1:%d\n", i, 8086+i)
	if w.size == 1 {
		return text
	}
	return text + fmt.Sprintf(`insecure: true
nats:
  replicas: 3
  maxStore: 1GiB
  cluster: {name: journal, listen: "127.0.0.1:%d", routes: ["nats://127.0.0.1:6222", "nats://127.0.0.1:6223", "nats://127.0.0.1:6224"]}
`, 6222+i)
}

func (w *world) chooseMembers() (members []int) {
	if w.size == 1 {
		return []int{0}
	}
	var active []int
	token := string(w.readFile("tokens/observer"))
	for i := range w.size {
		if _, text := send(w.web, memberURL(i)+"/readyz?verbose", token, ""); bytes.Contains(text, []byte("this instance acts")) {
			active = []int{i}
		}
	}
	members = oneOf(w, active, active, []int{w.random.IntN(w.size)}, []int{0, 1, 2})
	w.log.Printf("  the victims are the members %v, and %v is active", members, active)
	return members
}
