package foreign

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/journal"
)

// lockState translates the writes of one Kubernetes lock object into journal
// events. A write shows only the new state, so the events follow from comparing
// it with the previous one. Writes must be applied in order.
//
// There are two kinds of locks:
//
//   - A plain lock is one component. Its holder is the leader, and each new
//     holder gets a grant and a confirm.
//   - Flink uses one lock for several components, and publishes the address of
//     each as an entry in the same ConfigMap. The holder is granted all of
//     them, and confirms each by writing its entry.
type lockState struct {
	*journalBuilder
	name      lockName
	holder    string        // noHolder if the lock is free
	renewedAt time.Time     // time of the last write
	revision  uint64        // revision after the last write, or 0 if unknown
	duration  time.Duration // lease duration, or unknownDuration
	hadTerm   bool          // at least one term has been granted
	kind      lockKind
	doubt     string // why a missing renewal proves nothing; empty if it does

	session      string                 // id of a plain lock's open term, or noSession
	flinkEntries map[string]*flinkEntry // by component; empty for a plain lock
	confirmCount uint64                 // numbers the confirms
}

// lockKind tells how a lock object maps to components.
type lockKind uint8

const (
	plainLock lockKind = iota // the lock is one component
	flinkLock                 // each entry of the ConfigMap is a component
)

const (
	noHolder        = "" // the lock is free
	noSession       = "" // there is no such term
	unknownDuration = 0  // the log does not show the lease duration
)

func (l *lockState) isHeld() bool { return l.holder != noHolder }

// hasPlainTerm reports whether l is a plain lock with an open term.
func (l *lockState) hasPlainTerm() bool { return l.session != noSession }

// flinkEntry is the state of one of Flink's leaders in a ConfigMap.
type flinkEntry struct {
	value            string // empty if the entry does not exist
	session          string // session of the open term, or noSession
	confirmedSession string // session of the last confirm, or noSession
	confirmedBy      string // holder of the lock at the last confirm
}

// hasTerm reports whether the entry's component has an open term.
func (e *flinkEntry) hasTerm() bool { return e.session != noSession }

// wasConfirmed reports whether any leader has published its address in the
// entry.
func (e *flinkEntry) wasConfirmed() bool { return e.confirmedSession != noSession }

// jobPrefix starts the names of Flink's components that exist only while a job
// runs.
const jobPrefix = "job-"

// unseenEnd is the reason for the end of a term that the log lacks.
const unseenEnd = "the log does not show when or why"

// IsUnseenEnd reports whether a term with this reason for its end has ended at
// an unknown time before its revoke. Stored journals have two wordings.
func IsUnseenEnd(reason string) bool {
	return reason == unseenEnd || strings.HasPrefix(reason, "not known when: the log lacks ")
}

// apply adds the events that follow from a write.
func (l *lockState) apply(write *observation) {
	holder := validname.Of(write.lock.Holder)
	if write.lock.Holder == lockrecord.Taken {
		holder = noHolder // journald has freed the lock to force an election
	}

	// If the log lacks writes, the lease may have been renewed unseen.
	if !write.afterMissingWrites {
		l.expire(write.at)
	}
	if write.unknownSince.Before(write.unknownUntil) {
		l.addUnknown(write.unknownSince, write.unknownUntil)
	}
	switch {
	case write.created:
		// If a term is still open, the log did not show the deletion.
		l.endTerms(write.at, "the object was deleted")
	case write.acquired:
		l.endTerms(write.at, unseenEnd)
	case write.deleted:
		l.endTerms(write.at, "the object was deleted by "+write.writer)
	case holder == noHolder:
		l.endTerms(write.at, "released")
	case holder != l.holder && l.isHeld() && l.duration == unknownDuration:
		// The lease may or may not have expired. If its duration is known and
		// it has not, the old term is left open, to show as an overlap.
		l.endTerms(write.at, "another holder has taken the lock")
	}

	l.renewedAt = write.renewedAt
	l.revision = write.newestRevision
	l.duration = write.lock.Duration
	if holder != l.holder {
		l.holder = holder
		l.session = noSession
		for _, entry := range l.flinkEntries {
			entry.session = noSession
		}
	}

	if l.kind == plainLock && l.isHeld() && !write.deleted {
		l.beginPlainTerm(write)
	}
	l.updateEntries(write)
}

// expire ends the holder's terms at its last renewal, if its lease had expired at
// this time (rule Downtime).
func (l *lockState) expire(now time.Time) {
	expiry := l.renewedAt.Add(l.duration)
	if l.isHeld() && l.duration > 0 && expiry.Before(now) {
		l.longestLapsed = max(l.longestLapsed, l.duration)
		l.endTerms(l.renewedAt, "expired")
	}
}

// finish ends the lock's history with the log.
func (l *lockState) finish(end time.Time) {
	switch {
	case l.doubt == "":
		l.expire(end)
	case l.renewedAt.Add(l.duration).Before(end):
		l.addUnknown(l.renewedAt, time.Time{})
	}
}

