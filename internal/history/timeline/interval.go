package timeline

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// interval is a time in Unix nanoseconds. It is empty unless until is after since.
type interval struct{ since, until int64 }

func (i interval) length() time.Duration { return time.Duration(max(i.until-i.since, 0)) }

func (i interval) clip(to interval) interval {
	return interval{max(i.since, to.since), min(i.until, to.until)}
}

// without returns the parts of i outside of holes, which [union] has returned.
func (i interval) without(holes []interval) (parts []interval) {
	first := sort.Search(len(holes), func(n int) bool { return holes[n].until > i.since })
	for _, hole := range holes[first:] {
		if hole.since >= i.until {
			break
		}
		if hole.since > i.since {
			parts = append(parts, interval{i.since, hole.since})
		}
		i.since = hole.until
	}
	if i.length() > 0 {
		parts = append(parts, i)
	}
	return parts
}

// union returns the same time as sorted intervals that neither overlap nor are
// empty. It reuses the slice.
func union(all []interval) []interval {
	all = slices.DeleteFunc(all, func(i interval) bool { return i.length() == 0 })
	slices.SortFunc(all, func(a, b interval) int { return cmp.Compare(a.since, b.since) })
	merged := all[:0]
	for _, i := range all {
		if n := len(merged); n > 0 && i.since <= merged[n-1].until {
			merged[n-1].until = max(merged[n-1].until, i.until)
		} else {
			merged = append(merged, i)
		}
	}
	return merged
}

func totalLength(all []interval) (total time.Duration) {
	for _, i := range all {
		total += i.length()
	}
	return total
}
