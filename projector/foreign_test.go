package projector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func TestPlaceholdersAreOverwritten(t *testing.T) {
	doc := &Document{Group: "shop", Target: "cm"}
	for _, text := range []string{"", " \n", "none", "none\n", "http://web-1:8080/ü", "{}", "{}\n"} {
		require.NoError(t, doc.CheckText("web", text), "%q", text)
	}
	for _, text := range []string{"pool = 5", "a=1\nb=2", "a\tb", `{"pool":5}`, "${LEADER}", "\x08\x01", "\xac\xed"} {
		require.ErrorContains(t, doc.CheckText("web", text), "`journald adopt shop --target cm --reason TEXT`", "%q", text)
	}
}

func TestOnlyASuccessfulPushShowsAWrite(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(configMap("cm")))
	h.confirm("web", "S1", "http://a")
	h.finishPush(core, Receipt{Rejected: map[string]error{"web": errBackendAway}}, nil)
	h.confirm("web", "S2", "http://b")
	require.False(t, h.finishPush(core, written, nil).Document.Entries["web"].WasWritten)
	h.confirm("web", "S3", "http://c")
	require.True(t, h.finishPush(core, written, nil).Document.Entries["web"].WasWritten)
}

func TestAdoptionOfATargetLastsForOneAnswer(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	h.confirm("web", "S1", "http://a")
	adopt := func(target string) {
		h.report("", &journal.Policy{
			Policy: policy.Default(), Adopts: journal.TargetPrefix + target, Order: journal.Order{Actor: "alice", Reason: "test"},
		})
	}
	isLifted := func(answer error) bool {
		h.advance(maxRetryWait)
		return h.finishPush(core, Receipt{}, answer).Document.Lifts
	}

	adopt("another")
	require.False(t, isLifted(ErrPermanent))
	h.advance(maxRetryWait)
	adopt(objectForEach.Name)
	require.False(t, isLifted(ErrPermanent), "this write began before the order")
	require.True(t, isLifted(errBackendAway))
	require.True(t, isLifted(ErrPermanent))
	require.False(t, isLifted(ErrPermanent))
}

func (h *harness) reportParticipant() {
	h.report("web", &journal.Watch{Target: objectForEach.Name, Revision: 9, Participants: []string{"theirs"}})
}

func TestParticipantCausesAPushWithoutALeader(t *testing.T) {
	h := newHarness(t)
	core := h.start(settings(objectForEach))
	h.reportParticipant()
	doc := h.finishPush(core, Receipt{}, nil).Document
	require.Equal(t, "web", doc.Component)
	require.Empty(t, doc.Entries)
	require.True(t, doc.Fresh)
	require.Empty(t, core.writes)
}

// A replica that only reports its own lock joins too, and never confirms.
func TestLatchIsNotKeptForAFailoverWithoutEnd(t *testing.T) {
	h, managed := newHarness(t), settings(objectForEach)
	g := managed.Groups["g"]
	g.Policy.Election = policy.Managed
	managed.Groups["g"] = g
	core := h.start(managed)
	h.report("", &journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"web"}})
	h.reportParticipant()
	require.True(t, h.finishPush(core, Receipt{}, ErrPermanent).Document.KeepsLatch)
	h.advance(time.Duration(g.Policy.LeaderlessAfter))
	require.False(t, h.finishPush(core, Receipt{}, ErrPermanent).Document.KeepsLatch)
}
