package service

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestLateCallersShareTheNextReadOfTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var end journalEnd
		answers, got := make(chan uint64), make(chan uint64)
		for range 3 {
			go func() {
				last, err := end.get(t.Context(), func(context.Context) (uint64, error) { return <-answers, nil })
				if err != nil {
					t.Error(err)
				}
				got <- last
			}()
			synctest.Wait()
		}
		answers <- 1
		require.EqualValues(t, 1, <-got)
		answers <- 2
		require.Equal(t, []uint64{2, 2}, []uint64{<-got, <-got})
	})
}
