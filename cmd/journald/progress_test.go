package main

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func TestProgressWithoutATerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said bytes.Buffer
		p := &cli.Process{Err: &said}
		g := p.NewProgress("verify", func() uint64 { return 4001 })
		g.Update(1)
		for second := range uint64(35) {
			<-time.After(time.Second)
			g.Update(1 + (second+1)*100)
		}
		require.Equal(t, "verify: record 1001 of 4001 (25 %), 100 records/s, 30s left\n"+
			"verify: record 2001 of 4001 (50 %), 100 records/s, 20s left\n"+
			"verify: record 3001 of 4001 (75 %), 100 records/s, 10s left\n", said.String())
	})
}
