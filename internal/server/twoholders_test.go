package server_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv/virtual"
)

// disputes returns those of all pages of the history.
func (h *harness) disputes(token string) (all []api.Dispute) {
	virtual.Advance(time.Millisecond)
	for cursor := ""; ; {
		var page api.History
		a := h.do("GET", mailer+"/history?cursor="+cursor, "", "", "Authorization", "Bearer "+token)
		require.Equal(h.tb, 200, a.status, a.body)
		require.NoError(h.tb, json.Unmarshal([]byte(a.body), &page))
		for _, term := range page.Terms {
			all = append(all, term.TwoHolders...)
		}
		if cursor = page.Next; cursor == "" {
			return all
		}
	}
}

func TestCampaignWithAForkDuringATerm(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		control, tokens := newControl(t, access.Rule{Role: "candidate", To: []string{"token:a"}, Groups: []string{"shop"}})
		s := &lockStory{harness: start(t, options{access: control})}
		parent := s.campaigner("a", tokens["a"])
		parent.askUntil(true)
		leadFor := func(seconds int, all ...*campaigner) {
			for range seconds {
				virtual.Advance(time.Second)
				for _, c := range all {
					require.True(t, c.ask().Leads)
				}
			}
		}
		child := new(*parent)
		leadFor(4, parent, child)
		s.shows("a:80 TwoHolders")
		leadFor(70, parent, child)
		require.Contains(t, parent.ask().Warning, "fork")
		leadFor(35, child)
		s.shows("a:80")
		require.Empty(t, child.ask().Warning)
		all := s.disputes(tokens["a"])
		require.Len(t, all, 1)
		require.Equal(t, "two processes named a", all[0].Holders)
		require.Greater(t, all[0].Until.Sub(all[0].Since), 70*time.Second)
	})
}

func TestLostAnswersAndLateRequestsAreNoFork(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		h, random := start(t, options{}), rand.New(rand.NewPCG(1, 0))
		a := h.campaigner("a", "")
		a.askUntil(true)
		var sent []campaigner
		for range 60 {
			virtual.Advance(time.Second)
			sent = append(sent, *a)
			for range 2 {
				new(sent[max(len(sent)-1-random.IntN(3), 0)]).ask()
			}
			require.Empty(t, a.ask().Warning)
		}
		require.Empty(t, h.disputes(""))
	})
}

func TestTwoHoldersWithOneName(t *testing.T) {
	for name, second := range map[string]func(s *lockStory) *lockReporter{
		"a higher revision": func(s *lockStory) *lockReporter { return s.process("a", "2").wins(11) },
		"a lower revision":  func(s *lockStory) *lockReporter { return s.process("a", "2").wins(9) },
		"no revision":       func(s *lockStory) *lockReporter { return s.process("a", "2").claims("new") },
		"the same session":  func(s *lockStory) *lockReporter { return s.process("a", "2").wins(10) },
		"a fork":            func(s *lockStory) *lockReporter { return new(*s.a) },
	} {
		virtual.Run(t, name, func(t *testing.T) {
			s := newLockStory(t)
			s.b.resign()
			leader, other := second(s), s.a
			pollFor(10*time.Second, leader, other)
			if leader.ask().Epoch == 0 {
				leader, other = other, leader
			}
			s.shows(leader.Address + " TwoHolders")
			reportFor(time.Minute, leader, other)
			s.shows(leader.Address + " TwoHolders")
			require.Equal(t, name != "a fork", other.ask().Doubted)
			require.False(t, leader.ask().Doubted)
			reportFor(45*time.Second, leader)
			s.shows(leader.Address)
			require.Len(t, s.disputes(s.tokens["a"]), 1)
		})
	}
}

func TestHandoverBetweenNamesakesRaisesNoAlert(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newLockStory(t)
		next := s.process("a", "2").wins(11)
		pollFor(3*time.Second, next, s.a)
		pollFor(10*time.Second, next, s.a.letsGo())
		require.Empty(t, s.disputes(s.tokens["a"]))
	})
}

func TestHistoryKeepsEachOverlap(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		const overlaps = 40
		s := newLockStory(t)
		old, next := s.a, s.b
		for term := range uint64(300) { // more than the view remembers
			next.wins(11 + term).ask()
			if term < overlaps {
				pollFor(6*time.Second, old, next)
			}
			old.letsGo().ask()
			old, next = next, old
		}
		all := s.disputes(s.tokens["a"])
		require.Len(t, all, overlaps)
		for i, d := range all {
			require.Equal(t, []string{"a and b", "b and a"}[i%2], d.Holders)
			require.True(t, d.Until.After(d.Since))
		}
	})
}
