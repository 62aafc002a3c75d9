package why

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/scenariotest"
	"github.com/leadership-journal/journald/journal"
)

const (
	twoCandidates = `
steps:
  - join:    {candidate: jm-1, components: [rest]}
  - join:    {candidate: jm-2, components: [rest]}
  - health:  {candidate: jm-1, status: pass}
  - health:  {candidate: jm-2, status: pass}
`
	withLeader = twoCandidates + `  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "jm-1:1"}
`
	failingRuns = `  - health:  {candidate: jm-1, status: fail, reason: disk full}
  - health:  {candidate: jm-1, status: fail, reason: disk full}
  - health:  {candidate: jm-1, status: fail, reason: disk full}
`
	fitTooLate = `  - exclude: {candidate: jm-2, actor: bob, reason: flaky memory}
  - health:  {candidate: jm-1, check: http, status: fail, reason: refused}
  - health:  {candidate: jm-1, check: http, status: fail, reason: refused}
  - health:  {candidate: jm-1, check: http, status: fail, reason: refused}
  - health:  {candidate: jm-1, status: fail, reason: disk full}
  - health:  {candidate: jm-1, check: http, status: pass}
  - include: {candidate: jm-2, actor: bob, reason: new memory}
`
)

func managed(text string) string {
	text = strings.Replace(text, "\n  - grant:   {component: rest, candidate: jm-1, session: S1}", "", 1)
	return "policy: {election: managed, lease: {duration: 15s}, health: {staleAfter: 90s}}" + text
}

