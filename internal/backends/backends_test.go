package backends

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

// missingFunctions names what a row lacks. Calling such a function would panic, in production only.
func missingFunctions(b backend) (missing []string) {
	need := func(isNeeded bool, names ...string) {
		for _, name := range names {
			if isNeeded && reflect.ValueOf(b).FieldByName(name).IsNil() {
				missing = append(missing, "the row "+b.name+" lacks "+name)
			}
		}
	}
	hasTargets := b.kinds != nil || b.checkTarget != nil || b.writes != nil || b.connect != nil
	need(hasTargets, "kinds", "checkTarget", "writes", "connect")
	need(!hasTargets || b.checkObserver != nil || b.observe != nil, "checkObserver", "observe")
	return missing
}

func TestRowsAreComplete(t *testing.T) {
	for _, b := range table() {
		require.Empty(t, missingFunctions(b))
	}
	require.Equal(t, []string{"the row redis lacks checkTarget", "the row redis lacks writes"},
		missingFunctions(backend{name: "redis", kinds: []string{"redis"}, connect: connectZooKeeper}))
	require.Equal(t, []string{"the row redis lacks checkObserver"}, missingFunctions(backend{name: "redis", observe: observeEtcd}))
}
