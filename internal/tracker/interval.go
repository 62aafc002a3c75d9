package tracker

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// Interval is a time in Unix nanoseconds. It is empty unless Until is after Since.
type Interval struct{ Since, Until int64 }

// Length is never negative.
func (i Interval) Length() time.Duration { return time.Duration(max(i.Until-i.Since, 0)) }

func (i Interval) clip(to Interval) Interval {
	return Interval{max(i.Since, to.Since), min(i.Until, to.Until)}
}

// without returns the parts of i outside of holes, which [union] has returned.
func (i Interval) without(holes []Interval) (parts []Interval) {
	first := sort.Search(len(holes), func(n int) bool { return holes[n].Until > i.Since })
	for _, hole := range holes[first:] {
		if hole.Since >= i.Until {
			break
		}
		if hole.Since > i.Since {
			parts = append(parts, Interval{i.Since, hole.Since})
		}
		i.Since = hole.Until
	}
	if i.Length() > 0 {
		parts = append(parts, i)
	}
	return parts
}

// union returns the same time as sorted intervals that neither overlap nor are
// empty. It reuses the slice.
func union(all []Interval) []Interval {
	all = slices.DeleteFunc(all, func(i Interval) bool { return i.Length() == 0 })
	slices.SortFunc(all, func(a, b Interval) int { return cmp.Compare(a.Since, b.Since) })
	merged := all[:0]
	for _, i := range all {
		if n := len(merged); n > 0 && i.Since <= merged[n-1].Until {
			merged[n-1].Until = max(merged[n-1].Until, i.Until)
		} else {
			merged = append(merged, i)
		}
	}
	return merged
}

func totalLength(all []Interval) (total time.Duration) {
	for _, i := range all {
		total += i.Length()
	}
	return total
}

// Between returns the interval of two times.
func Between(since, until time.Time) Interval { return Interval{Nanos(since), Nanos(until)} }

// Nanos returns a time in a third of its size. The zero time is 0.
func Nanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// Time is the reverse of [Nanos].
func Time(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
