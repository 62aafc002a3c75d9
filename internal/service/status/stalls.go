package status

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/projector"
)

// stallsShownFor is the time within which two stalls are a warning. A single one may be a migration or a suspend.
const stallsShownFor = 10 * time.Minute

// reportStalls adds a warning if this instance has stalled repeatedly.
func (s *Sampler) reportStalls(r *Report, stalls projector.Stalls) {
	if stalls.Count < 2 || time.Since(stalls.Preceding) > stallsShownFor {
		return
	}
	r.Checks = append(r.Checks, api.Concern{Name: api.FindingStalls, Severity: api.Warning, Instance: s.opts.Instance, Detail: fmt.Sprintf(
		"%s has stalled %d times for %s in all, last for %s at %s, which delays alerts and failovers; give it more CPU and memory",
		s.opts.Instance, stalls.Count, stalls.Total.Round(time.Second), stalls.Last.Round(100*time.Millisecond),
		stalls.At.UTC().Format(time.RFC3339))})
}
