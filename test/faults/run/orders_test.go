//go:build faults && linux

package run_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/secured"
	"github.com/leadership-journal/journald/test/testenv/wait"
	"github.com/leadership-journal/journald/view"
)

func (u user) pair(group string) (a, b *process) {
	a = u.start("run "+group+"/job --name a -- sh -c", worker).says("works")
	b = u.start("run "+group+"/job --name b -- sh -c", worker)
	u.await("describe "+group+"/job -o json", `"b"`) // which the last release answers too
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
	require.Contains(t, out, "granted to b ")
	require.NotContains(t, out, "shop")
	require.Contains(t, u.run(1, "drain a --reason r --timeout 1m"), "transfer shop/job applied b", "it goes on after alone/job")

	u.start("run alone/job --name b -- sh -c", worker)
	u.await("drain a --reason r", "a is excluded and leads nothing")
	require.Len(t, strings.Fields(u.run(0, "get events --kind exclude -o name")), 3)
}

func TestDrainHost(t *testing.T) {
	t.Parallel()
	u := userOf(t, serve(t, patient))
	for _, host := range []string{"one", "two"} {
		for _, component := range []string{"shop/beat", "shop/mail", "bank/cron"} {
			name := component[5:] + "-" + host
			user{t, append([]string{"NODE_NAME=" + host}, u.env...)}.start("run "+component+" --name "+name+" -- sh -c", worker)
			u.await("get candidates -o name", name)
			u.await("get leaders "+component, "confirmed")
		}
	}
	require.Contains(t, u.run(1, "drain one --reason r"), "use --host")
	require.Contains(t, u.run(1, "drain --host three --reason r"), "no candidate has reported")
	u.run(0, "drain --host one --reason r")
	require.NotContains(t, u.run(0, "get leaders"), "-one")
	require.Equal(t, 3, strings.Count(u.run(0, "include --host one --reason r"), "applied"))
	u.run(0, "drain --host two --reason r")
}

// See rule SignOfLife and rule Fallback.
func TestDrainLeavesALeader(t *testing.T) {
	t.Parallel()
	u := userOf(t, serve(t, patient))

	// b leads first, so that journald has seen its heartbeats. A candidate without any is assumed to be alive.
	b := u.start("run shop/job --name b -- sh -c", worker).says("works")
	a := u.start("run shop/job --name a -- sh -c", worker)
	u.await("get candidates -o name shop", "/a")
	u.run(0, "transfer shop/job --to a --reason r")
	a.says("works")

	b.signal(syscall.SIGKILL)
	b.exit()
	u.run(0, "exclude shop a --reason r")
	u.run(0, "transfer shop/job --reason r")
	u.run(4, "run shop/job --name a --wait 1s -- true")
	require.NotContains(t, a.String(), "stopped leading")

	u.run(1, "run shop/job --name b -- false")
	wait.Until(t, "a works again", func() bool { return strings.Count(a.String(), "works as") == 2 })
	u.run(0, "verify")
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
	host("host-e").run(1, "run shop/backup --name host-e --once-per 1h --timeout 1m --check false -- echo ran")
	operator.await("why shop/backup --candidate host-e", "fails a check")
	require.Equal(t, "ran", host("host-c").run(0, "run shop/backup --name host-c --once-per 1h -- echo ran"))
	require.Empty(t, host("host-d").run(0, "run shop/backup --name host-d --once-per 1h -- echo ran"))
	require.Empty(t, b.run(0, "run shop/job --name host-b --wait 0 -- echo ran"))
	j.Run("verify")
}
