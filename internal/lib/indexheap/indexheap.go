// Package indexheap is a heap in which an element can be moved or removed
// without a search, because each element knows its position.
package indexheap

import "container/heap"

// Position must be embedded in the elements of a [Heap]. An element can be in
// only one heap.
//
// Its value is the element's index plus one, so that the zero value means that
// the element is not in a heap.
type Position int

// HeapPosition returns the element's position, for use by the heap.
func (p *Position) HeapPosition() *Position { return p }

// Element is an element of a [Heap]: a pointer to a struct that embeds
// [Position].
type Element[T any] interface {
	Before(other T) bool
	HeapPosition() *Position
}

// Heap is a min-heap, ordered by [Element.Before]. After a change that affects
// an element's order, the caller must call Update. Update and Remove take O(log
// n) time.
//
// The zero value is an empty heap. It is not safe for concurrent use.
type Heap[T Element[T]] struct{ elements elements[T] }

// Len returns the number of elements.
func (h *Heap[T]) Len() int { return len(h.elements) }

// First returns the smallest element. The heap must not be empty.
func (h *Heap[T]) First() T { return h.elements[0] }

// Update adds an element to the heap. If it is there already, Update moves it
// to the right position after a change.
func (h *Heap[T]) Update(element T) {
	if i := int(*element.HeapPosition()); i > 0 {
		heap.Fix(&h.elements, i-1)
		return
	}
	heap.Push(&h.elements, element)
}

// Remove removes an element, if it is in the heap.
func (h *Heap[T]) Remove(element T) {
	if i := int(*element.HeapPosition()); i > 0 {
		heap.Remove(&h.elements, i-1)
	}
}

// elements implements [heap.Interface], and keeps each Position up to date.
type elements[T Element[T]] []T

func (e elements[T]) Len() int           { return len(e) }
func (e elements[T]) Less(i, j int) bool { return e[i].Before(e[j]) }

func (e elements[T]) Swap(i, j int) {
	e[i], e[j] = e[j], e[i]
	*e[i].HeapPosition() = Position(i + 1)
	*e[j].HeapPosition() = Position(j + 1)
}

func (e *elements[T]) Push(x any) {
	*e = append(*e, x.(T))
	*x.(T).HeapPosition() = Position(len(*e))
}

func (e *elements[T]) Pop() any {
	last := len(*e) - 1
	x := (*e)[last]
	clear((*e)[last:]) // drop the reference, for the garbage collector
	*e = (*e)[:last]
	*x.HeapPosition() = 0
	return x
}
