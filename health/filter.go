package health

// Filter keeps a healthy candidate from filling the journal with identical
// results. It selects every failed run of a check, but only the first
// successThreshold passing runs in a row, which the journal needs to consider
// the check healthy. With a threshold of 2:
//
//	result    pass pass pass fail fail pass pass pass
//	reported  yes  yes  no   yes  yes  yes  yes  no
//
// Call [Filter.Reset] whenever the journal may no longer count the earlier
// reports: after a reconnect, or after the candidate was silent for too long.
//
// A Filter is not safe for concurrent use.
type Filter struct {
	threshold int
	// reportedPasses counts the passing runs that were reported since the last
	// failure or reset, by check name.
	reportedPasses map[string]int
}

// NewFilter returns a filter that has reported nothing yet. A successThreshold
// below 1 counts as 1.
func NewFilter(successThreshold int) *Filter {
	f := &Filter{reportedPasses: map[string]int{}}
	f.SetThreshold(successThreshold)
	return f
}

// SetThreshold changes the successThreshold. If it rises, more passing runs are
// reported.
func (f *Filter) SetThreshold(successThreshold int) { f.threshold = max(successThreshold, 1) }

// Reset forgets all reported runs, so that the next passing runs are reported
// again.
func (f *Filter) Reset() { clear(f.reportedPasses) }

// ShouldReport reports whether the journal needs a run. Call it for the newest
// run of a check. If it returns true, the run counts as reported.
func (f *Filter) ShouldReport(r Result) bool {
	if !r.Pass {
		f.reportedPasses[r.Check] = 0
		return true
	}
	if f.reportedPasses[r.Check] >= f.threshold {
		return false
	}
	f.reportedPasses[r.Check]++
	return true
}
