package server_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// The requests are those of the HTTP Protocol Binding for CloudEvents 1.0.2, as
// the SDKs send them.
func TestCloudEventInBinaryMode(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	const data = `{"candidate":"a","session":"S1"}`
	headers := []string{
		"ce-specversion", "1.0", "ce-id", "e-1", "ce-source", "elector/api", "ce-type", "leadership.grant.v1", "ce-subject", "g/c",
		"ce-time", "2026-08-01T10:00:00Z", "ce-trace", `"a \"b\" %C3%A4"`,
	}
	for _, contentType := range []string{"application/json", "application/json; charset=utf-8", ""} {
		a := h.do("POST", "/v1/events?require=applied", contentType, data, headers...)
		require.Equal(t, http.StatusCreated, a.status, a.body)
	}
	var record api.Record
	h.get("/v1/events/2", &record)
	var event map[string]any
	require.NoError(t, json.Unmarshal(record.Event, &event))
	require.Equal(t, map[string]any{
		"specversion": "1.0", "id": "e-1", "source": "elector/api", "type": "leadership.grant.v1", "subject": "g/c",
		"time": "2026-08-01T10:00:00Z", "trace": `a "b" ä`, "data": map[string]any{"candidate": "a", "session": "S1"},
	}, event)

	a := h.do("POST", "/v1/events", "application/json", "{", headers...)
	require.Equal(t, "data: is not JSON", problemOf(t, a).Detail)
	a = h.do("POST", "/v1/events", "application/json", data, "ce-id", "e-2")
	require.Contains(t, problemOf(t, a).Detail, "specversion")
	a = h.do("POST", "/v1/events", "text/plain", data, headers...)
	require.Equal(t, http.StatusUnsupportedMediaType, a.status)
}

func TestCloudEventWithBase64(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	event := func(data string) string {
		return fmt.Sprintf(`{"specversion":"1.0","id":"e-1","source":"elector/api","type":"leadership.grant.v1","subject":"g/c",%s}`, data)
	}
	encoded := base64.StdEncoding.EncodeToString([]byte(`{"candidate":"a","session":"S1"}`))
	a := h.do("POST", "/v1/events?require=applied", "application/cloudevents+json", event(`"data_base64":"`+encoded+`"`))
	require.Equal(t, http.StatusCreated, a.status, a.body)
	for data, problem := range map[string]string{
		`"data_base64":"?"`:                         "data_base64: is not base64",
		`"data_base64":1`:                           "data_base64: is not a text",
		`"data_base64":"YQ=="`:                      "data_base64: does not contain JSON",
		`"data":{},"data_base64":"` + encoded + `"`: "data_base64: cannot be combined with data; send one of them",
	} {
		a := h.do("POST", "/v1/events", "application/cloudevents+json", event(data))
		require.Equal(t, problem, problemOf(t, a).Detail)
	}
}

func TestEmptyBatchOfCloudEvents(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	for _, query := range []string{"", "?wait=applied", "?wait=published", "?require=applied"} {
		a := h.do("POST", "/v1/events"+query, "application/cloudevents-batch+json", "[]")
		require.Equal(t, http.StatusCreated, a.status, a.body)
		require.Equal(t, "[]\n", a.body)
	}
}
