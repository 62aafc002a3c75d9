//go:build servers

package druidha_test

import (
	"os"
	"testing"
)

// interopVariable enables all cases, which take most of an hour. By default a
// single one-minute case runs.
const interopVariable = "JOURNALD_INTEROP"

// isInterop reports whether all cases run. Only then are times checked, since no
// other tests run beside them.
func isInterop() bool { return os.Getenv(interopVariable) != "" }

// TestDruid runs an unmodified Druid release with the extension. The "stock"
// cases run without it.
func TestDruid(t *testing.T) {
	t.Run("short", testShort)
	if !isInterop() {
		return
	}
	t.Run("orders", testOrders)
	t.Run("three members", testThreeMembers)
	t.Run("short losses", testShortLosses)
	t.Run("incident", func(t *testing.T) { testIncident(t, installed.druid, overlord) })
	t.Run("incident asOverlord", func(t *testing.T) { testIncident(t, installed.druid, coordinator) })
	t.Run("oldest incident", func(t *testing.T) { testIncident(t, oldestDruid(t), overlord) })
	t.Run("oldest incident asOverlord", func(t *testing.T) { testIncident(t, oldestDruid(t), coordinator) })
	t.Run("added check", testAddedCheck)
	t.Run("stock disk", func(t *testing.T) { testStockDisk(t, overlord, full, readOnly, hanging) })
	t.Run("disks of Overlords", func(t *testing.T) {
		testDisk(t, overlord, readOnly, hanging, full, readOnly, hanging, full)
	})
	t.Run("disks of Coordinators", func(t *testing.T) {
		testDisk(t, coordinator, full, readOnly, hanging)
	})
	t.Run("shared storage", testSharedStorage)
	t.Run("silent Overlords", func(t *testing.T) { testSilence(t, overlord) })
	t.Run("silent Coordinators", func(t *testing.T) { testSilence(t, coordinator) })
	t.Run("causes", testCauses)
	t.Run("long start", testLongStart)
	t.Run("guide", testGuide)
	t.Run("alone", testAlone)
	t.Run("stock start blocks", testStockStart)
	t.Run("stock start throws", testStockStartThrows)
	t.Run("start blocks", func(t *testing.T) { testStart(t, "PT5M", stalledLog) })
	t.Run("start throws", func(t *testing.T) { testStart(t, "PT0.1S", "becomeLeader failed") })
	for _, s := range slowStarts {
		t.Run("stock "+s.name, func(t *testing.T) { s.test(t, nil) })
		t.Run(s.name, func(t *testing.T) { s.test(t, withStartLimit()) })
	}
	t.Run("stock lost database", func(t *testing.T) { testLostDatabase(t, oldestDruid(t), nil) })
	t.Run("lost database", func(t *testing.T) { testLostDatabase(t, installed.druid, settings{}) })
	t.Run("duties", testDuties)
	t.Run("router", testRouter)
	t.Run("journald", testJournald)
	t.Run("restart Overlords", func(t *testing.T) { testRollingRestart(t, overlord) })
	t.Run("restart Coordinators", func(t *testing.T) { testRollingRestart(t, coordinator) })
	t.Run("stock outage", func(t *testing.T) { testStockOutage(t, overlord, coordinator) })
	t.Run("oldest outage", func(t *testing.T) { testOutage(t, oldestDruid(t), 1, overlord, coordinator) })
	t.Run("outage", func(t *testing.T) {
		testOutage(t, installed.druid, 5, overlord, overlord, overlord, coordinator)
	})
}
