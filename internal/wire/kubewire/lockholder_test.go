package kubewire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLockHolder(t *testing.T) {
	for record, holder := range map[string]string{
		`{"holderIdentity":"jm-1","leaseDuration":15.000000000,"acquireTime":"2024-01-01T00:00:00.000000Z","leaderTransitions":3}`: "jm-1",
		`{"holderIdentity":"jm-1","leaseDuration":"PT15S","acquireTime":"2024-01-01T00:00:00.000000Z","leaderTransitions":3}`:      "jm-1",
		`{"holderIdentity":"jm-1","leaseDurationSeconds":15,"acquireTime":"2024-01-01T00:00:00Z","leaderTransitions":0}`:           "jm-1",
		`{"holderIdentity":"http://10.0.0.1:8081","leaseDurationSeconds":60,"renewTime":"20240101T000000.000Z"}`:                   "http://10.0.0.1:8081",
		`{"holderIdentity":"","leaseDuration":1}`:    "",
		`{"holderIdentity":null,"leaseDuration":1}`:  "",
		`{"leaseDuration":1}`:                        "",
		`{"holderIdentity":7}`:                       "",
		`{"n":0,"holderIdentity":"jm-1","m":10}`:     "jm-1",
		`{"holderIdentity":"jm-1","n":01}`:           "",
		`{"holderIdentity":"jm-1","n":}`:             "",
		`{"holderIdentity":"jm-1",}`:                 "",
		`{"holderIdentity":"jm-1"`:                   "",
		`{"holderIdentity":"jm-1"}}`:                 "",
		`{"holderIdentity":"jm-1"}` + "\n":           "jm-1",
		`{"holderIdentity":"jm\u002d1"}`:             "jm-1",
		`{"holderIdentity":"é"}`:                     "é",
		`{"x":{"holderIdentity":"jm-1"}}`:            "",
		`{"x":"\",\"holderIdentity\":\"jm-1"}`:       "",
		`{"holderIdentity":"","holderIdentity":"a"}`: "a",
		`not JSON`: "",
		``:         "",
	} {
		require.Equal(t, holder, LockHolder(record), record)
	}
}

func FuzzLockHolder(f *testing.F) {
	f.Add(`{"holderIdentity":"jm-1","leaseDuration":15.000000000}`)
	f.Add(`{"leaseDurationSeconds":15,"holderIdentity":"","holderIdentity":"jm-2"}`)
	f.Fuzz(func(t *testing.T, record string) {
		require.Equal(t, decodeLockHolder(record), LockHolder(record), "the scanner differs from the JSON decoder")
	})
}
