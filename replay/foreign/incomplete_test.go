//go:build long || servers

package foreign_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// leaseSpec is the content of a lease.
type leaseSpec struct {
	holder      string
	acquired    int // second
	transitions int
}

// leaseUpdate returns a line of an update that replaces the revision base of a
// lease.
func leaseUpdate(second float64, base, revision int, spec leaseSpec) string {
	object := fmt.Sprintf(`{"kind":"Lease","metadata":{"name":"sched","resourceVersion":"%d"},"spec":{"holderIdentity":%q,"leaseDurationSeconds":15,`+
		`"acquireTime":"2026-08-01T03:%02d:%02d.000000Z","leaseTransitions":%d}}`, revision, spec.holder, spec.acquired/60, spec.acquired%60, spec.transitions)
	return strings.Replace(auditLine(second, "update", "leases/sched", object), `"apiVersion":"v1"}`, fmt.Sprintf(`"apiVersion":"v1","resourceVersion":"%d"}`, base), 1)
}

const leaseGrantedToA = "0 join a\n0 grant leases/sched to a\n0 confirm leases/sched at a\n"

const boundOfLapse = "A term whose lease expired ends at its last renewal. Its holder may have worked for up to 15s of the gap that follows."

func requireRecords(t *testing.T, want string, lines ...string) (notes string) {
	t.Helper()
	l := convertAudit(t, lines...)
	require.Equal(t, want, strings.Join(describeRecords(t, l), "\n"))
	return strings.Join(l.Notes(), "\n")
}

// After a restored backup of etcd, a later write has a lower revision.
func TestRevisionsFall(t *testing.T) {
	lines := []string{
		leaseUpdate(0, 9000, 9001, leaseSpec{"a", 0, 0}), leaseUpdate(2, 9001, 9002, leaseSpec{"a", 0, 0}),
		leaseUpdate(100, 4000, 4001, leaseSpec{"b", 100, 1}), leaseUpdate(102, 4001, 4002, leaseSpec{"b", 100, 1}), leaseUpdate(112, 4002, 4003, leaseSpec{"b", 100, 1}),
	}
	const want = leaseGrantedToA + "2 revoke leases/sched: expired\n100 join b\n100 grant leases/sched to b\n100 confirm leases/sched at b\n" +
		"112 watch leases/sched of b"
	notes := requireRecords(t, want, lines...)
	require.Contains(t, notes, "Resource versions fell 1 time")
	require.NotContains(t, notes, "incomplete")
	for i := range lines[1:] { // the order of the lines doesn't matter
		requireRecords(t, want, append(lines[i+1:len(lines):len(lines)], lines[:i+1]...)...)
	}

	lines = nil
	for i := range 3000 { // revisions fall every 1,000 writes
		lines = append(lines, leaseUpdate(float64(i), 0, 1_000_000-100_000*(i/1000)+i, leaseSpec{"a", 0, 0}))
	}
	notes = requireRecords(t, leaseGrantedToA+"2999 watch leases/sched of a", lines...)
	require.Contains(t, notes, "Resource versions fell 2 times")
}

// An update names the revision that it replaced. If the log doesn't have it,
// the time before the update is not known to be without a leader.
func TestMissingWritesAreNoGap(t *testing.T) {
	notes := requireRecords(t, strings.TrimSpace(leaseGrantedToA),
		leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), leaseUpdate(600, 7100, 7101, leaseSpec{"a", 0, 0}))
	require.Contains(t, notes, "The log is incomplete: it lacks writes of 1 lock, the first before 2026-08-01T03:10:00Z, of web/leases/sched.")

	requireRecords(t, leaseGrantedToA+"400 revoke leases/sched: the log does not show when or why\n"+
		"400 join b\n400 grant leases/sched to b\n400 confirm leases/sched at b",
		leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), leaseUpdate(600, 7100, 7101, leaseSpec{"b", 400, 1}))

	// The same holder has acquired the lease again.
	requireRecords(t, leaseGrantedToA+"400 revoke leases/sched: the log does not show when or why\n"+
		"400 grant leases/sched to a\n400 confirm leases/sched at a",
		leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), leaseUpdate(600, 7100, 7101, leaseSpec{"a", 400, 2}))

	// Another holder may have had the lease between the release and b.
	requireRecords(t, leaseGrantedToA+"5 revoke leases/sched: released\n"+
		"400 join b\n400 grant leases/sched to b\n400 confirm leases/sched at b",
		leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), leaseUpdate(5, 5001, 5002, leaseSpec{"", 0, 0}), leaseUpdate(600, 7100, 7101, leaseSpec{"b", 400, 3}))

	// A gap between two writes that follow each other is known.
	notes = requireRecords(t, leaseGrantedToA+"0 revoke leases/sched: expired\n600 grant leases/sched to a\n600 confirm leases/sched at a",
		leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), leaseUpdate(600, 5001, 7101, leaseSpec{"a", 0, 0}))
	require.Equal(t, boundOfLapse, notes)
}

// A lease that nobody renews has expired, also if the log has no later write of
// a lock.
func TestLogEndsWithLastLineOfAnyKind(t *testing.T) {
	for _, line := range []string{
		auditLine(600, "get", "pods/web-1", ""),
		strings.Replace(auditLine(600, "update", "leases/sched", leaseObject(1, "a")), `"code":200`, `"code":409`, 1),
	} {
		notes := requireRecords(t, leaseGrantedToA+"0 revoke leases/sched: expired\n600 watch leases/sched of ", leaseUpdate(0, 5000, 5001, leaseSpec{"a", 0, 0}), line)
		require.Equal(t, boundOfLapse, notes)
	}
}

// A request for all objects of a kind ends their terms.
func TestDeletedCollectionEndsTerms(t *testing.T) {
	granted := []string{leaseUpdate(0, 1, 2, leaseSpec{"a", 0, 0}), strings.ReplaceAll(auditLine(0, "update", "leases/other", leaseObject(3, "c")), `"name":"sched"`, `"name":"other"`)}
	const deletedBy = ": the object was deleted by system:serviceaccount:web:op"
	for response, want := range map[string][]string{
		`{"kind":"Status","status":"Success"}`:                          {"5 revoke leases/other" + deletedBy, "5 revoke leases/sched" + deletedBy},
		`{"kind":"LeaseList","items":[{"metadata":{"name":"sched"}}]}`:  {"5 revoke leases/sched" + deletedBy},
		`{"kind":"LeaseList","items":[{"metadata":{"name":"absent"}}]}`: nil,
		`{"kind":"LeaseList","items":[]}`:                               nil,
	} {
		l := convertAudit(t, append(granted, strings.Replace(auditLine(5, "deletecollection", "leases/", response), `"name":"",`, "", 1))...)
		var revokes []string
		for _, line := range describeRecords(t, l) {
			if strings.Contains(line, " revoke ") {
				revokes = append(revokes, line)
			}
		}
		require.Equal(t, want, revokes, response)
	}

	// It's unknown which objects a selector matches. The lock that is
	// created afterwards had been deleted.
	selected := strings.Replace(auditLine(5, "deletecollection", "leases/", ""), "/apis/x", "/apis/x?labelSelector=app%3Dweb", 1)
	requireRecords(t, leaseGrantedToA+"6 revoke leases/sched: the object was deleted\n6 join b\n6 grant leases/sched to b\n6 confirm leases/sched at b",
		leaseUpdate(0, 1, 2, leaseSpec{"a", 0, 0}), selected, auditLine(6, "create", "leases/sched", leaseObject(9, "b")))
}
