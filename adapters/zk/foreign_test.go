//go:build servers

package zk_test

import (
	"context"
	"errors"
	"net/url"
	"testing"

	gozk "github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/internal/wire/znode"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

const (
	overlordLatch = "/druid/_OVERLORD"
	isLive        = "a live election is under way"
	isMarked      = "another election has used this path"
)

// latchTarget returns a target for the latch of [workspace.join]. It remembers nothing, as after a restart.
func (w *workspace) latchTarget() projector.Target {
	return w.target(zk.Latch, overlordLatch, func(s *journal.Target) { s.Components = []string{"overlord"} })
}

func (w *workspace) ownLatchNode() string { return w.base + overlordLatch + "/" + znode.OwnLatchName }

func (w *workspace) exists(path string) bool {
	w.Helper()
	exists, _, err := w.direct.Exists(path)
	require.NoError(w, err)
	return exists
}

func (w *workspace) leave(participant string) {
	w.Helper()
	require.NoError(w, w.direct.Delete(participant, -1))
}

func (w *workspace) requireRefused(target projector.Target, doc *projector.Document, want string) {
	w.Helper()
	_, err := target.Push(w.Context(), doc)
	require.ErrorIs(w, err, projector.ErrPermanent)
	require.ErrorContains(w, err, want)
}

func overlord(sequence uint64, address string, change ...func(*projector.Document)) *projector.Document {
	doc := owned("blue", document(sequence, "overlord", leader(address)))
	doc.Target = "zk"
	for _, f := range change {
		f(doc)
	}
	return doc
}

func lifts(doc *projector.Document)   { doc.Lifts = true }
func managed(doc *projector.Document) { doc.Managed = true }
func led(doc *projector.Document)     { doc.Managed, doc.KeepsLatch = true, true }
func noEntry(doc *projector.Document) { doc.Entries, doc.Sequence = nil, 0 }
func withdrawn(doc *projector.Document) {
	doc.Entries["overlord"] = projector.Entry{Sequence: doc.Sequence}
}

func TestRefusalOutlastsTheParticipant(t *testing.T) {
	for layout, c := range map[string]struct{ path, participant string }{
		zk.Latch: {"/{component}", "/overlord/_c_1-latch-0000000007"},
		zk.JSON:  {"/{component}", "/overlord"},
		zk.Flink: {"/leader/{component}", "/leader/latch/_c_1-latch-0000000007"},
	} {
		for name, end := range map[string]func(*projector.Document){"adopt": lifts, "managed": managed} {
			t.Run(layout+", "+name, func(t *testing.T) {
				w := newWorkspace(t)
				participant := w.create(w.base+c.participant, "theirs", gozk.FlagEphemeral)
				w.requireRefused(w.target(layout, c.path), overlord(7, "http://a"), "observe: true")
				w.requireRefused(w.target(layout, c.path), overlord(7, "http://a", end), "correct the path")
				w.leave(participant)
				w.requireRefused(w.target(layout, c.path), overlord(8, "http://b"), "`journald adopt g --target zk --reason TEXT`")
				w.requireRefused(w.target(layout, c.path), owned("green", overlord(8, "http://b")), isMarked)

				require.True(t, w.push(w.target(layout, c.path), overlord(8, "http://b", end)).Wrote)
				require.True(t, w.push(w.target(layout, c.path), overlord(9, "http://c")).Wrote)
			})
		}
	}
}

func TestParticipantThatTheWatchHasNotSeen(t *testing.T) {
	w := newWorkspace(t)
	target := w.latchTarget()
	w.push(target, overlord(6, "", withdrawn))
	w.join("theirs")
	cached := overlord(7, "http://a", func(d *projector.Document) { d.Fresh = false })
	_, err := target.Push(t.Context(), cached)
	require.ErrorIs(t, err, projector.ErrConflict)
	w.requireRefused(target, cached, isLive)
	require.False(t, w.exists(w.ownLatchNode()))
}

func TestExternalGroupMakesWay(t *testing.T) {
	for name, c := range map[string]struct {
		owner string
		next  *projector.Document
	}{
		"the same leader":          {"blue", overlord(7, "http://a")},
		"a fence without an owner": {"", overlord(7, "http://a")},
		"a restored journal":       {"blue", overlord(0, "", noEntry)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.push(w.latchTarget(), owned(c.owner, overlord(7, "http://a")))
			participant := w.join("theirs")
			w.requireRefused(w.latchTarget(), c.next, isLive)
			require.False(t, w.exists(w.ownLatchNode()))
			w.leave(participant)
			w.requireRefused(w.latchTarget(), overlord(8, "http://b"), isMarked)
		})
	}
}

func TestPathIsMarkedBeforeTheFirstLeader(t *testing.T) {
	w := newWorkspace(t)
	participant := w.join("theirs")
	w.push(w.latchTarget(), overlord(0, "", noEntry))
	w.leave(participant)
	w.requireRefused(w.latchTarget(), overlord(7, "http://a"), isMarked)
}

func TestOnlyTheActiveOwnerMakesWay(t *testing.T) {
	w := newWorkspace(t)
	w.push(w.latchTarget(), overlord(7, "http://a"))
	w.join("theirs")
	w.requireRefused(w.latchTarget(), owned("green", overlord(8, "http://b")), "wait behind "+w.ownLatchNode())

	replaced, takenOver := overlord(7, "http://a"), errors.New("taken over")
	replaced.Recheck = func(context.Context) error { return takenOver }
	_, err := w.latchTarget().Push(t.Context(), replaced)
	require.ErrorIs(t, err, takenOver)
	require.True(t, w.exists(w.ownLatchNode()))
}

