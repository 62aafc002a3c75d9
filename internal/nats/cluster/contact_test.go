package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

func TestContactEndsWithTheMajorityAndBeginsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &Member{peers: &peers{answers: map[string]answer{"a": {}}}}
		m.contact.Store(newContact())
		e := &elections{Member: m, droppedAt: time.Now()} // it has no clients to drop again
		withMajorityOf := func(n int) {
			groups := map[string]natsserver.Group{natsserver.MetaGroup: {Peers: []string{"a", "b", "c"}, Majority: n}}
			require.NoError(t, e.withdrawWithoutMajority(t.Context(), groups))
		}

		before := m.UntilCutOff()
		withMajorityOf(2)
		require.Error(t, before.Err())
		require.Error(t, m.UntilCutOff().Err())

		withMajorityOf(1)
		after := m.UntilCutOff()
		withMajorityOf(1)
		require.NoError(t, after.Err())
		require.Same(t, after, m.UntilCutOff(), "the streams of one period must all end with it")
	})
}

func TestMemberSuspectsItsIsolationBeforeItMissesTheOthers(t *testing.T) {
	g := natsserver.Group{Peers: []string{"a", "b", "c"}, Majority: 2}
	p := &peers{pings: 10, answers: map[string]answer{"a": {ping: 10}, "b": {ping: 10 - suspectedAfter}}}
	require.False(t, p.mayBeCutOff(g))

	p.pings++
	require.True(t, p.mayBeCutOff(g))
	require.Equal(t, g.Majority, p.countHeard(g.Peers))
}
