package turnstile_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/turnstile"
)

func TestCallersEnterInTheOrderOfTheirArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate, entered := turnstile.New(1), make(chan int, 5)
		require.True(t, gate.Enter(t.Context(), 0))
		for i := range cap(entered) {
			go func() {
				if gate.Enter(t.Context(), time.Minute) {
					entered <- i
					gate.Leave()
				}
			}()
			synctest.Wait()
		}
		require.False(t, gate.Enter(t.Context(), time.Second))
		gate.Leave()
		for i := range cap(entered) {
			require.Equal(t, i, <-entered)
		}
	})
}

// A room of 100 that takes 100 ms serves 1,000 callers a second.
func TestACrowdIsServedAtFullPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const crowd, patience = 10_000, 2 * time.Second
		gate, began := turnstile.New(100), time.Now()
		var all sync.WaitGroup
		tries, waitedInVain := make([]int, crowd), make([]bool, crowd)
		for i := range crowd {
			all.Go(func() {
				for asked := time.Now(); !gate.EnterSoon(t.Context(), patience); asked = time.Now() {
					tries[i]++
					waitedInVain[i] = waitedInVain[i] || time.Since(asked) > 0
					<-time.After(gate.ComeBackIn(5 * time.Second))
				}
				<-time.After(100 * time.Millisecond)
				gate.Leave()
			})
		}
		all.Wait()
		require.Less(t, time.Since(began), 11*time.Second)
		require.LessOrEqual(t, slices.Max(tries), 5)
		require.Less(t, len(slices.DeleteFunc(waitedInVain, func(has bool) bool { return !has })), crowd/100, "nearly all are told at once")
	})
}

// The crowd's arrival slows the room fourfold for the first seconds.
func TestASlowBeginningDoesNotSetThePaceOfAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate, began := turnstile.New(100), time.Now()
		var all sync.WaitGroup
		for i := range 20_000 {
			all.Go(func() {
				<-time.After(time.Duration(i) * 200 * time.Microsecond)
				for !gate.EnterSoon(t.Context(), 2*time.Second) {
					<-time.After(gate.ComeBackIn(10 * time.Minute))
				}
				if time.Since(began) < 4*time.Second {
					<-time.After(300 * time.Millisecond)
				}
				<-time.After(100 * time.Millisecond)
				gate.Leave()
			})
		}
		all.Wait()
		require.Less(t, time.Since(began), 26*time.Second)
	})
}
