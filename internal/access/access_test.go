package access_test

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

func TestRules(t *testing.T) {
	rules := access.Rules{
		{Role: "observer", To: []string{"*"}, Groups: []string{"public"}},
		{Role: "operator", To: []string{"token:alice"}, Groups: []string{"flink-*"}},
		{Role: "candidate", To: []string{"kubernetes:shop/*"}, Groups: []string{"shop"}, Components: []string{"web", "db-*"}},
		{Role: "admin", To: []string{"certificate:root"}, Components: []string{"*"}},
	}
	for _, c := range []struct {
		name             string
		verb             access.Verb
		group, component string
		rule             int // -1: none
	}{
		{"token:bob", access.Read, "public", "", 0},
		{"token:bob", access.Order, "public", "", -1},
		{"token:bob", access.Read, "", "", -1},
		{"token:alice", access.Order, "flink-prod", "rest", 1},
		{"token:alice", access.Order, "flink", "rest", -1},
		{"token:alice2", access.Order, "flink-prod", "rest", -1},
		{"token:alice", access.Order, "", "", -1},
		{"kubernetes:shop/a", access.Speak, "shop", "db-7", 2},
		{"kubernetes:shop/a", access.Speak, "shop", "cache", -1},
		{"kubernetes:shop/a", access.Speak, "shop", "", -1},
		{"kubernetes:shopping/a", access.Speak, "shop", "web", -1},
		{"certificate:root", access.Admin, "", "", 3},
		{"certificate:rooted", access.Admin, "", "", -1},
	} {
		var want *access.Rule
		if c.rule >= 0 {
			want = &rules[c.rule]
		}
		require.Same(t, want, rules.Allow(&access.Identity{Name: c.name}, c.verb, c.group, c.component), "%+v", c)
	}
}

// tokenFile writes a file of tokens, and returns a function that authenticates
// with a token.
func tokenFile(t *testing.T, text string) (authenticate func(token string) (*access.Identity, error), err error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	file, err := access.OpenTokens(path, slog.New(slog.DiscardHandler))
	return func(token string) (*access.Identity, error) {
		return file.Authenticate(&http.Request{Header: http.Header{"Authorization": {"Bearer " + token}}})
	}, err
}

// TestTokenFileVariants has files as editors save them.
func TestTokenFileVariants(t *testing.T) {
	token, line, err := access.NewToken("alice")
	require.NoError(t, err)
	for name, text := range map[string]string{
		"as created":    line,
		"BOM and CRLF":  "\uFEFF" + strings.TrimSpace(line) + "\r\n\r\n",
		"only CR":       "# people\r" + strings.TrimSpace(line) + "\r",
		"upper case":    strings.Replace(strings.ToUpper(line), "ALICE", "alice", 1),
		"comments":      "# people\n\n  " + strings.Replace(strings.TrimSpace(line), " ", "\t", 1) + " # until May",
		"with neighbor": "bob sha256:" + strings.Repeat("0", 64) + "\n" + line,
	} {
		authenticate, err := tokenFile(t, text)
		require.NoError(t, err, name)
		id, err := authenticate(token)
		require.NoError(t, err, name)
		require.Equal(t, "token:alice", id.Name, name)
		_, err = authenticate("ljt_other")
		require.ErrorIs(t, err, access.ErrRefused, name)
	}
	for text, want := range map[string]string{
		"a\x00l\x00":                     "UTF-16 without a byte order mark",
		"alice":                          "line 1 is not NAME HASH",
		"# x\nalice " + token:            "line 2: the hash of alice is not sha256:",
		"alice sha256:00":                "the hash of alice",
		line + "bob and carol sha256:00": "line 2 is not NAME HASH",
	} {
		_, err := tokenFile(t, text)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), token)
	}
}

func TestTokenNames(t *testing.T) {
	for _, name := range []string{"", "a b", "a#b", "a:b", "*"} {
		_, _, err := access.NewToken(name)
		require.Error(t, err, name)
	}
}

func TestTokenFileChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tokens, lines := map[string]string{}, map[string]string{}
		for _, name := range []string{"alice", "bob", "carol", "dave"} {
			var err error
			tokens[name], lines[name], err = access.NewToken(name)
			require.NoError(t, err)
		}
		path := filepath.Join(t.TempDir(), "tokens")
		write := func(text string) {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
			require.NoError(t, os.Chtimes(path, time.Now(), time.Now()))
		}
		write(lines["alice"] + lines["bob"] + lines["carol"])
		var log strings.Builder
		file, err := access.OpenTokens(path, slog.New(slog.NewTextHandler(&log, nil)))
		require.NoError(t, err)
		requireValid := func(why string, want ...string) {
			t.Helper()
			for name, token := range tokens {
				id, _ := file.Authenticate(&http.Request{Header: http.Header{"Authorization": {"Bearer " + token}}})
				require.Equal(t, slices.Contains(want, name), id != nil, "%s: %s", name, why)
			}
		}

		<-time.After(time.Minute)
		write("")
		requireValid("the file is being written", "alice", "bob", "carol")
		write("the " + lines["alice"] + "bob has left\n# " + lines["carol"] + lines["dave"])
		require.Error(t, file.Err())
		for range 3 {
			<-time.After(time.Second)
			requireValid("a typo neither locks out nor holds up a change", "alice", "dave")
		}
		require.ErrorContains(t, file.Err(), "line 1 is not NAME HASH")
		require.Equal(t, 1, strings.Count(log.String(), "credentials not read again"))

		require.NoError(t, os.Remove(path))
		<-time.After(time.Minute)
		requireValid("the file is missing", "alice", "dave")
		require.ErrorIs(t, file.Err(), os.ErrNotExist)

		write("")
		<-time.After(time.Second)
		requireValid("the file stays empty")
		require.NoError(t, file.Err())
	})
}