// explainCases are incidents with the expected sentences.
func explainCases() []explainCase {
	return []explainCase{
		{"nobody ever led", twoCandidates, "", []string{
			"leader: Nobody leads: nobody ever did.",
			"shown: Clients are shown nobody: nobody ever confirmed.",
			"downtime: Nobody is known to have worked as the leader since 2026-01-01T00:00:00Z.",
		}},
		{"first to lead", withLeader, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
		}},
		{"lost and won by another", withLeader + `  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
`, "", []string{
			"leader: jm-2 was granted leadership by record 11, and has not confirmed yet: the session of jm-1 ended (10): lost.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1, whose term is over: it stays until jm-2 confirms.",
		}},
		{"left with its term open", withLeader + "  - leave:   {candidate: jm-1}\n", "", []string{
			"leader: jm-1 holds the term of record 7, and has left (10).",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"downtime: Nobody is known to have worked as the leader since 2026-01-01T00:00:00Z.",
		}},
		{"told to yield for its health", withLeader + failingRuns, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"yield: jm-1 was told (13) to give the lead to jm-2, after 3 failing runs of disk (10, 11, 12).",
		}},
		{"yielded for its health", managed(withLeader + failingRuns + `  - release: {component: rest, session: S1, reason: yielded}
  - confirm: {component: rest, session: S2, address: "jm-2:1"}
`), "", []string{
			"leader: jm-2 leads since record 16: jm-1 was told to yield (13) after 3 failing runs of disk (10, 11, 12), and released (14).",
			"shown: Clients are shown jm-2:1 since record 17, as reported by jm-2.",
		}},
		{"moved by order", managed(withLeader + `  - transfer: {component: rest, to: jm-2, actor: alice, reason: node drain}
  - release: {component: rest, session: S1, reason: yielded}
  - confirm: {component: rest, session: S2, address: "jm-2:1"}
`), "", []string{
			"leader: jm-2 leads since record 14: jm-1 was told to yield (11) by order of alice (10): node drain, and released (12).",
			"shown: Clients are shown jm-2:1 since record 15, as reported by jm-2.",
		}},
		{"moved by force", managed(withLeader + `  - health: {candidate: jm-2, status: fail, reason: disk full}
  - transfer: {component: rest, to: jm-2, force: true, actor: alice, reason: node drain}
`), "", []string{
			"leader: jm-1 leads since record 4: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"yield: jm-1 was told (12) to give the lead to jm-2, by forced order of alice (11): node drain.",
		}},
		{"vanished", managed(withLeader + `  - silent:  jm-1
  - advance: 16s
  - confirm: {component: rest, session: S2, address: "jm-2:1"}
`), "", []string{
			"leader: jm-2 leads since record 11: the lease of jm-1 had lapsed (10).",
			"shown: Clients are shown jm-2:1 since record 12, as reported by jm-2.",
			"downtime: Before that, nobody is known to have led for 16s, from 2026-01-01T00:00:00Z.",
		}},
		{"withdrawn by an operator", withLeader + `  - withdraw: {component: rest, reason: fenced by hand}
`, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown nobody since record 10: operator/test took the leader info down: fenced by hand.",
		}},
		{"two at once", withLeader + `  - grant:   {component: rest, candidate: jm-2, session: S2}
`, "", []string{
			"leader: jm-2 was granted leadership by record 10, and has not confirmed yet: the term of jm-1 was superseded (10).",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1, whose term is over: it stays until jm-2 confirms.",
			"alert: OverlappingTerms is raised since record 11: session S1 was superseded by another holder's and never revoked.",
		}},
		{"nobody fit", withLeader + `  - exclude: {candidate: jm-2, actor: bob, reason: flaky memory}
` + failingRuns, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"hold: jm-1 should give the lead up after 3 failing runs of disk (11, 12, 13), and stays (14): nobody fit is there to take over.",
			"alert: YieldBlocked is raised since record 15: nobody fit is there to take over.",
		}},
		{"told to yield once somebody is fit", withLeader + fitTooLate, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"yield: jm-1 was told (19) to give the lead to jm-2, after 3 failing runs of http (11, 12, 13).",
		}},
		{"a target that fails", withLeader + `  - fail:    {target: cm, error: forbidden, times: 9}
  - confirm: {component: rest, session: S1, address: "jm-1:2"}
`, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:2 since record 10, as reported by jm-1.",
			"alert: TargetFailing is raised since record 12: cm: the write is refused: injected: forbidden.",
			"target: cm is failing (11): the write is refused: injected: forbidden.",
		}},
		{"a guarded system", `
policy: {authority: backend}
steps:
  - write:   {target: cm, component: rest, entry: {session: S1, address: "jm-1:1"}, holder: jm-1, by: flink}
`, "", []string{
			"leader: jm-1 leads since record 3: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 3, as reported by jm-1.",
		}},
		{"a guarded system that publishes nobody", `
policy: {authority: backend}
steps:
  - write:   {target: cm, component: rest, entry: {session: S1, address: "jm-1:1"}, holder: jm-1, by: flink}
  - write:   {target: cm, component: rest, entry: null, holder: jm-1, by: flink}
  - advance: 6s
`, "", []string{
			"leader: jm-1 leads since record 3: nobody had led before.",
			"shown: Clients are shown nobody since 2026-01-01T00:00:00Z: jm-1 holds the system's lock, and does not publish a leader. " +
				"Before, they were shown jm-1:1 (3).",
			"alert: LeaderUnpublished is raised since record 6: cm has shown no leader of rest since 2026-01-01T00:00:00Z. " +
				"jm-1 holds the lock and renews it, but has not confirmed rest (FLINK-40114). " +
				"Add the plug-in journald-flink to Flink's lib folder, set onErase: reelect, or restart the JobManager.",
		}},
		{"an order that nobody follows", withLeader + failingRuns + "  - advance: 80s\n", "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"yield: jm-1 was told (13) to give the lead to jm-2, after 3 failing runs of disk (10, 11, 12).",
			"alert: YieldIgnored is raised since record 14: jm-1 was told to yield at 2026-01-01T00:00:00Z and still leads. " +
				"Look at its log and, if it has an agent, at the onYield hook. A new transfer replaces the order.",
		}},
		{"paused", withLeader + `  - pause:   {actor: bob, reason: change window}
`, "", []string{
			"leader: jm-1 leads since record 7: nobody had led before.",
			"shown: Clients are shown jm-1:1 since record 8, as reported by jm-1.",
			"paused: The group is paused (10): no yields and no elections.",
		}},
		{"why not: excluded", withLeader + `  - exclude: {candidate: jm-2, actor: bob, reason: flaky memory}
`, "jm-2", []string{
			"excluded: bob excluded jm-2 (10): flaky memory.",
		}},
		{"why not: held down", managed(withLeader + failingRuns + `  - release: {component: rest, session: S1, reason: yielded}
  - health:  {candidate: jm-1, status: pass}
`), "jm-1", []string{
			"held-down: jm-1 is held down since it gave the lead up (15), which it was told to (13) after 3 failing runs of disk (10, 11, 12), until 2026-01-01T00:01:00Z.",
		}},
		{"why not: fails", withLeader + failingRuns, "jm-1", []string{
			"leads: jm-1 does lead, since record 7: nobody had led before.",
			"fail: disk of jm-1 fails (10, 11, 12): disk full.",
			"yield: jm-1 was told (13) to give the lead to jm-2, after 3 failing runs of disk (10, 11, 12).",
		}},
		{"why not: passes again, but for another check", withLeader + fitTooLate, "jm-1", []string{
			"leads: jm-1 does lead, since record 7: nobody had led before.",
			"fail: disk of jm-1 fails (16): disk full.",
			"fail: http of jm-1 failed (11, 12, 13), and jm-1 has not counted as passing since.",
			"yield: jm-1 was told (19) to give the lead to jm-2, after 3 failing runs of http (11, 12, 13).",
		}},
		{"why not: soon", withLeader + failingRuns, "jm-2", []string{
			"fit: Nothing keeps jm-2 (joined by 4) from taking over, but jm-1 leads since record 7: that ends with a yield, a transfer or its term.",
			"yield: jm-1 was told (13) to give the lead to jm-2, after 3 failing runs of disk (10, 11, 12).",
		}},
		{"why not: lost", withLeader + `  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
`, "jm-1", []string{
			"led: jm-1 led before: the session of jm-1 ended (10): lost.",
			"fit: Nothing keeps jm-1 (joined by 3) from taking over, but jm-2 leads since record 11: that ends with a yield, a transfer or its term.",
		}},
		{"why not: moved elsewhere", withLeader + `  - grant:    {component: api, candidate: jm-2, session: A1}
  - join:     {candidate: jm-1, components: [api, rest]}
  - join:     {candidate: jm-2, components: [api, rest]}
  - transfer: {component: api, to: jm-1, actor: bob, reason: balance}
  - revoke:   {component: api, session: A1, reason: yielded}
`, "jm-2", []string{
			"held-down: jm-2 is held down since it gave the lead of api up (15), which it was told to (14) by order of bob (13): balance, until 2026-01-01T00:01:00Z.",
		}},
		{"why not: left", withLeader + `  - leave:   {candidate: jm-2, reason: shutdown}
`, "jm-2", []string{
			"not-joined: jm-2 left (10): shutdown.",
		}},
		{"why not: could", withLeader, "jm-2", []string{
			"fit: Nothing keeps jm-2 (joined by 4) from taking over, but jm-1 leads since record 7: that ends with a yield, a transfer or its term.",
		}},
		{"why not: joined for another", withLeader + `  - join:    {candidate: jm-2, components: [dispatcher]}
`, "jm-2", []string{
			"not-joined: jm-2 joined (10) for dispatcher only.",
		}},
		{"why not: silent", withLeader + `  - silent:  jm-2
  - advance: 2m
`, "jm-2", []string{
			"unknown: Nothing is known of the health of jm-2 since its agent went silent (10).",
			"silent: The agent of jm-2 is silent (10): its agent has not been heard since 2026-01-01T00:01:30Z.",
		}},
	}
}