func TestManagedGroupHoldsAParticipantBack(t *testing.T) {
	w := newWorkspace(t)
	target := w.latchTarget()
	w.push(target, overlord(7, "http://a", led))
	leftover := w.join("leftover")
	w.requireRefused(target, overlord(7, "http://a", led), `"leftover" waits`)
	w.requireRefused(target, overlord(8, "", led, withdrawn), `"leftover" waits`)

	obs := w.watch(target)
	require.Equal(t, []string{"leftover"}, obs.next().Participants)
	_, _, predecessor, err := w.direct.GetW(w.ownLatchNode())
	require.NoError(t, err)
	_, err = target.Push(t.Context(), overlord(9, "http://b", led))
	require.ErrorIs(t, err, projector.ErrPermanent)
	require.ErrorIs(t, err, projector.ErrUnknownOutcome)
	require.Equal(t, gozk.EventNodeDeleted, (<-predecessor).Type, "Curator renews its watch after no other event")
	obs.until(shows("http://b"))

	w.requireRefused(target, overlord(9, "http://b", managed), isLive)
	require.False(t, w.exists(w.ownLatchNode()), "no leader works")
	w.leave(leftover)
	require.True(t, w.push(target, overlord(10, "http://c")).Wrote, "no mark is left")
}

func TestLeaveDeletesOnlyTheOwnLatchNode(t *testing.T) {
	w := newWorkspace(t)
	w.push(w.latchTarget(), overlord(7, "http://a", led))
	participant := w.join("theirs")
	w.requireRefused(w.latchTarget(), overlord(7, "http://a", led), "correct the target's path")
	leave := func(owner string, recheck error) error {
		return w.latchTarget().(projector.Leaver).Leave(t.Context(), &projector.Document{
			Group: "g", Component: "overlord", Owner: owner, Recheck: func(context.Context) error { return recheck },
		})
	}

	takenOver := errors.New("taken over")
	require.NoError(t, leave("green", nil))
	require.ErrorIs(t, leave("blue", takenOver), takenOver)
	require.True(t, w.exists(w.ownLatchNode()))

	require.NoError(t, leave("blue", nil))
	require.False(t, w.exists(w.ownLatchNode()))
	require.True(t, w.exists(participant))
	require.NoError(t, leave("blue", nil), "a repetition")
}

func TestManagedLeaderGetsItsOwnLatch(t *testing.T) {
	for _, id := range []string{"jm-1", "http://a:80", "a:80"} {
		w := newWorkspace(t)
		w.push(w.latchTarget(), overlord(7, "http://a:80", led))
		w.join(id)
		w.requireRefused(w.latchTarget(), overlord(7, "http://a:80", led), isLive)
		require.False(t, w.exists(w.ownLatchNode()), id)
	}
}

func TestObserverFindsThePublisher(t *testing.T) {
	observer := newWorkspace(t)
	w := newWorkspace(t, func(o *zk.Options) { o.Servers = []string{o.Servers[0] + observer.base} })
	w.base = "/g"
	observer.base += w.base
	w.push(w.latchTarget(), overlord(7, "http://a"))

	obs := observer.watch(observer.target(zk.Latch, overlordLatch, observeOverlord))
	first := obs.next()
	require.Equal(t, []string{"blue", observer.ownLatchNode(), "http://a"}, []string{first.Owner, first.LatchNode, first.Entry.Address})
	w.push(w.latchTarget(), overlord(8, "http://b"))
	require.NotEqual(t, first.Entry.Session, obs.next().Entry.Session)

	participant := observer.join("theirs")
	require.Equal(t, []string{"theirs"}, obs.next().Participants)
	observer.leave(observer.ownLatchNode())
	require.Empty(t, obs.next().LatchNode)
	observer.leave(participant)
	require.False(t, observer.exists("/leadership-journal/_/"+url.PathEscape(observer.base+overlordLatch)), "it leaves no mark")
}

func TestForeignTextStays(t *testing.T) {
	wasWritten := func(doc *projector.Document) {
		doc.Entries["overlord"] = projector.Entry{Sequence: 7, Leader: leader("http://a"), WasWritten: true}
	}
	for layout, entry := range map[string]string{zk.JSON: "/overlord", zk.Flink: "/overlord/connection_info"} {
		for _, allow := range []func(*projector.Document){lifts, wasWritten} {
			w := newWorkspace(t)
			target, settings := w.target(layout, "/{component}"), `{"address": "10.0.0.5", "pool": 5}`
			w.create(w.base+entry, settings, 0)
			w.requireRefused(target, overlord(6, "", withdrawn), "text that is no leader")
			w.requireRefused(target, overlord(7, "http://a", managed), "text that is no leader")
			require.Equal(t, settings, w.data(w.base+entry))

			require.True(t, w.push(target, overlord(7, "http://a", allow)).Wrote)
			_, err := w.direct.Set(w.base+entry, []byte(settings), -1)
			require.NoError(t, err)
			require.True(t, w.push(target, overlord(7, "http://a")).Wrote, "the fence shows an earlier write")
		}
	}
	for _, text := range []string{"", "none", `{"sequence":3}`, `{"address": "http://old"}`} {
		w := newWorkspace(t)
		w.create(w.base+"/overlord", text, 0)
		require.True(t, w.push(w.target(zk.JSON, "/{component}"), overlord(7, "http://a")).Wrote, text)
	}
}
