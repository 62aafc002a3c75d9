package journal

import (
	"bytes"
	"errors"
	"testing"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/stretchr/testify/require"
)

// grantV3 makes version 3 the newest one of a grant. Version 1 had the members
// leader and token in place of candidate and session, version 2 only token.
func grantV3(kind string) []upcast {
	if kind != "grant" {
		return nil
	}
	return []upcast{renamed("leader", "candidate"), renamed("token", "session")}
}

func renamed(from, to string) upcast {
	return func(data jsontext.Value) (jsontext.Value, error) {
		var members map[string]jsontext.Value
		if err := json.Unmarshal(data, &members); err != nil {
			return nil, err
		}
		if members[from] == nil {
			return nil, errors.New(from + " is missing")
		}
		members[to] = members[from]
		delete(members, from)
		return json.Marshal(members, json.Deterministic(true))
	}
}

func stored(typ, data string) []byte {
	return []byte(`{"specversion":"1.0","id":"1","source":"candidate/a","type":"` + typ + `","subject":"g/c","time":"2026-08-01T10:00:00Z","data":` + data + `}`)
}

func TestOlderVersionsAreConverted(t *testing.T) {
	for typ, data := range map[string]string{
		"leadership.grant.v1": `{"leader":"a","token":"S1","region":"eu"}`,
		"leadership.grant.v2": `{"candidate":"a","token":"S1","region":"eu"}`,
		"leadership.grant.v3": `{"candidate":"a","session":"S1","region":"eu"}`,
	} {
		text := stored(typ, data)
		before := bytes.Clone(text)
		e, err := decode(text, grantV3)
		require.NoError(t, err, typ)
		grant := e.Data.(*Grant)
		require.Equal(t, []string{"a", "S1"}, []string{grant.Candidate, grant.Session}, typ)
		require.JSONEq(t, `{"region":"eu"}`, string(*grant.Unknown), "unknown members are kept")
		require.Equal(t, before, text, "the stored bytes must not change")
	}
	e, err := decode(stored("leadership.revoke.v1", `{"session":"S1","reason":"lost"}`), grantV3)
	require.NoError(t, err, "a kind with one version")
	require.Equal(t, "S1", e.Data.(*Revoke).Session)
}

// Data of an old version is converted even if it would be valid in the newest
// one.
func TestCanonicalTextOfOldVersion(t *testing.T) {
	_, err := decode(stored("leadership.grant.v1", `{"candidate":"a","session":"S1"}`), grantV3)
	require.ErrorIs(t, err, ErrInvalid)
	require.ErrorContains(t, err, "data: is not what version 1 of grant has: leader is missing")
}

func TestUnreadableVersions(t *testing.T) {
	for typ, want := range map[string]string{
		"leadership.grant.v4":                    "type: is version 4 of grant; this journald reads versions up to 3: a newer one has written it",
		"leadership.revoke.v2":                   "type: is version 2 of revoke; this journald reads versions up to 1",
		"leadership.grant.v0":                    "is not of the form leadership.<kind>.v1",
		"leadership.grant.v01":                   "is not of the form leadership.<kind>.v1",
		"leadership.grant.v+1":                   "is not of the form leadership.<kind>.v1",
		"leadership.grant.v":                     "is not of the form leadership.<kind>.v1",
		"leadership.grant":                       "is not of the form leadership.<kind>.v1",
		"leadership.grant.v99999999999999999999": "is not of the form leadership.<kind>.v1",
	} {
		e, err := decode(stored(typ, `{"candidate":"a","session":"S1"}`), grantV3)
		require.ErrorIs(t, err, ErrInvalid, typ)
		require.ErrorContains(t, err, want, typ)
		require.Equal(t, "g", e.Group, "%s: the readable members are set", typ)
	}
}

func TestConversionErrorNamesVersion(t *testing.T) {
	_, err := decode(stored("leadership.grant.v2", `{"candidate":"a"}`), grantV3)
	require.ErrorContains(t, err, "data: is not what version 2 of grant has: token is missing")
}

func TestTypeHasNewestVersion(t *testing.T) {
	for _, kind := range Kinds() {
		back, version, ok := parseType(typeOf(kind))
		require.True(t, ok, kind)
		require.Equal(t, kind, back)
		require.Equal(t, upcasts(currentUpcasts).newest(kind), version)
	}
}
