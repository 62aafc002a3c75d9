package server_test

import (
	"crypto/rand"
	"log/slog"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// seal seals all records of the journal.
func (h *harness) seal(key *seal.Key) {
	h.tb.Helper()
	s, err := ledger.NewSealer(ledger.SealerOptions{
		Store: h.seals, Log: h.log, Key: key, Instance: "test", Within: 1, Logger: slog.New(slog.DiscardHandler),
		OnDamage: func(err error) { require.NoError(h.tb, err) },
	})
	require.NoError(h.tb, err)
	from, err := s.Begin(h.tb.Context())
	require.NoError(h.tb, err)
	last, err := h.log.Last(h.tb.Context())
	require.NoError(h.tb, err)
	records, err := h.log.Read(h.tb.Context(), 1, int(last))
	require.NoError(h.tb, err)
	v := view.New()
	for i := range records {
		v.Apply(&records[i])
	}
	require.NoError(h.tb, s.Seal(h.tb.Context(), records[from-1:], v))
}

func newSealKey(tb testing.TB) *seal.Key {
	tb.Helper()
	key, err := seal.NewKey(rand.Reader, "test")
	require.NoError(tb, err)
	return key
}

func TestCheckpointAndProofs(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	a := h.do("GET", "/v1/checkpoint", "", "")
	require.Equal(t, http.StatusNotFound, a.status)
	require.Contains(t, a.body, "nothing is sealed yet")
	require.Equal(t, "60", a.header.Get("Retry-After"))
	acks := h.appendAll(grantS1, confirmS1)

	key := newSealKey(t)
	h.seal(key)
	var first, second api.Checkpoint
	h.get("/v1/checkpoint", &first)
	older, err := seal.Open([]byte(first.SignedNote), first.Key)
	require.NoError(t, err)
	require.Equal(t, key.Verifier(), first.Key)
	require.Equal(t, seal.Checkpoint{Origin: first.Origin, Size: first.Size, Root: first.RootHash, View: first.ViewHash}, older)
	note := h.do("GET", "/v1/checkpoint", "", "", "Accept", "text/plain")
	require.Equal(t, first.SignedNote, note.body)
	require.Equal(t, "text/plain; charset=utf-8", note.header.Get("Content-Type"))

	h.appendAll(revokeS1)
	h.seal(key)
	h.get("/v1/checkpoint?from="+strconv.FormatUint(first.Size, 10), &second)
	newer, err := seal.Open([]byte(second.SignedNote), key.Verifier())
	require.NoError(t, err)
	require.Greater(t, newer.Size, older.Size)
	require.NoError(t, newer.Extends(older, second.Consistency.Hashes))

	for _, checkpoint := range []seal.Checkpoint{older, newer} {
		var p api.InclusionProof
		sequence := acks[1].Sequence
		h.get("/v1/events/"+strconv.FormatUint(sequence, 10)+"/proof?size="+strconv.FormatUint(checkpoint.Size, 10), &p)
		leaf := seal.Leaf(&journal.Record{Sequence: p.Sequence, Time: p.Time, Subject: p.Subject, Raw: p.Raw})
		require.NoError(t, checkpoint.Includes(sequence, leaf, p.Hashes))
		require.Equal(t, checkpoint.Size == newer.Size, p.SignedCheckpoint == second.SignedNote)
	}
	h.until("the checkpoint is applied", func() bool { return h.projector.Status().Applied > newer.Size })
	h.awaitSample()
	require.Contains(t, h.do("GET", "/metrics", "", "").body, "journald_checkpoint_sequence "+strconv.FormatUint(newer.Size, 10)+"\n")
}

func TestUnavailableProofs(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	h.appendAll(grantS1)
	h.seal(newSealKey(t))
	acks := h.appendAll(confirmS1)
	for target, want := range map[string]shortAnswer{
		"/v1/events/1/proof?size=0":      answerOf(400, "is the size of a checkpoint"),
		"/v1/events/1/proof?size=x":      answerOf(400, "is the size of a checkpoint"),
		"/v1/events/1/proof?size=999999": answerOf(400, "more than the newest checkpoint has"),
		"/v1/events/2/proof?size=1":      answerOf(400, "is that of a checkpoint older than record 2"),
		"/v1/events/999999/proof":        answerOf(404, "has no record 999999"),
		"/v1/events/zero/proof":          answerOf(400, "bad-sequence"),
		"/v1/events/1/proof?from=1":      answerOf(400, "from is unknown"),
		"/v1/checkpoint?from=0":          answerOf(400, "is the size of a checkpoint"),
		"/v1/checkpoint?from=999999":     answerOf(400, "more than the newest checkpoint has"),
		"/v1/events/" + strconv.FormatUint(acks[0].Sequence, 10) + "/proof": answerOf(404, "is not sealed yet"),
	} {
		a := h.do("GET", target, "", "")
		require.Equal(t, want.status, a.status, "%s: %s", target, a.body)
		require.Contains(t, a.body, want.body, target)
	}
	a := h.do("GET", "/v1/checkpoint?from=1", "", "", "Accept", "text/plain")
	require.Equal(t, http.StatusBadRequest, a.status)
}
