//go:build unix

package job

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWardCallsItsHook(t *testing.T) {
	const s = time.Second
	type news map[time.Duration]workOrder
	working, starting := workOrder{StopAt: 10 * s}, workOrder{StopAt: 10 * s, RepeatAt: 15 * s}
	for name, c := range map[string]struct {
		first      workOrder
		news       news
		failsUntil time.Duration
		calls      []time.Duration // each takes a second
		isDone     bool
	}{
		"the agent stops the work":    {working, news{5 * s: {Stage: stageStopped}}, 0, nil, true},
		"the agent is killed":         {working, news{5 * s: {Stage: stageAbandoned}}, 0, []time.Duration{5 * s}, true},
		"the agent is frozen":         {working, nil, 0, []time.Duration{10 * s}, false},
		"the hook fails":              {working, nil, 13 * s, []time.Duration{10 * s, 12 * s, 14 * s}, false},
		"the agent wakes up":          {working, news{11 * s: {Stage: stageStopped}}, time.Hour, []time.Duration{10 * s}, true},
		"a start is unfinished":       {starting, nil, 0, []time.Duration{10 * s, 15 * s}, false},
		"a start has finished":        {starting, news{5 * s: working}, 0, []time.Duration{10 * s}, false},
		"a start outlives its limit":  {workOrder{StopAt: 10 * s, RepeatAt: 3 * s}, nil, 0, []time.Duration{10 * s, 11 * s}, false},
		"a call spans the limit":      {workOrder{StopAt: 10 * s, RepeatAt: 12*s + 1}, nil, 11 * s, []time.Duration{10 * s, 12 * s, 13 * s}, false},
		"the agent wakes up in time":  {starting, news{12 * s: {Stage: stageStopped}}, 0, []time.Duration{10 * s, 15 * s}, true},
		"the agent cuts a start off":  {starting, news{5 * s: {Stage: stageStopped, RepeatAt: 15 * s}}, 0, []time.Duration{15 * s}, true},
		"the next term comes earlier": {starting, news{12 * s: {Stage: stageDismissed}}, 0, []time.Duration{10 * s}, true},
	} {
		w := ward{workOrder: c.first}
		var calls []time.Duration
		for now := s; now < time.Minute; now += s {
			if w.isCalling {
				w.endCall(now, w.calledAt >= c.failsUntil)
			}
			if o, isNew := c.news[now]; isNew {
				w.obey(o)
			}
			if w.isOverdue(now) {
				w.takeOver(now)
			}
			if w.nextCall() <= now {
				w.beginCall(now)
				calls = append(calls, now)
			}
		}
		require.Equal(t, c.calls, calls, name)
		require.Equal(t, c.isDone, w.isDone(), name)
	}
}
