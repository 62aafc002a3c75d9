package keys

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// elections mirrors the keys of a store, grouped by election. A store reports
// single keys, but a [Layout] needs all keys of an election to find its leader.
// Keys outside any election are dropped, as are elections without keys.
type elections struct {
	layout     Layout
	electionOf map[string]string          // key name -> election
	keys       map[string]map[string]*Key // election -> key name -> key
	exclude    []string                   // see [Source]
	skipped    map[string]string          // owners of the keys that belong to no election, by name
	unreadable map[string]string          // key name -> election, or ""
}

func newElections(l Layout, exclude []string) *elections {
	return &elections{
		exclude:    exclude,
		skipped:    map[string]string{},
		unreadable: map[string]string{},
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
		clear(e.skipped)
		clear(e.unreadable)
	}

	for name, k := range r.Changed {
		// The election of a key can depend on its state, such as its owner. So
		// a changed key is removed, and then classified again.
		if election := e.electionOf[name]; election != "" {
			changed[election] = true
			e.remove(election, name)
		}
		delete(e.skipped, name)
		delete(e.unreadable, name)
		if k == nil {
			continue
		}
		owner := k.Owner // the layout may guess one
		switch election, isExcluded := e.classify(name, k); {
		case isExcluded:
		case k.IsUnreadable:
			e.unreadable[name] = election
		case election != "":
			changed[election] = true
			e.add(election, name, k)
		case owner != "":
			e.skipped[name] = owner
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

// classify returns the election of a key, or "". It may be called concurrently.
func (e *elections) classify(name string, k *Key) (election string, isExcluded bool) {
	election = e.layout.Election(name, k)
	if e.isExcluded(escape(name)) || (election != "" && e.isExcluded(escape(election))) {
		return "", true
	}
	return election, false
}

// isHidden reports whether a key of an election, or one above it, may not be read.
func (e *elections) isHidden(election string) bool {
	for name, of := range e.unreadable {
		if of == election || name == "" || strings.HasPrefix(election+"/", name+"/") {
			return true
		}
	}
	return false
}

// isExcluded reports whether a pattern matches a name or one of its parents.
func (e *elections) isExcluded(name string) bool {
	for _, pattern := range e.exclude {
		for part := name; part != "." && part != "/"; part = path.Dir(part) {
			if matched, err := path.Match(pattern, part); matched && err == nil {
				return true
			}
		}
	}
	return false
}

// describeSkipped names the folders of the skipped keys, or returns "".
func (e *elections) describeSkipped() string {
	const maxNamed = 5
	folders := map[string]bool{}
	for name := range e.skipped {
		folders[escape(path.Dir(name))] = true
	}
	names := slices.Sorted(maps.Keys(folders))
	if len(names) == 0 {
		return ""
	}
	if len(names) > maxNamed {
		names = append(names[:maxNamed], fmt.Sprint("and ", len(names)-maxNamed, " more"))
	}
	return "keys that are no known lock in " + strings.Join(names, ", ")
}
