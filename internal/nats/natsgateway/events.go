package natsgateway

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/journal"
)

// serveEvent handles an event that a client has published as if directly to the
// journal's stream. It posts the event to the HTTP API, which checks the
// sender's rights and stores it. The reply is a JetStream acknowledgement, so
// that ordinary JetStream clients work unchanged.
//
// On failure it sends no reply, and returns the problem for the caller to send.
func (g *Gateway) serveEvent(ctx context.Context, r *request) *api.Problem {
	// These headers ask for a conditional write or an atomic batch. They are
	// not passed on, and ignoring them would silently break that guarantee.
	for name := range r.Header {
		if strings.HasPrefix(name, "Nats-Expected-Last-") || strings.HasPrefix(name, "Nats-Batch-") {
			return badRequest("the header " + name + " is not supported with identities; " +
				"send batches to " + natsapi.Subject)
		}
	}

	// The HTTP API never sees the subject, so check here that subject and
	// payload form a valid record. Its sequence and time do not matter.
	if err := journal.NewRecord(0, time.Time{}, r.Subject, r.Data).Err; err != nil {
		return badRequest(err.Error())
	}

	post, err := newHTTPRequest(ctx, "POST /v1/events", r.Data)
	if err != nil {
		return badRequest(err.Error())
	}
	post.Header.Set("Content-Type", "application/cloudevents+json")
	w := newRecorder()
	g.opts.API.Handler().ServeHTTP(w, post)

	if w.status >= http.StatusBadRequest {
		var refusal api.Problem
		if err := json.Unmarshal(w.Bytes(), &refusal); err != nil {
			return unavailable(fmt.Errorf("read the refusal: %w", err))
		}
		return &refusal
	}

	var ack api.Ack
	if err := json.Unmarshal(w.Bytes(), &ack); err != nil {
		return unavailable(fmt.Errorf("read the acknowledgement: %w", err))
	}
	g.replyJSON(r, nil, jetstream.PubAck{
		Stream:    journalStream,
		Sequence:  ack.Sequence,
		Duplicate: ack.Duplicate,
	})
	return nil
}

// recorder is an [http.ResponseWriter] that buffers the response.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

func newRecorder() *recorder { return &recorder{header: http.Header{}, status: http.StatusOK} }

func (w *recorder) Header() http.Header { return w.header }

func (w *recorder) WriteHeader(status int) { w.status = status }
