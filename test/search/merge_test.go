package search

import (
	"hash/maphash"
	"time"
)

// Most preemptions only swap steps that have nothing to do with each other. So a schedule ends with its
// round if another one has had the same past, with no more faults and no more preemptions.
// The past is what each part of the world has seen, in its own order: each instance's records and verdicts, each
// heartbeat key, each replica's answers, each lock, and the target. Differences of milliseconds don't count.

// past has a hash for each part.
type past struct {
	seed  maphash.Seed
	parts map[string]uint64
}

// note adds a fact to the past of a part.
func (w *world) note(part, fact string, detail uint64) {
	type link struct {
		part, fact     string
		before, detail uint64
		at             time.Duration
	}
	at := time.Since(w.began).Round(250 * time.Millisecond)
	w.past.parts[part] = maphash.Comparable(w.past.seed, link{part, fact, w.past.parts[part], detail, at})
}

// fingerprint includes the steps that wait for a frozen process.
func (w *world) fingerprint() (sum uint64) {
	for _, hash := range w.past.parts {
		sum += hash
	}
	for _, p := range w.pending {
		sum += maphash.String(w.past.seed, p.text)
	}
	return sum
}

// visited has the pasts from which a search has gone on.
type visited struct {
	seed maphash.Seed
	seen map[visit]struct{}
}

type visit struct {
	fingerprint         uint64
	faults, preemptions int32
}

func newVisited() *visited { return &visited{seed: maphash.MakeSeed(), seen: map[visit]struct{}{}} }

// add reports whether a past is new, or was reached only with more faults or more preemptions.
func (v *visited) add(fingerprint uint64, schedule []deviation) (isNew bool) {
	faults, preemptions := count(schedule)
	for f := range faults + 1 {
		for p := range preemptions + 1 {
			if _, ok := v.seen[visit{fingerprint, f, p}]; ok {
				return false
			}
		}
	}
	v.seen[visit{fingerprint, faults, preemptions}] = struct{}{}
	return true
}

func count(schedule []deviation) (faults, preemptions int32) {
	for _, d := range schedule {
		if d.fault == preemption {
			preemptions++
		} else {
			faults++
		}
	}
	return faults, preemptions
}
