package view_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

const (
	healthyPair = "join a; join b; health a pass; health b pass; "
	aLeads      = "policy health.maxYields=1; " + healthyPair + "grant a S1; confirm; "
	aIsElected  = "policy managed; " + healthyPair + "decide; confirm; "
	byLock      = `policy handover=lock health.maxYields=1 targets=[{"name":"lock","kind":"k8s/election","observe":true}]; `
)

func TestYieldRules(t *testing.T) {
	const (
		excludedWins = "policy; " + healthyPair + "join c; exclude a; grant a S1; confirm; "
		blocked      = aLeads + "health b fail; health a fail; decide; wait 30s; decide; "
		restarted    = blocked + "join a incarnation=i2; grant a S1; "
		silenceFails = "policy health.silentLeader=yield; "
		oneYieldUsed = "health a fail; decide; revoke; health a pass; wait 60s; "
		unfitWins    = "health b fail; grant b S2; confirm; "
	)
	requireDecisions(t, []decisionCase{
		{"Transfer: before a health yield", aLeads + "join c; health a fail; transfer c", "yield c"},
		{"Transfer: before an exclusion", excludedWins + "transfer c", "yield c"},
		{"Transfer: to one without checks", "join a; join b; grant a S1; transfer", "yield b"},
		{"Transfer: not to one that has failed since", aLeads + "transfer b; health b fail", ""},
		{"Transfer: not to one that is unfit by the rules of a takeover", "join a; join b; grant a S1; transfer b; takeover 1", ""},
		{"Transfer: not without a living standby", aIsElected + "transfer; overdue b", ""},
		{"Transfer: by force to a superseded holder", "join a; join b; grant b S1; grant a S2; transfer b force=true", "yield b"},
		{"Transfer: one that waits repeats no health yield", aIsElected + "join c; health a fail; decide; wait 30s; decide; transfer c; overdue c", ""},
		{"ExcludedGrant", excludedWins, "yield b"},
		{"HealthYield: not for a holder that never joined", "join b; health b pass; grant a S1", ""},
		{"UnfitGrant: beyond maxYields", aLeads + oneYieldUsed + "grant b S3; confirm; revoke; " + unfitWins, "yield a"},
		{"FutileYields", aLeads + oneYieldUsed + unfitWins, "hold, alert YieldBlocked"},
		{"FutileYields: not by older rules", "takeover 7; " + aLeads + oneYieldUsed + unfitWins, "yield a"},
		{"FutileYields: until the window has passed", aLeads + oneYieldUsed + unfitWins + "decide; wait 9m", "yield a"},
		{"FutileYields: a healthy winner must confirm", aLeads + oneYieldUsed + "grant b S3; revoke; " + unfitWins, "hold, alert YieldBlocked"},
		{"FutileYields: a winner that never joined counts as healthy", aLeads + oneYieldUsed + "grant x S3; confirm; revoke; " + unfitWins, "yield a"},
		{
			"FutileYields: a confirmation after the yield is no success",
			aLeads + "revoke; health b fail; grant b S3; decide; health b pass; confirm; revoke; " + unfitWins, "hold",
		},
		{"UnfitGrant: no hold below the threshold", "policy health.failureThreshold=3; " + healthyPair + unfitWins + "leave a", ""},
		{"UnfitGrant: held in a pause beyond maxYields", aLeads + oneYieldUsed + "pause; " + unfitWins, "hold, alert YieldBlocked"},
		{"UnfitGrant: not so by the first rules", "takeover 1; " + aLeads + oneYieldUsed + "pause; " + unfitWins, ""},
		{"LockHandover: without other candidates", byLock + "grant a S1; transfer", "yield"},
		{"LockHandover: names none of two", aLeads + byLock + "join c; health a fail", "yield"},
		{"LockHandover: an unfit winner yields at once", strings.Replace(byLock, ";", " health.failureThreshold=3;", 1) + healthyPair + unfitWins, "yield a"},
		{"LockHandover: only within maxYields", aLeads + byLock + oneYieldUsed + unfitWins, "hold, alert YieldBlocked"},
		{"YieldBlocked: ends with the failure", blocked + "health a pass", "clear YieldBlocked"},
		{"YieldBlocked: by older rules ends with a forced successor", "takeover 8; " + blocked + "transfer b force=true; yield b cause=[14]; revoke; grant b S2", "clear YieldBlocked"},
		{"YieldBlocked: lasts if only a pause is left", blocked + "pause; health b pass", ""},
		{"YieldBlocked: by older rules that ended it", "takeover 8; " + blocked + "pause; health b pass", "clear YieldBlocked"},
		{"YieldBlocked: not so by the first rules", "takeover 1; " + blocked + "pause; health b pass", ""},
		{"YieldBlocked: lasts in a pause without a standby", blocked + "pause", ""},
		{"YieldBlocked: lasts while the leader is silent", blocked + "silent a; decide; wait 90s", ""},
		{"YieldBlocked: no longer by older rules", "takeover 6; " + blocked + "silent a", "stale, clear YieldBlocked"},
		{"YieldBlocked: lasts while silence is the failure", silenceFails + "join a; join b; health b fail; grant a S1; silent a; decide", ""},
		{"YieldBlocked: outlasts a restart", restarted + "wait 89s", ""},
		{"YieldBlocked: also in a pause", blocked + "pause; join a incarnation=i2; health b pass", ""},
		{"YieldBlocked: not so by older rules", "takeover 6; " + restarted, "clear YieldBlocked"},
		{"YieldBlocked: ends if the new process has no checks", restarted + "wait 90s", "clear YieldBlocked"},
		{"HealthYield: not when the standby recovers first", blocked + "health b pass", ""},
		{"HealthYield: not so by older rules", "takeover 6; " + blocked + "health b pass", "yield b, clear YieldBlocked"},
		{"HealthYield: when the leader fails again", blocked + "health b pass; health a fail", "yield b"},
		{"HealthYield: or falls silent", blocked + "health b pass; silent a", "stale, yield b"},
		{"HealthYield: or was silent", blocked + "silent a; decide; health b pass", "yield b"},
		{"YieldIgnored: not after a release", aLeads + "transfer b; decide; release; wait 75s", ""},
		{"YieldIgnored: not after an expiry", aIsElected + "transfer b; decide; pause; wait 30s; expired a", ""},
		{
			"YieldIgnored: the yield does not count for maxYields",
			aLeads + "health a fail; decide; wait 75s; decide; revoke; grant b S2; confirm; health a pass; wait 60s; decide; health b fail", "yield a",
		},
		{"YieldIgnored: ends without a yield", aLeads + "transfer b; alert YieldIgnored; pause", "clear YieldIgnored"},
		{"Withdrawal: a transfer expires", aLeads + "transfer b; decide; wait 75s", "reject"},
		{"Withdrawal: not by older rules", "takeover 10; " + aLeads + "transfer b; decide; pause; wait 75s", "alert YieldIgnored"},
		{"Withdrawal: one from before the upgrade", "takeover 10; " + aLeads + "transfer b; decide; takeover 11; wait 75s", "reject"},
		{"YieldIgnored: ends without a term", aLeads + "revoke; alert YieldIgnored", "clear YieldIgnored"},
	})
}

