package verify_test

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/replay/verify"
)

// singleRecord is a journal.
type singleRecord journal.Record

func (r *singleRecord) Each(_ context.Context, _ uint64, fn func([]journal.Record) error) error {
	return fn([]journal.Record{journal.Record(*r)})
}

func TestSignatures(t *testing.T) {
	key, err := seal.NewAuthorKey(rand.Reader, "token:a")
	require.NoError(t, err)
	other, err := seal.NewAuthorKey(rand.Reader, "token:a")
	require.NoError(t, err)
	e := journal.Event{ID: "1", Source: "candidate/a", Group: "g", Component: "c", Data: &journal.Grant{
		Candidate: "a", Session: "S1", Lock: &journal.Lock{Kind: "k8s", Revision: 9007199254740992},
	}}
	require.NoError(t, key.SignEvent(&e))
	require.NoError(t, e.SetAttribute(journal.PrincipalAttribute, "token:a"))
	signed, err := e.Encode()
	require.NoError(t, err)
	for name, c := range map[string]struct {
		old, changed string
		authors      []string
		want         string
	}{
		"any key":       {},
		"trusted":       {authors: []string{other.Verifier(), key.Verifier()}},
		"reformatted":   {old: `"candidate":"a","session":"S1"`, changed: `"session": "S1", "candidate": "\u0061"`},
		"not trusted":   {authors: []string{other.Verifier()}, want: "not trusted"},
		"other data":    {old: `"S1"`, changed: `"S2"`, want: "does not match"},
		"large integer": {old: "9007199254740992", changed: "9007199254740993", want: "does not match"},
		"other id":      {old: `"id":"1"`, changed: `"id":"2"`, want: "does not match"},
		"swapped key":   {old: key.Verifier(), changed: other.Verifier(), want: "does not match"},
		"no signature":  {old: "authorsig", changed: "other", want: "does not match"},
		"no key":        {old: "authorkey", changed: "other", want: "not a public key"},
		"other sender":  {old: `"token:a"`, changed: `"token:b"`, want: "the sender is token:b"},
	} {
		require.Contains(t, string(signed), c.old, name)
		raw := strings.Replace(string(signed), c.old, c.changed, 1)
		r := singleRecord(journal.NewRecord(1, time.Now(), e.Subject(), []byte(raw)))
		var found string
		sum, err := verify.Run(t.Context(), &r, verify.Options{
			Authors: c.authors, Report: func(v verify.Violation) { found += v.Detail },
		})
		require.NoError(t, err)
		require.Contains(t, found, c.want, name)
		require.Equal(t, c.want == "", sum.Signed == 1 && found == "", name)
	}
}
