package natsgateway

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/internal/wire/cloudevent"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
)

// serveEvent handles an event that a client has published as if directly to the
// journal's stream. It hands the event to the service, which checks the
// sender's rights and stores it. The reply is a JetStream acknowledgement, so
// that ordinary JetStream clients work unchanged. The header Nats-Msg-Id is
// ignored: the service recognizes a repeated event by its source and id.
//
// On failure it sends no reply, and returns the problem for the caller to send.
func (g *Gateway) serveEvent(ctx context.Context, r *request) *protocol.Problem {
	// These headers ask for a conditional write or an atomic batch. They are
	// not passed on, and ignoring them would silently break that guarantee.
	for name := range r.Header {
		if strings.HasPrefix(name, "Nats-Expected-Last-") || strings.HasPrefix(name, "Nats-Batch-") {
			return badRequest("the header " + name + " is not supported with identities; " +
				"send batches to " + natsapi.Subject)
		}
	}

	event, err := structuredEvent(r.Msg)
	if err != nil {
		return badRequest(err.Error())
	}

	// The service never sees the subject, so check here that subject and
	// payload form a valid record. Its sequence and time do not matter.
	if err := journal.NewRecord(0, time.Time{}, r.Subject, event).Err; err != nil {
		return badRequest(err.Error())
	}

	ack, refusal := g.opts.Service.Publish(ctx, event)
	if refusal != nil {
		return refusal
	}
	g.replyJSON(r, nil, eventAck{
		PubAck:  jetstream.PubAck{Stream: journalStream, Sequence: ack.Sequence, Duplicate: ack.Duplicate},
		Warning: ack.Warning,
	})
	return nil
}

// eventAck is JetStream's acknowledgement with the warning of [protocol.Ack]. JetStream's clients ignore unknown fields.
type eventAck struct {
	jetstream.PubAck

	Warning string `json:"warning,omitzero"`
}

// structuredEvent returns the CloudEvent of a message in the form that the journal stores.
func structuredEvent(m *nats.Msg) ([]byte, error) {
	header := http.Header{} // unlike those of NATS, its names ignore case
	for name := range m.Header {
		header.Set(name, m.Header.Get(name))
	}
	// A whole event stays one, even if its sender repeats attributes in the headers.
	if cloudevent.IsBinary(header) {
		if _, err := journal.Decode(m.Data); err != nil {
			return cloudevent.FromBinary(header, m.Data)
		}
	}
	return cloudevent.DecodeBase64(m.Data)
}
