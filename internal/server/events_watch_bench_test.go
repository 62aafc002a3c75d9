package server_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkAppendWithWatchers appends events one after the other while 999
// streams of records are open, which nobody reads. The ratio is to the time
// without streams, in the same run.
func BenchmarkAppendWithWatchers(b *testing.B) {
	const watchers, appends = 999, 200
	h := start(b, options{})
	n := 0
	measure := func() time.Duration {
		began := time.Now()
		for range appends {
			n++
			h.appendAll(fmt.Sprintf(`{"kind":"grant","group":"g","component":"c","candidate":"x","session":"S%d"}`, n))
		}
		return time.Since(began)
	}
	var alone, watched time.Duration
	for b.Loop() {
		alone += measure()
		ctx, cancel := context.WithCancel(b.Context())
		for range watchers {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(h.url, "http://"))
			require.NoError(b, err)
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			_, err = conn.Write([]byte("GET /v1/watch HTTP/1.1\r\nHost: x\r\n\r\n"))
			require.NoError(b, err)
			_, err = conn.Read(make([]byte, 1))
			require.NoError(b, err)
		}
		watched += measure()
		cancel()
	}
	b.ReportMetric(float64(watched)/float64(alone), "x-alone")
}