// addUnknown states that the lock's leaders are not known from a time on, and
// ends that period if until is set.
func (l *lockState) addUnknown(since, until time.Time) {
	var components []string
	if l.kind == plainLock && l.hadTerm {
		components = append(components, l.component())
	}
	for _, name := range slices.Sorted(maps.Keys(l.flinkEntries)) {
		if l.flinkEntries[name].hasTerm() || (l.hadTerm && !strings.HasPrefix(name, jobPrefix)) {
			components = append(components, l.entryComponent(name))
		}
	}
	for _, component := range components {
		l.rules = feature.ObserverNotes
		note := journal.Watch{Target: l.source, Gap: true, Since: since, Reason: l.doubt}
		l.addEvent(since, l.name.namespace, component, new(note))
		if note.Until = until; !until.IsZero() {
			l.addEvent(until, l.name.namespace, component, &note)
		}
	}
}

// endTerms ends all terms that depend on the lock.
func (l *lockState) endTerms(at time.Time, reason string) {
	if l.hasPlainTerm() {
		l.addEvent(at, l.name.namespace, l.component(), &journal.Revoke{
			Session: l.session,
			Reason:  reason,
		})
	}
	for _, name := range slices.Sorted(maps.Keys(l.flinkEntries)) {
		if entry := l.flinkEntries[name]; entry.hasTerm() {
			l.addEvent(at, l.name.namespace, l.entryComponent(name), &journal.Revoke{
				Session: entry.session,
				Reason:  reason,
			})
			entry.session = noSession
		}
	}
	l.holder = noHolder
	l.session = noSession
}

// component returns the name of the component that the lock stands for.
func (l *lockState) component() string {
	return validname.Shorten(l.name.resource+"/"+l.name.name, "-")
}

// entryComponent returns the name of the component that one of Flink's entries
// stands for.
func (l *lockState) entryComponent(name string) string {
	return validname.Shorten(l.component()+"/"+name, "-")
}

// beginPlainTerm opens and confirms a term for the holder of a plain lock,
// unless one is open already.
func (l *lockState) beginPlainTerm(write *observation) {
	if l.hasPlainTerm() {
		return
	}
	l.session = l.grant(write.at, l.component())
	l.confirm(write.at, l.component(), l.session, l.holder)
}

// grant opens a term of the lock's holder and returns the session.
func (l *lockState) grant(at time.Time, component string) (session string) {
	l.hadTerm = true
	return l.beginTerm(at, l.name.namespace, component, l.holder)
}

// addWatch adds an observation that shows the lock unchanged. If the log is
// incomplete, the observation says instead that changes may have been missed.
func (l *lockState) addWatch(at time.Time) {
	if l.doubt != "" {
		l.addEvent(at, l.name.namespace, l.component(), &journal.Watch{
			Target: l.component(),
			Gap:    true,
		})
		return
	}
	l.addEvent(at, l.name.namespace, l.component(), &journal.Watch{
		Target:   l.component(),
		Revision: l.revision,
		Holder:   l.holder,
	})
}

func (l *lockState) confirm(at time.Time, component, session, address string) {
	l.confirmCount++
	l.addEvent(at, l.name.namespace, component, &journal.Confirm{
		Session:   session,
		Candidate: l.holder,
		Address:   address,
		Attempt:   l.confirmCount,
	})
}

// updateEntries adds the events of all changed entries of Flink.
func (l *lockState) updateEntries(write *observation) {
	for _, name := range slices.Sorted(maps.Keys(l.flinkEntries)) {
		l.updateEntry(write, name, write.leaders[name])
	}
}

// updateEntry adds the events that follow from a change of one entry. The entry
// has the form <session>,<address>.
func (l *lockState) updateEntry(write *observation, name, value string) {
	entry := l.flinkEntries[name]
	component := l.entryComponent(name)
	isJob := strings.HasPrefix(name, jobPrefix)
	hasEntry := value != ""

	// The holder leads every component, but a job only while it has an
	// entry.
	componentExists := hasEntry || !isJob
	confirmAgain := false
	if l.isHeld() && componentExists && !entry.hasTerm() {
		entry.session = l.grant(write.at, component)
		// If the same holder lost the lock and regained it, its old entry may
		// still be in place. That entry confirms the new term.
		confirmAgain = hasEntry && entry.confirmedBy == l.holder
	}
	if value == entry.value && !confirmAgain {
		return
	}

	switch {
	case !hasEntry && entry.wasConfirmed():
		l.addEvent(write.at, l.name.namespace, component, &journal.Withdraw{
			Session: entry.confirmedSession,
			Reason:  "the entry was taken away by " + write.writer,
		})
	case hasEntry && entry.hasTerm():
		_, address, _ := strings.Cut(value, ",")
		l.confirm(write.at, component, entry.session, cmp.Or(address, value))
		entry.confirmedSession = entry.session
		entry.confirmedBy = l.holder
	}

	if isJob && !hasEntry && entry.hasTerm() {
		l.addEvent(write.at, l.name.namespace, component, &journal.Revoke{
			Session: entry.session,
			Reason:  "the job has no entry any more",
		})
		l.removeComponent(write.at, l.name.namespace, component)
		entry.session = noSession
	}
	entry.value = value
}
