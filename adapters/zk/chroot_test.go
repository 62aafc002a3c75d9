//go:build servers

package zk_test

import (
	"testing"

	"github.com/leadership-journal/journald/projector/conformance"
)

// TestConformanceWithChroot uses a client with a chroot.
func TestConformanceWithChroot(t *testing.T) {
	s := layoutCases()["json"]
	s.root = "/prod"
	conformance.Suite{
		New:      func(tb testing.TB) conformance.Object { return s.newObject(tb, single.Servers(tb), longSessionTimeout) },
		Visible:  s.visible,
		Parallel: true,
		Repeats:  true,
	}.Run(t)
}
