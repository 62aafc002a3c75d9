package projector

import (
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// policyRecords returns the records that give a group, which may be nil, its next policy. Each raises the group's version
// for journald and for every released client, whichever keys of the policy that client knows (rule ConfiguredPolicy).
//
// A client over NATS folds its group itself, and takes all later decisions for void once it has counted one record less.
// For it a record is a duplicate if the targets and the keys that it knows are those of the projector's last record. But
// in every release a record without targets is no duplicate, so none repeats the targets of the last one.
func policyRecords(g *view.Group, next *journal.Policy) []journal.Data {
	switch {
	case g == nil || g.FromFile == nil || !hasTargets(next, g.FromFile.Targets):
		return []journal.Data{next}
	case hasTargets(next, g.Targets):
		only := *next
		only.Targets = nil
		return []journal.Data{&only}
	}
	// An operator has changed the targets, so they must be stated. A record that changes no setting first makes the operator's
	// the last ones. If it stays alone, the next instance finds the same difference, and writes the second.
	present := *next
	present.Policy, present.Targets, present.Reason = g.Policy, nil, "it repeats the present policy for older clients"
	return []journal.Data{&present, next}
}

func hasTargets(d *journal.Policy, targets []journal.Target) bool {
	return (&view.FromFile{Policy: d.Policy, Targets: targets}).Matches(d)
}
