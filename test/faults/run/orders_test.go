//go:build faults && linux

package run_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/secured"
	"github.com/leadership-journal/journald/view"
)

func (u user) pair(group string) (a, b *process) {
	a = u.start("run "+group+"/job --name a -- sh -c", worker).says("works")
	b = u.start("run "+group+"/job --name b -- sh -c", worker)
	u.await("get candidates -o name "+group, "/b")
	return a, b
}

func TestDrain(t *testing.T) {
	t.Parallel()
	u := userOf(t, serve(t, patient))
	u.start("run alone/job --name a -- sh -c", worker).says("works")
	u.pair("bank")
	u.pair("shop")
	require.Contains(t, u.run(1, "drain nobody --reason r"), `no candidate "nobody"`)
	require.Contains(t, u.run(2, "drain a"), "--reason is missing")

	out := u.run(1, "drain a --reason r --dry-run")
	require.Contains(t, out, "transfer alone/job invalid - - no candidate is fit")
	require.Contains(t, out, "transfer shop/job applied b")
	require.NotContains(t, u.run(0, "get events"), "exclude")

	out = u.run(0, "drain a --reason r --group bank --for 2h --timeout 1m")
	require.Contains(t, out, "granted to b as epoch")
	require.NotContains(t, out, "shop")
	require.Contains(t, u.run(1, "drain a --reason r --timeout 1m"), "transfer shop/job applied b", "it goes on after alone/job")

	u.start("run alone/job --name b -- sh -c", worker)
	u.await("drain a --reason r", "a is excluded and leads nothing")
	require.Len(t, strings.Fields(u.run(0, "get events --kind exclude -o name")), 3)
}

func TestOrdersWithApprovals(t *testing.T) {
	t.Parallel()
	u := userOf(t, serve(t, strings.Replace(patient, "lease:", "approvals: {orders: [exclude, transfer]}, lease:", 1)))
	u.pair("shop")
	hint := regexp.MustCompile(`approve \d+`)
	for range 2 {
		approve := hint.FindString(u.run(5, "drain a --reason r"))
		require.Equal(t, approve, hint.FindString(u.run(5, "drain a --reason r")), "it asks only once")
		u.run(0, approve+" --actor bob")
	}
	u.await("get leaders", "confirmed b")
	u.run(0, "drain a --reason r")

	approve := hint.FindString(u.run(5, "transfer shop/job --at 1h --reason night"))
	require.Contains(t, u.run(0, "transfer --list"), "No transfer is scheduled")
	u.run(0, approve+" --actor bob")
	require.Contains(t, u.run(0, "transfer --list shop"), "night")
	require.Contains(t, u.run(1, "transfer shop/job --at 2h --reason r"), "cancel that first")
	u.run(0, "transfer shop/job --cancel")
	u.run(1, "transfer shop/job --cancel")
	u.run(2, "transfer shop/job --at= --reason r")
	require.Contains(t, u.run(1, "transfer shop/job --at 2020-01-01T00:00:00Z --reason r"), "has passed")
}

// The hosts have only the role candidate, and the schedule outlasts all three instances.
func TestScheduleInASecuredCluster(t *testing.T) {
	t.Parallel()
	j := secured.Start(t, &bin, secured.Setup{Members: 3, Group: "shop", Candidates: "host-*", Config: patient})
	operator := user{t, append(j.Environment(), "JOURNALD_SERVER="+j.URLs())}
	host := func(name string) user {
		u := user{t, append(slices.Clone(operator.env), "JOURNALD_TOKEN_FILE="+j.CreateToken(name))}
		for server := range strings.SplitSeq(j.URLs(), ",") {
			u.await("auth whoami --server "+server, "token:"+name)
		}
		return u
	}
	operator.await("get events --kind takeover -o json", fmt.Sprintf(`"rules": %d`, view.Rules))
	a, b := host("host-a"), host("host-b")
	a.start("run shop/job --name host-a --timeout 1m -- sh -c", worker).says("works")
	next := b.start("run shop/job --name host-b -- sh -c", worker)
	operator.await("get candidates -o name", "/host-b")
	require.Contains(t, b.run(2, "run shop/job -- true"), "own name")
	require.Contains(t, b.run(2, "transfer shop/job --at 1h --reason r"), "lacks the right order")

	operator.await("transfer shop/job --at 3s --to host-b --reason night", "applied")
	for _, act := range []func(int){j.Kill, j.Launch} {
		for member := range 3 {
			act(member)
		}
	}
	next.says("works")
	operator.await("why shop/job", "token:operator")
	j.Run("verify")
}
