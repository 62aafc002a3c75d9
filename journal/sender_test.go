package journal_test

import (
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestApprovalMembers(t *testing.T) {
	const approvals = `"approvals":{"orders":["pause"],"within":"30s","quorum":3}`
	text := []byte(`{"policy":{` + approvals + `},"actor":"bob","reason":"x","approves":7}`)
	data, err := journal.DecodeData("policy", text)
	require.NoError(t, err)
	require.EqualValues(t, 7, journal.OrderOf(data).Approves)
	again, err := json.Marshal(data)
	require.NoError(t, err)
	require.Contains(t, string(again), approvals)
	_, err = journal.DecodeData("policy", text, json.RejectUnknownMembers(true))
	require.ErrorContains(t, err, "approvals.quorum")
}

func TestSender(t *testing.T) {
	for kind, want := range map[string]string{"pause": "claimed by alice", "join": "claimed by candidate/jm-1", "yield": ""} {
		e := sample(kind)
		require.Equal(t, want, e.Sender())
	}
	for _, name := range []string{"token:alice", `oidc:"zoë"`} {
		forEachKind(t, func(t *testing.T, e journal.Event) {
			require.NoError(t, e.SetAttribute(journal.PrincipalAttribute, name))
			text, err := e.Encode()
			require.NoError(t, err)
			read, err := journal.Decode(text)
			require.NoError(t, err)
			require.Equal(t, e, read)
			require.Equal(t, name+" (verified)", read.Sender())
		})
	}
}

// FuzzPrincipal compares the fast paths for the principal with a JSON decoder.
func FuzzPrincipal(f *testing.F) {
	for _, end := range []string{
		`}}`, `},"principal":"a"}`, `,"principal":"a"}}`, `,"principal":"a"}`, `},"principal":"a","b":"c"}`, `},"principal":1}`,
		`},"principal":"a","principal":"b"}`, `},"b":{},"principal":"a"}`, `},"b":",\"principal\":\"a"}`, `},"principal":"a"`,
	} {
		f.Add(end)
	}
	f.Fuzz(func(t *testing.T, end string) {
		text := `{"specversion":"1.0","id":"1","source":"candidate/a","type":"leadership.confirm.v1","subject":"g/c",` +
			`"data":{"session":"s","candidate":"a","address":"x","attempt":1` + end
		fast, err := journal.Decode([]byte(text))
		general, generalErr := journal.Decode([]byte(" " + text))
		require.Equal(t, generalErr == nil, err == nil)
		var members map[string]any
		if err == nil && json.Unmarshal([]byte(text), &members) == nil {
			want, _ := members["principal"].(string)
			require.Equal(t, want, fast.Principal())
			require.Equal(t, general, fast)
		}
	})
}
