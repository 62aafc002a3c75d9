package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal/natslog"
)

// A member that has just returned must not be ready for want of hearing the others.
func TestCopyIsDueUntilAMemberIsAway(t *testing.T) {
	const joinedAt = 100
	members := []string{"a", "b", "c"}
	p := &peers{answers: map[string]answer{}}
	c := &copyCheck{Member: &Member{peers: p, opts: Options{Log: natslog.Options{Replicas: 3}}}, joinedAt: joinedAt}
	ping := func(number int, answering ...string) {
		p.pings = number
		for _, id := range answering {
			p.answers[id] = answer{ping: number}
		}
	}

	ping(joinedAt)
	require.True(t, c.isCopyDue(members))
	require.False(t, c.isCopyDue(members[:2]), "a member was removed")
	require.False(t, c.isCopyDue(append(members, "d")), "there are more members than copies")
	ping(joinedAt+awayAfter, "a", "b")
	require.True(t, c.isCopyDue(members))
	ping(joinedAt+awayAfter+1, "a", "b")
	require.False(t, c.isCopyDue(members))
	ping(joinedAt+awayAfter+2, members...)
	require.True(t, c.isCopyDue(members))
}
