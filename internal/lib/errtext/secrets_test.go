package errtext_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/journal"
)

func TestEveryReasonLosesItsSecrets(t *testing.T) {
	const text, hidden = "failed: postgres://shop:hunter2@db/shop", "failed: postgres://***@db/shop"
	all := func(s string) []journal.Data {
		order := journal.Order{Reason: s}
		return []journal.Data{
			&journal.Health{Reason: s}, &journal.Ready{Reason: s, UnfitStandbys: s}, &journal.Leave{Reason: s}, &journal.Revoke{Reason: s},
			&journal.Release{Reason: s}, &journal.Withdraw{Reason: s}, &journal.Retry{Error: s}, &journal.Pause{Order: order},
			&journal.Watch{Reason: s, Obstacle: s, Cause: &journal.TermCause{Reason: s}, Workload: &journal.Workload{Reason: s}},
			&journal.Release{Reason: api.HostIsOff + "token:alice: " + s}, &journal.Confirm{Address: text},
		}
	}
	for i, data := range all(text) {
		errtext.HideSecrets(data)
		require.Equal(t, all(hidden)[i], data)
	}
}

func TestOrderKeepsItsLinks(t *testing.T) {
	const kept = "basic maintenance, see https://bugs.example/show?id=4711"
	pause := &journal.Pause{Order: journal.Order{
		Reason: kept + "&sig=abc and Basic dXNlcjpwdw== at https://hooks.slack.com/services/T0/B0/abc",
	}}
	errtext.HideSecrets(pause)
	require.Equal(t, kept+"&sig=*** and Basic *** at https://hooks.slack.com/services/***", pause.Reason)
}

// A server must not tell its clients whether their texts have one of its own secrets.
func TestOnlyOwnErrorsLoseTheSecretsOfTheEnvironment(t *testing.T) {
	t.Setenv("REDIS_PASSWORD", "hunter2")
	const text = "%q is no port"
	require.Equal(t, fmt.Sprintf(text, "***"), errtext.Reason(errors.New(`"hunter2" is no port`)))
	require.Equal(t, fmt.Sprintf(text, "hunter2"), errtext.Line(`"hunter2" is no port`))
}
