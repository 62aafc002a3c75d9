package journal

import "iter"

// In a batch of decisions, the revoke of a term and the grant of the next one are stored as one
// record: a grant with [Grant.Revokes]. That is atomic without an atomic batch of JetStream, which costs
// a single server six syncs. Readers take such a record apart again, with [Record.Steps] or [RevokeOf].

// JoinHandOvers returns the events as they are stored. Each revoke of a batch of decisions
// is joined with the grant that follows it.
func JoinHandOvers(events []Event) []Event {
	joined := make([]Event, 0, len(events))
	for i, e := range events {
		grant, isGrant := e.Data.(*Grant)
		if isGrant && i > 0 && grant.Decision != nil && grant.Seen != 0 && e.Component == events[i-1].Component {
			if revoke, ok := events[i-1].Data.(*Revoke); ok {
				both, ended := *grant, *revoke
				both.Revokes, ended.Decision = &ended, nil
				joined, e.Data = joined[:len(joined)-1], &both
			}
		}
		joined = append(joined, e)
	}
	return joined
}

// RevokeOf returns the data if it is a revoke, the revoke within it if it is a grant
// that has one, or else nil.
func RevokeOf(data Data) *Revoke {
	switch d := data.(type) {
	case *Revoke:
		return d
	case *Grant:
		if d.Revokes != nil {
			revoke := *d.Revokes
			revoke.Decision = d.Decision
			return &revoke
		}
	}
	return nil
}

// Steps yields the record itself or, for a grant with a revoke, first the revoke and then
// the grant. Both have the sequence of the record.
func (r *Record) Steps() iter.Seq[*Record] {
	return func(yield func(*Record) bool) {
		d, isGrant := r.Event.Data.(*Grant)
		if !isGrant || d.Revokes == nil || r.Err != nil {
			yield(r)
			return
		}
		revoke, grant, alone := *r, *r, *d
		alone.Revokes = nil
		revoke.Event.Data, grant.Event.Data = RevokeOf(d), &alone
		if yield(&revoke) {
			yield(&grant)
		}
	}
}
