package keys

import (
	"maps"
	"slices"
)

// elections mirrors the keys of a store, grouped by election. A store reports
// single keys, but a [Layout] needs all keys of an election to find its leader.
// Keys outside any election are dropped, as are elections without keys.
type elections struct {
	layout     Layout
	electionOf map[string]string          // key name -> election
	keys       map[string]map[string]*Key // election -> key name -> key
}

func newElections(l Layout) *elections {
	return &elections{
		layout:     l,
		electionOf: map[string]string{},
		keys:       map[string]map[string]*Key{},
	}
}

// apply updates the keys from a report. It returns the sorted names of the
// affected elections, including those that have lost their last key.
func (e *elections) apply(r *Report) []string {
	changed := map[string]bool{}
	if r.Complete {
		// The report replaces all keys, so any election may have changed.
		for election := range e.keys {
			changed[election] = true
		}
		clear(e.electionOf)
		clear(e.keys)
	}

	for name, k := range r.Changed {
		// The election of a key can depend on its state, such as its owner. So
		// a changed key is removed, and then classified again.
		if election := e.electionOf[name]; election != "" {
			changed[election] = true
			e.remove(election, name)
		}
		if k == nil {
			continue
		}
		if election := e.layout.Election(name, k); election != "" {
			changed[election] = true
			e.add(election, name, k)
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

func (e *elections) add(election, name string, k *Key) {
	if e.keys[election] == nil {
		e.keys[election] = map[string]*Key{}
	}
	e.keys[election][name] = k
	e.electionOf[name] = election
}

func (e *elections) remove(election, name string) {
	delete(e.electionOf, name)
	delete(e.keys[election], name)
	if len(e.keys[election]) == 0 {
		delete(e.keys, election)
	}
}

func (e *elections) state(election string) State { return e.layout.State(e.keys[election]) }
