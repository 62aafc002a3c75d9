package server_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A filter with a very long name would make the NATS server close the
// connection.
func TestUnescapedPlusInTime(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	h.appendAll(grantS1)
	a := h.do("GET", "/v1/groups?at=2026-08-01T10:00:00+01:00", "", "")
	require.Equal(t, http.StatusBadRequest, a.status)
	require.Contains(t, problemOf(t, a).Detail, "write it as %2B")
}

func TestTooLongFilter(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	for _, query := range []string{"?group=" + strings.Repeat("a", 5000), "?group=g&component=" + strings.Repeat("a", 129)} {
		require.Equal(t, http.StatusBadRequest, h.do("GET", "/v1/events"+query, "", "").status)
		require.Equal(t, http.StatusBadRequest, h.do("GET", "/v1/watch"+query, "", "").status)
	}
	require.Equal(t, http.StatusOK, h.do("GET", "/v1/events?group="+strings.Repeat("a", 128), "", "").status)
	h.appendAll(`{"kind":"grant","group":"g","component":"rest","candidate":"jm-1","session":"S1"}`)
}

// An event may be nested too deeply to be part of an answer. The answer then
// has it as text.
func TestDeeplyNestedEvent(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	deep := strings.Repeat("[", 9000) + strings.Repeat("]", 9000)
	event := `{"specversion":"1.0","id":"d","source":"candidate/x","type":"leadership.grant.v1","subject":"deep/c",` +
		`"data":{"candidate":"x","session":"d","u":` + deep + `}}`
	answer := h.do("POST", "/v1/events", "application/json", event)
	require.Equal(t, http.StatusBadRequest, answer.status)

	_, err := h.log.JetStream().Publish(t.Context(), "leadership.deep.c.grant", []byte(event))
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, h.do("GET", "/v1/events?group=deep", "", "").status)
}

func TestInvalidLastEventID(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	require.Equal(t, http.StatusBadRequest, h.do("GET", "/v1/watch", "", "", "Last-Event-ID", "18446744073709551615").status)
}
