package backends

import (
	"reflect"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/journal"
)

// HoldBack takes the targets out of a reloaded configuration that were meant for another connection than the one in force:
// those that are new or changed while a key of their backend needs a restart. A changed one keeps its former settings.
// It returns their names, as GROUP/TARGET.
func HoldBack(next, inForce []config.Group, restartKeys []string) (held []string) {
	formerTargets := map[string][]journal.Target{}
	for i := range inForce {
		formerTargets[inForce[i].Name] = inForce[i].Targets
	}
	for i := range next {
		g := &next[i]
		former, kept := formerTargets[g.Name], g.Targets[:0]
		for _, spec := range g.Targets {
			j := slices.IndexFunc(former, func(t journal.Target) bool { return t.Name == spec.Name })
			isUnchanged := j >= 0 && reflect.DeepEqual(former[j], spec)
			if isUnchanged || !awaitsRestart(spec, restartKeys) {
				kept = append(kept, spec)
				continue
			}
			held = append(held, g.Name+"/"+spec.Name)
			if j >= 0 {
				kept = append(kept, former[j])
			}
		}
		g.Targets = kept
	}
	return held
}

func awaitsRestart(spec journal.Target, restartKeys []string) bool {
	b, err := backendOf(spec)
	return err == nil && slices.ContainsFunc(restartKeys, func(key string) bool { return strings.HasPrefix(key, b.name+".") })
}
