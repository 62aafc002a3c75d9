//go:build long || servers

package blockfile_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/blockfile"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const streamName = "S"

// serverBlock returns a block that a NATS server has written: messages 1 to 4
// with and without headers, of which 2 is deleted.
func serverBlock(tb testing.TB) []byte {
	tb.Helper()
	dir := tb.TempDir()
	srv, err := natsserver.New(natsserver.Options{Name: "n", Dir: dir, MaxStore: 64 << 20})
	require.NoError(tb, err)
	require.NoError(tb, srv.Start(tb.Context()))
	conn, err := nats.Connect("", nats.InProcessServer(srv), srv.User())
	require.NoError(tb, err)
	js, err := jetstream.New(conn)
	require.NoError(tb, err)
	s, err := js.CreateStream(tb.Context(), jetstream.StreamConfig{Name: streamName, Subjects: []string{"a.>"}})
	require.NoError(tb, err)
	for _, header := range []nats.Header{{"K": {"v"}}, nil, nil, {"K": {"v"}, "L": {"w"}}} {
		_, err = js.PublishMsg(tb.Context(), &nats.Msg{Subject: "a.b", Header: header, Data: []byte("data " + strings.Repeat("x", 50))})
		require.NoError(tb, err)
	}
	require.NoError(tb, s.DeleteMsg(tb.Context(), 2))
	conn.Close()
	require.NoError(tb, srv.Shutdown(context.WithoutCancel(tb.Context())))
	found, err := filepath.Glob(filepath.Join(dir, "jetstream", "*", "streams", streamName, "msgs", "1.blk"))
	require.NoError(tb, err)
	require.Len(tb, found, 1)
	text, err := os.ReadFile(found[0])
	require.NoError(tb, err)
	return text
}

func parse(text []byte) (entries []blockfile.Entry, faults []blockfile.Fault) {
	blockfile.NewParser(streamName, 1).Parse(text,
		func(e *blockfile.Entry) { entries = append(entries, *e) }, func(f blockfile.Fault) { faults = append(faults, f) })
	return entries, faults
}

func TestParse(t *testing.T) {
	entries, faults := parse(serverBlock(t))
	require.Empty(t, faults)
	var messages []uint64
	for _, e := range entries {
		if e.Kind != blockfile.Message {
			require.EqualValues(t, 2, e.Sequence)
			continue
		}
		messages = append(messages, e.Sequence)
		require.Equal(t, "a.b", string(e.Subject))
		require.Equal(t, "data "+strings.Repeat("x", 50), string(e.Data))
		require.Equal(t, e.Sequence == 2 || e.Sequence == 3, e.Header == nil)
	}
	require.Subset(t, messages, []uint64{1, 3, 4})
}

// Each single changed bit is found. Only the length of a subject is not covered
// by the checksum of a message without a header.
func TestEachBit(t *testing.T) {
	text := serverBlock(t)
	want, _ := parse(bytes.Clone(text))
	for bit := range 8 * len(text) {
		text[bit/8] ^= 1 << (bit % 8)
		entries, faults := parse(text)
		if len(faults) == 0 {
			require.Len(t, entries, len(want))
			require.NotEqual(t, want, entries, "bit %d", bit)
		} else {
			require.Len(t, faults, 1)
			require.NotNil(t, faults[0].Corrected, "bit %d", bit)
			require.Contains(t, want, *faults[0].Corrected)
			require.Len(t, entries, len(want)-1)
		}
		text[bit/8] ^= 1 << (bit % 8)
	}
}

// Whatever a file contains, entries and faults together cover it.
func FuzzParse(f *testing.F) {
	block := serverBlock(f)
	f.Add(block)
	f.Add(block[:len(block)-20])
	f.Add(block[7:])
	f.Add(make([]byte, 100))
	f.Fuzz(func(t *testing.T, text []byte) {
		if len(text) > 4<<10 {
			return
		}
		end, size := 0, 0
		blockfile.NewParser(streamName, 1).Parse(text, func(e *blockfile.Entry) {
			size += len(e.Subject) + len(e.Header) + len(e.Data)
		}, func(f blockfile.Fault) {
			require.GreaterOrEqual(t, f.Start, end)
			require.Greater(t, f.End, f.Start)
			require.Equal(t, f.End == len(text), f.AtEnd)
			end = f.End
			size += f.End - f.Start
		})
		require.LessOrEqual(t, end, len(text))
		require.LessOrEqual(t, size, len(text))
	})
}
