// Package view derives the current leaders from the journal, and decides on
// elections, yields and alerts. Tests cite a rule by the name that its comment gives it.
//
// The view is a state machine that only records can change. Even its own
// decisions take effect by going through the journal:
//
//	journal --> View.Apply --> state --> View.Decide --> proposals
//	   ^                                                     |
//	   +-------------- appended by the projector ------------+
//
// The projector is the loop that drives this cycle. One instance of it acts at
// a time, and announces that with a takeover record.
//
// The view after record n depends only on the records 1 to n (invariant
// DeterministicView). It uses no clock, no random numbers and no backend. So a
// journal that is replayed a year later gives the same view, with the same
// hash. Rules that depend on a time use the times of the records, which
// decrease only at a [ClockStep].
//
// A View is not safe for concurrent use, but several goroutines may read it
// while none changes it. [Group] and [Component] are not copies. Read them
// before the next Apply, and do not change them.
//
// # Files by topic
//
// Each file begins with its rule, in the words of docs/guides/concepts.md. Most topics have both halves of a rule:
// methods of recordApplier apply a record, and methods of decider propose one.
//
//	state         state, handover, view, watches, standings, snapshot, validate, hash, termindex, timestamp,
//	              parked, excerpt, dryrun, trail, verdictlog
//	deciding      decide, ruletable, workqueue, batches, liveness, breaks
//	terms         grant, terms, confirm, termend, intent, sessions, attempts, termorder, claims, packedclaim,
//	              rolerevisions, earlyconfirm, lateterm
//	rivals        twoholders, overrun, locks, conflict, tokens
//	candidates    membership, health, checks, absentqueue, fitness, obstacles, silence, departure, failures, failingterms
//	elections     elections, outside, doubt, balance, jobs
//	yields        yields, yieldlimit, sharedfault, safetransfer, standback, comeback, steering, forcedelection
//	targets       push, observe, owner, guarded
//	observers     observedlock, interruption, mutex, workload, causes
//	availability  availability, wanted, gap, lapse, unknown, silentleader, agentstop, refused, unvouched, upgrades,
//	              restart, restore, accounts, hindsight
//	orders        orders, pause, exclusion, grouppolicy, basis, approvals, schedule, withdrawal, dropped, mute
//	retention     delist
//	time          clock, epochs, redate, dates, reportedtime
//	alerts        alerts and alert_*, which read all of the above, while those read only the two alerts of alert_facts
//	versions      rules, newerrules, and old*, which only records under older rules need
package view
