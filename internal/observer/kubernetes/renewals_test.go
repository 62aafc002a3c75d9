package kubernetes_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
)

// acquire lets the pod web-1 take the Lease "lock" as client-go does, whose
// loop of renewals begins without a pause.
func (s scene) acquire() {
	s.apply("pods", "web-1", ofDeployment)
	s.scale(1)
	s.start()
	acquired := time.Now()
	for range 2 {
		s.write("lock", heldBy("web-1_id", acquired, time.Now()))
		s.wait(10 * time.Millisecond)
	}
}

func (s scene) causes() (names []string) {
	for _, r := range s.j.Records() {
		if d, ok := r.Event.Data.(*journal.Watch); ok && d.Cause != nil {
			names = append(names, d.Cause.Name)
		}
	}
	return names
}

func TestCrashSoonAfterTheAcquisition(t *testing.T) {
	for after, want := range map[time.Duration][]string{
		time.Second:      {words.Crash},
		3 * time.Second:  {words.Crash},
		10 * time.Second: nil, // the exit at the renew deadline is an effect
	} {
		play(t, fmt.Sprint("after ", after), func(s scene) {
			s.acquire()
			s.wait(after)
			s.apply("pods", "web-1", ofDeployment+
				"status: {containerStatuses: [{lastState: {terminated: {exitCode: 2, finishedAt: %q}}}]}", words.Time(time.Now()))
			s.settle("vacant: lapsed, wanted")
			require.Equal(s, want, s.causes())
		})
	}
}

func TestReleaseSoonAfterTheAcquisition(t *testing.T) {
	for after, want := range map[time.Duration]string{
		time.Second:      "vacant: released, wanted",
		10 * time.Second: "vacant: lapsed, wanted",
	} {
		play(t, fmt.Sprint("after ", after), func(s scene) {
			s.acquire()
			s.wait(after)
			s.release("lock")
			s.settle(want)
		})
	}
}
