package indexheap_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/internal/lib/indexheap"
)

type job struct {
	indexheap.Position
	priority int
}

func (j *job) Before(other *job) bool { return j.priority < other.priority }

// TestHeapKeepsItsOrder updates and removes elements in any order, and compares
// the heap with a list.
func TestHeapKeepsItsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var heap indexheap.Heap[*job]
		jobs := make([]job, 10)
		var queued []*job
		for range rapid.IntRange(0, 50).Draw(t, "steps") {
			j := &jobs[rapid.IntRange(0, len(jobs)-1).Draw(t, "job")]
			queued = slices.DeleteFunc(queued, func(other *job) bool { return other == j })
			if rapid.Bool().Draw(t, "remove") {
				heap.Remove(j)
			} else {
				j.priority = rapid.IntRange(0, 5).Draw(t, "priority")
				heap.Update(j)
				queued = append(queued, j)
			}
			require.Equal(t, len(queued), heap.Len())
		}
		var priorities []int
		for heap.Len() > 0 {
			priorities = append(priorities, heap.First().priority)
			heap.Remove(heap.First())
		}
		require.True(t, slices.IsSorted(priorities))
	})
}