func TestYieldRecordsNeedTheirTerm(t *testing.T) {
	for lines, isTold := range map[string]bool{
		aLeads + "yield b":                        true,
		aLeads + "yield b basis=1":                false,
		aLeads + "yield b session=S0":             false,
		aLeads + "revoke; yield b session=S1":     false,
		aLeads + "yield b session=S1 projector=9": false,
	} {
		term := playScript(t, lines).web().Term
		require.Equal(t, isTold, term != nil && term.Yield != nil, lines)
	}
}

// The transfer that asked for it has not raised the version either.
func TestYieldReplacingAnotherKeepsTheVersion(t *testing.T) {
	s := playScript(t, "takeover 10; "+aLeads+"join c; transfer b; decide; wait 75s; decide; transfer c")
	before := s.group().Version
	require.NoError(t, s.Play(fmt.Sprintf("yield c cause=[%d]", s.View.Sequence())))
	require.Equal(t, "c", s.web().Term.Yield.To)
	require.Equal(t, before, s.group().Version)
}

// Rule YieldBlocked: only these yields count against maxYields.
func TestYieldRateLimit(t *testing.T) {
	const unfitWins = healthyPair + "health b fail; grant b S1; confirm; "
	for lines, want := range map[string]int{
		aLeads + "health a fail; decide":                  1,
		aLeads + "yield b balances=true":                  0,
		"takeover 2; " + aLeads + "yield b balances=true": 1,
		"policy; " + unfitWins + "decide":                 0,
		byLock + unfitWins + "decide":                     1,
	} {
		require.Len(t, playScript(t, lines).web().Handover.Yields, want, lines)
	}
}

