package journal

import (
	"math/rand/v2"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
)

// frequent returns data of the kinds that are decoded without the JSON decoder,
// with all members and with the required ones only.
func frequent() []Data {
	decision := Decision{Projector: 3, Basis: 17, Cause: []uint64{41, 2}}
	leader := &LeaderInfo{Session: "S-1", Candidate: "jm-1", Address: "http://10.0.0.1:8081", Properties: map[string]string{"a": "b", "c": ""}}
	return []Data{
		&Grant{Candidate: "jm-1", Session: "S-1", Lock: &Lock{"zk", 12}, Decision: &decision}, &Grant{Candidate: "jm-1", Session: "S-1"},
		&Revoke{Session: "S-1", Candidate: "jm-1", Reason: "lost", Decision: &decision}, &Revoke{Session: "S-1", Reason: "lost"},
		&Confirm{Session: "S-1", Candidate: "jm-1", Address: "a", Properties: map[string]string{"rest": "http://x"}, Attempt: 123456789012345678},
		&Confirm{Session: "S-1", Candidate: "jm-1", Address: "a", Attempt: 1},
		&Ready{Session: "S-1", Ready: true, Reason: "up"}, &Ready{Session: "S-1"},
		&Retry{Session: "S-1", Attempt: 2, Error: "refused", After: policy.Duration(90 * time.Second)},
		&Health{Candidate: "jm-1", Incarnation: "1", Check: "http", Status: "fail", Reason: "status 503", Run: 9},
		&Health{Candidate: "jm-1", Incarnation: "1", Check: "http", Status: "pass", Run: 10},
		&Watch{Target: "zk", Revision: 7, Sequence: 5, Entry: leader, Holder: "jm-1", Participants: []string{"a", "b"}, Gap: true},
		&Watch{Target: "zk", Revision: 7}, &Watch{Target: "zk", Entry: &LeaderInfo{Session: "S-1"}},
		&Push{Target: "cm", Intent: 4, Attempt: 1, Outcome: OK, Revision: 8, Decision: Decision{Projector: 3, Basis: 1}},
		&Push{Target: "cm", Intent: 4, Attempt: 2, Outcome: Failed, Error: "refused", Permanent: true, RetryAfter: policy.Duration(time.Second), Decision: decision},
		&Alert{Name: "NoLeader", Reason: "nobody", Decision: decision}, &Clear{Name: "NoLeader", Reason: "jm-1", Led: true, Decision: decision},
	}
}

func scanned(text []byte, into Data) bool {
	s := &scanner{text: text, ok: true, lastValues: &lastValues{}}
	return s.data(into)
}

func encoded(t *testing.T, d Data) []byte {
	t.Helper()
	text, err := json.Marshal(d, json.Deterministic(true))
	require.NoError(t, err)
	return text
}

// Data that Encode writes must not need the JSON decoder.
func TestFrequentDataIsScanned(t *testing.T) {
	for _, d := range frequent() {
		got := newData(d.Kind())
		require.True(t, scanned(encoded(t, d), got), "%s", encoded(t, d))
		require.Equal(t, d, got)
	}
}

// requireSameAsJSON checks that the scanner returns the same data as the JSON
// decoder, or none. It reports whether it returned data.
func requireSameAsJSON(t *testing.T, kind string, text []byte) (ok bool) {
	t.Helper()
	got, want := newData(kind), newData(kind)
	if !scanned(text, got) {
		return false
	}
	require.NoError(t, json.Unmarshal(text, want), "%s", text)
	require.Equal(t, want, got, "%s", text)
	return true
}

func TestScanOfChangedText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // nothing is secret
	const bytes = "\"\\{}[],:0123456789.-eE+ \t\ntfnu\x00\x7f\x80\xffaZ"
	accepted := 0
	for _, d := range frequent() {
		text := encoded(t, d)
		for at := range text {
			for _, b := range []byte{bytes[random.IntN(len(bytes))], bytes[random.IntN(len(bytes))], '"', '0'} {
				for _, changed := range [][]byte{
					append(append(append([]byte{}, text[:at]...), b), text[at+1:]...), // replaced
					append(append(append([]byte{}, text[:at]...), b), text[at:]...),   // inserted
					append(append([]byte{}, text[:at]...), text[at+1:]...),            // left out
					text[:at],
				} {
					if requireSameAsJSON(t, d.Kind(), changed) {
						accepted++
					}
				}
			}
		}
	}
	require.Greater(t, accepted, 1000)
}

func FuzzScanData(f *testing.F) {
	for _, d := range frequent() {
		text, err := json.Marshal(d, json.Deterministic(true))
		require.NoError(f, err)
		f.Add(d.Kind(), text)
	}
	f.Add("confirm", []byte(`{"session":"s","candidate":"c","address":"a","properties":{"a":"b","a":"c"},"attempt":1}`))
	f.Add("watch", []byte(`{"target":"t","revision":1,"entry":null,"participants":[],"gap":false}`))
	f.Fuzz(func(t *testing.T, kind string, text []byte) {
		if newData(kind) != nil {
			requireSameAsJSON(t, kind, text)
		}
	})
}
