package operate

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

func TestAdoptionOfATargetSaysWhatItDoes(t *testing.T) {
	var out bytes.Buffer
	a := &adoptCommand{operatorCommand: operatorCommand{Remote: &cli.Remote{Process: &cli.Process{Err: &out}}, group: "shop"}, target: "cm"}
	row := func(component string, push api.PushState) api.DiffRow {
		return api.DiffRow{Group: "shop", Component: component, Target: "cm", Push: &push}
	}
	written := row("a", api.PushState{State: view.InSync})

	failing, err := a.failingWrites([]api.DiffRow{written})
	require.NoError(t, err)
	require.Empty(t, failing)

	failing, err = a.failingWrites([]api.DiffRow{
		written,
		row("b", api.PushState{State: view.Failing, Error: "text", ErrorIsPermanent: true}),
		row("c", api.PushState{State: view.Failing, Error: "away"}),
	})
	require.NoError(t, err)
	a.printLifted(failing)
	require.Equal(t, "Lifted the refusal of the target cm for shop/b.\nThe target cm no longer fails for shop/c.\n", out.String())

	_, err = a.failingWrites([]api.DiffRow{{Target: "cm", State: compare.Observed, Reason: compare.NotKnown}})
	require.ErrorContains(t, err, "since the restore")
	_, err = a.failingWrites([]api.DiffRow{{Target: "cm", State: compare.Observed}})
	require.ErrorContains(t, err, "writes no component of shop")
}
