package leaderjson_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/wire/leaderjson"
	"github.com/leadership-journal/journald/journal"
)

func TestDecode(t *testing.T) {
	address := &journal.LeaderInfo{Address: "http://a"}
	for text, want := range map[string]*journal.LeaderInfo{
		`{"session":"s1","candidate":"a","address":"http://a"}`: {Session: "s1", Candidate: "a", Address: "http://a"},
		`{"sequence":7,"session":"s1"}`:                         {Session: "s1"},
		`{"address":"http://a"}`:                                address,
		`{"session":17,"address":"http://a","sequence":"x"}`:    address,
		`{"address":"http://b","address":"http://a"}`:           address,
		`{"address":"http://a","properties":{"port":1,"zone":"z"}}`: {
			Address: "http://a", Properties: map[string]string{"port": "", "zone": "z"},
		},
		`{"sequence":7}`:        nil,
		`{"address":"http://a"`: nil,
		`[]`:                    nil,
		`http://a`:              nil,
		``:                      nil,
	} {
		require.Equal(t, want, leaderjson.Decode([]byte(text)), text)
	}
}

func TestIsOnlyLeader(t *testing.T) {
	for text, want := range map[string]bool{
		`{"session":"s1","candidate":"a","address":"http://a","properties":{"zone":"z"}}`: true,

		`{"address":"http://a"}`:                      true,
		`{"address":"10.0.0.5","port":5432,"pool":3}`: false,
		`{"Address":"10.0.0.5"}`:                      false,
		`{"sequence":7,"session":"s1"}`:               false,
		`{"candidate":"a"}`:                           false,
		`null`:                                        false,
	} {
		require.Equal(t, want, leaderjson.IsOnlyLeader([]byte(text)), text)
	}
	require.True(t, leaderjson.IsOnlyLeader([]byte(`{"sequence":7,"session":"s1"}`), "sequence"))
}