type explainCase struct {
	name, steps string
	candidate   string
	want        []string
}

func (s *explainCase) records(t *testing.T) []journal.Record {
	t.Helper()
	return scenariotest.Text(t, "name: test\n"+s.steps)
}

func TestExplain(t *testing.T) {
	for _, s := range explainCases() {
		t.Run(s.name, func(t *testing.T) {
			var lines []string
			for _, p := range explainFor(t, s.records(t), "rest", s.candidate).Points {
				lines = append(lines, p.About+": "+p.Says)
			}
			require.Equal(t, s.want, lines)
		})
	}
}

func TestUnknownNames(t *testing.T) {
	q := NewFold("g", "rest")
	_, err := q.Explain()
	require.ErrorIs(t, err, ErrUnknown)
	require.ErrorContains(t, err, `there is no group "g"`)
	s := explainCase{steps: withLeader}
	for _, r := range s.records(t) {
		q.Add(&r)
	}
	_, err = q.ExplainNot("jm-3", time.Time{})
	require.ErrorIs(t, err, ErrUnknown)
	require.ErrorContains(t, err, `group g has no candidate "jm-3"; did you mean "jm-1"?`)
	q.inquiry.component = "rst"
	_, err = q.Explain()
	require.ErrorContains(t, err, `group g has no component "rst"; did you mean "rest"?`)
}

// A Fold keeps only records to which the view refers, so its memory is bounded.
// An answer is the same after pruning.
func TestFoldMemoryIsBounded(t *testing.T) {
	q := NewFold("g", "rest")
	s := explainCase{steps: withLeader}
	records := s.records(t)
	for i := range records {
		q.Add(&records[i])
	}
	sequence, at := records[len(records)-1].Sequence, records[len(records)-1].Time
	for i := range 20_000 {
		sequence++
		status := "pass"
		if i%4 != 0 {
			status = "fail"
		}
		at = at.Add(time.Second)
		q.Add(&journal.Record{Sequence: sequence, Time: at, Event: journal.Event{
			ID: fmt.Sprint(i), Source: "candidate/jm-1", Group: "g",
			Data: &journal.Health{Candidate: "jm-1", Incarnation: "1", Check: "disk", Status: status, Run: uint64(i) + 10},
		}})
		require.LessOrEqual(t, len(q.inquiry.events), minPruneLength+1)
	}
	before, err := q.Explain()
	require.NoError(t, err)
	q.prune()
	require.Less(t, len(q.inquiry.events), 20)
	after, err := q.Explain()
	require.NoError(t, err)
	require.Equal(t, before, after)
}
