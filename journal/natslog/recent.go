package natslog

import "time"

// maxRecentIDs limits the number of cached message ids, which take some 150
// bytes each. The server still knows the older ones. It refuses a commit that
// repeats one of them, which then has to be searched or split.
const maxRecentIDs = 1 << 17

// recentIDs remembers the sequences of recently stored events by message id.
// When a client repeats an event, it can then be acknowledged without asking
// the server, which would refuse the whole commit that contains the duplicate.
//
// It is only a cache. Ids leave in the order in which they came, after
// duplicateWindow or when there are maxRecentIDs of them. order[head:] always
// holds exactly the keys of sequences.
//
// recentIDs is not safe for concurrent use; the queue's mutex guards it.
type recentIDs struct {
	sequences map[string]uint64 // by message id
	order     []recentID        // oldest first
	head      int               // number of dropped entries at the start of order
	scoped    int               // number of scoped ids
	now       func() time.Time
}

type recentID struct {
	id      string
	addedAt time.Time
}

func newRecentIDs() recentIDs { return recentIDs{sequences: map[string]uint64{}, now: time.Now} }

func (r *recentIDs) find(id string) (uint64, bool) {
	sequence, ok := r.sequences[id]
	return sequence, ok
}

// add remembers an id. An id that is already known does not get a new time.
func (r *recentIDs) add(id string, sequence uint64) {
	if _, ok := r.sequences[id]; ok {
		return
	}
	if len(r.sequences) == maxRecentIDs {
		r.dropOldest()
	}
	if isScoped(id) {
		r.scoped++
	}
	r.sequences[id] = sequence
	r.order = append(r.order, recentID{id: id, addedAt: r.now()})
}

// expire removes the ids that are older than duplicateWindow. The server has
// forgotten them too.
func (r *recentIDs) expire() {
	cutoff := r.now().Add(-duplicateWindow)
	for r.head < len(r.order) && r.order[r.head].addedAt.Before(cutoff) {
		r.dropOldest()
	}
}

// dropOldest removes the oldest id. When half of the slice is unused, it moves
// the remaining ids to the start.
func (r *recentIDs) dropOldest() {
	if isScoped(r.order[r.head].id) {
		r.scoped--
	}
	delete(r.sequences, r.order[r.head].id)
	r.order[r.head] = recentID{}
	r.head++

	if r.head > len(r.order)/2 {
		remaining := copy(r.order, r.order[r.head:])
		r.order = r.order[:remaining]
		r.head = 0
	}
}
