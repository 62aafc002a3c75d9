//go:build chaos

package chaos_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
)

const (
	callerGroup = "callers" // clients of the route campaign; no configuration names it
	callerLease = 15 * time.Second
)

// callerCommands returns the examples, or CHAOS_CALLER in their place. The package's comment has what such a program must do.
func callerCommands() []string {
	if command := os.Getenv("CHAOS_CALLER"); command != "" {
		return []string{command}
	}
	return []string{"python3 ../../examples/python/candidate.py", "node ../../examples/node/candidate.mjs"}
}

// calledElection has the work of a component, as its programs have printed it.
type calledElection struct {
	name     string
	isPinned bool // each program knows one member, so the term moves in a fault

	mu    sync.Mutex
	terms []*term // ended is the last step of work
}

// startCallers gives each program an election with a standby, and all of them a pinned one.
func (j *journald) startCallers() {
	commands := callerCommands()
	for i, command := range commands {
		e := &calledElection{name: fmt.Sprint("c", i)}
		j.called = append(j.called, e)
		for k := range 2 {
			j.startCaller(e, command, workerName(callerGroup, i, k), rotated(j.known, i+k))
		}
	}
	pinned := &calledElection{name: "pinned", isPinned: true}
	j.called = append(j.called, pinned)
	for k, h := range j.known {
		j.startCaller(pinned, commands[k%len(commands)], workerName(callerGroup, len(commands), k), []*host{h})
	}
	began := time.Now()
	for _, e := range j.called {
		j.await("a caller leads "+e.name, func() bool { return e.workedAfter(began) })
	}
}

func (j *journald) startCaller(e *calledElection, command, name string, servers []*host) {
	words := append(strings.Fields(command), callerGroup, e.name, name)
	ca, token := j.credentials(name)
	cmd := exec.CommandContext(j.ctx, words[0], words[1:]...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"), "JOURNALD_SERVER=" + j.urls(false, servers...),
		"JOURNALD_TOKEN_FILE=" + token, "JOURNALD_CA_FILE=" + ca, "SSL_CERT_FILE=" + ca, "NODE_EXTRA_CA_CERTS=" + ca,
		testenv.PythonPath(j.t, "../.."),
	}
	cmd.Stderr = j.openLog(name)
	output, err := cmd.StdoutPipe()
	require.NoError(j.t, err)
	require.NoError(j.t, cmd.Start(), "the examples need Python 3.15 and Node.js 26")
	j.running.Go(func() {
		if err := cmd.Wait(); j.ctx.Err() == nil {
			j.failf("the caller %s has given up: %v", name, err)
		}
	})
	j.running.Go(func() {
		for lines := bufio.NewScanner(io.TeeReader(output, cmd.Stderr)); lines.Scan(); {
			var at float64
			var epoch uint64
			if _, err := fmt.Sscanf(lines.Text(), "%f "+name+" works in epoch %d", &at, &epoch); err == nil {
				j.noteWork(e, name, epoch, time.UnixMilli(int64(at*1000)))
			}
		}
	})
}

// noteWork checks a step of work. All steps of an epoch are by one program, and before those of higher epochs.
func (c *cluster) noteWork(e *calledElection, holder string, epoch uint64, at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.terms, func(t *term) bool { return t.epoch == epoch && t.holder == holder })
	if i < 0 {
		i, e.terms = len(e.terms), append(e.terms, &term{holder: holder, epoch: epoch, began: at})
		c.log.Printf("  %s/%s: %s begins epoch %d", callerGroup, e.name, holder, epoch)
		if i > 0 && !e.isPinned {
			c.meter.note(figures{lost: 1, noLeader: at.Sub(e.terms[i-1].ended)})
		}
	}
	e.terms[i].ended = at
	for k, other := range e.terms {
		if k != i && (other.epoch >= epoch && other.began.Before(at) || other.epoch <= epoch && other.ended.After(at)) {
			c.failf("%s/%s: %s works in epoch %d beside %s in epoch %d", callerGroup, e.name, holder, epoch, other.holder, other.epoch)
		}
	}
}

func (e *calledElection) workedAfter(since time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.terms, func(t *term) bool { return t.ended.After(since) })
}

// awaitCallers requires work within a lease of the end of an outage.
func (c *cluster) awaitCallers(since time.Time) {
	for _, e := range c.called {
		c.await("a caller leads "+e.name, func() bool { return e.isPinned || e.workedAfter(since) })
	}
	if took := time.Since(since); len(c.called) > 0 && took > callerLease {
		c.missf("the callers had leaders only after %s", took.Round(time.Millisecond))
	}
}
