package view_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

const withLockDelay = "policy managed lease.lockDelay=5s; join a; join b; decide; "

func TestElectionRules(t *testing.T) {
	const (
		alone       = "policy managed; join a; decide; "
		unconfirmed = "policy managed; " + healthyPair + "decide; "
		failsTwice  = alone + "confirm; release failed; decide; confirm; release failed; "
		drained     = aIsElected + "exclude a; transfer b; decide; release; decide; "
		timeout     = "wait 60s; decide; "
		job         = "policy managed; join a job=true oncePer=1h; decide; confirm; "
	)
	requireDecisions(t, []decisionCase{
		{"LockDelay: lasts", withLockDelay + "confirm; release failed; wait 4999ms", ""},
		{"LockDelay: ends", withLockDelay + "confirm; release failed; wait 5s", "revoke released, grant b"},
		{"Regrant", alone + "join a; wait 15s", "revoke lost, grant a"},
		{"Regrant: after a confirmed term", alone + "confirm; release; decide; join a; wait 15s", "revoke lost, grant a"},
		{"Regrant: not within a lease", alone + "join a; wait 14s", ""},
		{"Regrant: not after a confirm", alone + "join a; confirm; wait 15s", ""},
		{"Regrant: not twice", alone + "join a; wait 15s; decide; join a; wait 15s", ""},
		{"Regrant: not by older rules", "takeover 5; " + alone + "join a; wait 15s", ""},
		{"Regrant: not for a holder that never joined", "grant a S1; policy managed; wait 15s", ""},
		{"ConfirmTimeout: waits for a transfer", unconfirmed + "join c; wait 60s; transfer c; overdue c", ""},
		{"ConfirmTimeout: not to an excluded one", unconfirmed + "exclude b; wait 60s", ""},
		{"ConfirmTimeout: to the candidate of the yield", unconfirmed + "wait 59s; health a fail; decide; join c priority=1; health c pass; wait 1s", "revoke confirm-timeout, grant b"},
		{"ConfirmTimeout: to another if that has left", unconfirmed + "wait 59s; health a fail; decide; join c; leave b; wait 1s", "revoke confirm-timeout, grant c"},
		{"ConfirmTimeout: never to the holder", unconfirmed + "wait 60s; yield a", "revoke confirm-timeout, grant b"},
		{"ConfirmTimeout: the first rules wait for any yield", "takeover 1; " + unconfirmed + "wait 59s; health a fail; decide; wait 1s", ""},
		{"ConfirmTimeout: each is tried once, despite a yield", unconfirmed + timeout + timeout + "health b fail", "yield a"},
		{"ConfirmTimeout: and again after a leave", unconfirmed + timeout + timeout + "leave a; join a", "revoke confirm-timeout, grant a"},
		{"Fallback: if the successor does not confirm", drained + "wait 60s", "revoke confirm-timeout, grant a"},
		{"Fallback: does not follow itself", drained + timeout + "wait 60s", ""},
		{"Fallback: is tried once", drained + timeout + "join c; " + timeout + "wait 60s", ""},
		{"Handover: after the holder's own revoke", aIsElected + "join c; transfer c; decide; revoke", "grant c"},
		{"Handover: not so by older rules", aIsElected + "join c; transfer c; decide; revoke; takeover 2", "grant b"},
		{"Handover: to one without checks by order", aIsElected + "join c; transfer c; decide; release", "revoke yielded, grant c"},
		{"Handover: not without an order", aIsElected + "health a fail; decide; join b incarnation=i2; join c; health c pass; release", "revoke yielded, grant c"},
		{"Handover: the holder comes last", aIsElected + "yield a; release", "revoke yielded, grant b"},
		{"Handover: unless it yielded and is healthier", aIsElected + "transfer b; decide; health b fail; release", "revoke yielded, grant a"},
		{"LeaseExpiry: states the last renewal", aIsElected + "wait 20s; expired a", "revoke expired with its renewal, grant b"},
		{"LeaseExpiry: not by the first rules", "takeover 1; " + aIsElected + "wait 20s; expired a", "revoke expired, grant b"},
		{"LeaseExpiry: not after a release", aIsElected + "release; expired a", "revoke released, grant b"},
		{"LeaseExpiry: a restarted holder comes after its equals", aIsElected + "expired a; join a incarnation=i2 priority=1; health a pass incarnation=i2", "revoke expired with its renewal, grant b"},
		{"LeaseExpiry: and before the less healthy", aIsElected + "health b fail; expired a; join a incarnation=i2", "revoke expired with its renewal, grant a"},
		{"Eligibility: an expired holder must report first", alone + "confirm; join b; revoke expired by=projector/p projector=1 basis=$version", "grant b"},
		{"FailingTerms: the holder comes last", failsTwice + "join b", "revoke released, grant b"},
		{"FailingTerms: a standby comes after the holder", failsTwice + "join b; decide; confirm; release", "revoke released, grant b"},
		{"FailingTerms: but before nobody", failsTwice + "join b; decide; confirm; leave b", "revoke released, grant a"},
		{"OncePer: a run is revoked without a successor", job + "release finished", "revoke released"},
	})
}

func TestElectionStatesNoUnknownRenewal(t *testing.T) {
	s := playScript(t, aIsElected+"overdue a")
	s.Live.Ended[view.Holder{Group: "g", Candidate: "a", Incarnation: "i1"}] = view.Ending{Since: s.Now, Sequence: s.View.Sequence()}
	require.Equal(t, "revoke expired, grant b", s.decide(t))
}

func TestLockDelayEnd(t *testing.T) {
	end := func(lines string) time.Time {
		s := playScript(t, lines)
		return s.group().LockDelayEnd(s.web())
	}
	require.Equal(t, epoch.Add(6*time.Second), end(withLockDelay+"confirm; wait 1s; release failed; wait 1s"))
	for _, lines := range []string{
		"release failed",
		"confirm; release",
		"confirm; revoke failed",
		"confirm; release failed; policy managed",
		"confirm; release failed; policy external lease.lockDelay=5s",
		"confirm; release failed; takeover 5",
		"confirm; policy external; leave a failed; policy managed lease.lockDelay=5s",
	} {
		require.Zero(t, end(withLockDelay+lines), lines)
	}
}

func TestReturnedGrantsAreNoFlapping(t *testing.T) {
	const start, outage = "policy managed; join a; decide; confirm", "; release lost; decide; release lost; join a; decide; confirm"
	require.Empty(t, playScript(t, start+strings.Repeat(outage, 4)+"; decide").web().Alerts)
	require.Len(t, playScript(t, start+strings.Repeat(outage, 5)+"; decide").web().Alerts, 1)
}
