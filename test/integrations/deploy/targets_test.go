//go:build servers

package deploy_test

import (
	"testing"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

func TestTargetGuide(t *testing.T) {
	c := newCluster(t)
	c.Follow(docpage.Read(t, root+"docs/targets.md"))
}
