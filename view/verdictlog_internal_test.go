package view

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVerdictLogKeepsTheNewest(t *testing.T) {
	var l VerdictLog
	verdictOf := func(sequence uint64) Verdict { return allVerdicts()[sequence%7] }
	check := func(isKept map[uint64]bool) {
		for sequence, want := range isKept {
			verdict, _, ok := l.Get(sequence)
			require.Equal(t, want, ok, sequence)
			require.Equal(t, want, verdict == verdictOf(sequence), sequence)
		}
	}
	const last, restored = 2*keptVerdicts + 100, 1 << 40
	for sequence := uint64(5); sequence <= last; sequence++ {
		l.add(sequence, &Result{Verdict: verdictOf(sequence)})
	}
	check(map[uint64]bool{5: false, last - keptVerdicts: false, last - keptVerdicts + 1: true, last: true, last + 1: false})
	l.add(restored, &Result{Verdict: verdictOf(restored)})
	check(map[uint64]bool{last: false, restored - 1: false, restored: true})
}
