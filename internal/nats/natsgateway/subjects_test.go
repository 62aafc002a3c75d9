package natsgateway

import (
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// A filter matches nothing outside the scope for which the right is checked.
func FuzzScopeOf(f *testing.F) {
	for _, filter := range []string{
		">", "*.a.b.*", "leadership.>", "leadership.*.b.*", "leadership.a.>", "leadership.a.b.grant",
		"leadership.%61.b.>", "leadership.a._.>", "$KV.leaders.a.b", "$KV.leaders.a.*", "$KV.leaders.a=2Eb.c=25",
	} {
		f.Add(filter, "a", "b")
		f.Add(filter, "a.b", "c%")
	}
	f.Fuzz(func(t *testing.T, filter, group, component string) {
		for stream, subject := range map[string]string{
			journalStream: journal.Subject(group, component, "grant"),
			leadersStream: leadersPrefix + journal.Key(group, component),
		} {
			g, c := scopeOf(stream, filter)
			if server.IsValidSubject(filter) && server.SubjectsCollide(filter, subject) {
				require.Contains(t, []string{"", group}, g)
				require.Contains(t, []string{"", component}, c)
			}
		}
	})
}

func FuzzExternalIdentity(f *testing.F) {
	f.Add("certificate:spiffe://example.org/a b.*.>%2E")
	f.Fuzz(func(t *testing.T, name string) {
		key := escape(name)
		require.False(t, strings.ContainsAny(key, ".*> \t\r\n\"\\"), key)
		require.Equal(t, name, External{}.Identity(key).Name)
	})
}