// Rule FutileYields does not limit these.
func TestYieldRepeatsWhileAHealthyLeaderTakesOver(t *testing.T) {
	s := playScript(t, aLeads+"health b fail")
	for i := range 10 {
		require.NoError(t, s.Play(fmt.Sprintf("revoke; grant b B%d; confirm", i)))
		require.Contains(t, s.decide(t), "yield a")
		require.NoError(t, s.Play(fmt.Sprintf("revoke; grant a A%d; confirm; wait 1s", i)))
	}
}

// Rule SignOfLife.
func TestYieldWaitsForItsSuccessor(t *testing.T) {
	s, isHeard := playScript(t, aLeads+"transfer b"), false
	s.Live.HeardSince = func(view.Holder, uint64) bool { return isHeard }
	require.Empty(t, s.decide(t))
	isHeard = true
	require.NoError(t, s.Play("alive b"))
	require.Equal(t, "yield b", s.decide(t))
}

// Rule Transfer: no record tells that a standby has become fit.
func TestYieldWaitsForTheEndOfAHoldDown(t *testing.T) {
	s := playScript(t, aIsElected+"health a fail; decide; release; decide; confirm; health a pass; join c; wait 58s; transfer; overdue c")
	require.Empty(t, s.decide(t))
	require.NoError(t, s.Play("wait 2s"))
	require.Equal(t, "yield a", s.decide(t))
}

// Rule ReleaseTimeout: a transfer costs the lease only if the holder fails, or with force.
func TestMustYield(t *testing.T) {
	for lines, want := range map[string]bool{
		aIsElected: false,
		aIsElected + "health a fail; decide; health a pass": true,
		aIsElected + "health a fail; decide; release":       false,
		aIsElected + "transfer b; decide":                   false,
		aIsElected + "yield b balances=true":                false,
		aIsElected + "transfer b; decide; health a fail":    true,
		aIsElected + "transfer b force=true; decide":        true,
		"join b; grant stranger S1; transfer b; decide":     true,
	} {
		s := playScript(t, lines)
		require.Equal(t, want, s.group().MustYield(s.web().Term), lines)
	}
}

func TestYieldReasons(t *testing.T) {
	long := strings.Repeat("x", 1000)
	for reported, want := range map[string]string{long: long, long + "x": long + "…"} {
		s := playScript(t, aLeads+"health a fail reason="+reported+"; decide")
		require.True(t, strings.HasSuffix(s.web().Term.Yield.Reason, ": "+want))
	}
	s := playScript(t, byLock+"grant a S1; confirm; transfer; decide; wait 75s; decide")
	require.Contains(t, s.web().Alerts[0].Reason, "the right to update the lock")
}

// Rule ExcludedGrant.
func TestYieldWaitsWithoutRepeatingAnIgnoredOne(t *testing.T) {
	s := playScript(t, "policy; "+healthyPair+"exclude a; grant a S1; confirm; decide; wait 75s; decide; transfer b")
	s.Live.HeardSince = func(view.Holder, uint64) bool { return false }
	require.Empty(t, s.decide(t))
}
