package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
)

func TestValidateAsksTheRunningJournal(t *testing.T) {
	const (
		refusal  = "first upgrade all instances to 0.7.0, and run `journald finish-upgrade`"
		caughtUp = "[+] fold: at record 7"
	)
	ownNATS := []string{"JOURNALD_NATS_URL=nats://nats.example", "JOURNALD_NATS_MAX_BYTES=1GiB"}
	for name, test := range map[string]struct {
		fold, copies string
		viewVersion  int
		environ      []string
		code         int
		says         string
	}{
		"rules 9":             {caughtUp, "1", 14, nil, cli.ExitConflict, refusal},
		"with one's own NATS": {caughtUp, "3", 14, ownNATS, cli.ExitConflict, refusal},
		"0.5.0 has no copies": {caughtUp, "", 13, nil, cli.ExitConflict, refusal},
		"rules 10":            {caughtUp, "1", 15, nil, 0, "The configuration is valid"},
		"a cluster":           {caughtUp, "3", 15, nil, cli.ExitConflict, "replicas can't be lowered from 3 to 1"},
		"copies of one's own": {caughtUp, "3", 15, ownNATS, 0, "The configuration is valid"},
		"unknown copies":      {caughtUp, "", 15, nil, 0, "Warning: nats.replicas is not compared"},
		"a replay":            {"[-] fold: catching up, at record 7", "1", 14, nil, 0, "Warning: this version is not compared"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set(api.CopiesHeader, test.copies)
				fmt.Fprintf(w, "%s\n[+] view: sequence 7, viewHash %d-%s\nready\n", test.fold, test.viewVersion, strings.Repeat("0", 64))
			}))
			defer running.Close()
			r := call(t.Context(), "", test.environ, "config", "validate", "--server", running.URL, "--timeout", "2s")
			require.Equal(t, test.code, r.code, r.err)
			require.Contains(t, r.err, test.says)
			require.Equal(t, strings.HasPrefix(test.says, "Warning"), strings.Contains(r.err, "Warning"), r.err)
		})
	}
}

// The next release reads these answers too.
func TestValidateUnderstandsThisServer(t *testing.T) {
	r := call(t.Context(), "", nil, "config", "validate", "--server", serve(t).url)
	require.Zero(t, r.code, r.err)
	require.NotContains(t, r.err, "Warning")
}

func TestValidateRefusesAServerThatIsNoHTTPURL(t *testing.T) {
	for _, servers := range []string{"nats://127.0.0.1:1", "http://127.0.0.1:1, nats://127.0.0.1:1"} {
		r := call(t.Context(), "", nil, "config", "validate", "--server", servers, "--timeout", "1s")
		requireExit(t, r, cli.ExitUsage, "is not a URL such as")
	}
}
