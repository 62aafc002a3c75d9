package natsgateway

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/natsapi"
)

// serveJetStream serves the reading part of JetStream's API. It builds each
// request anew, so that JetStream gets only fields that were checked.
func (g *Gateway) serveJetStream(ctx context.Context, r *request) *api.Problem {
	if len(g.opts.Access().Rules.Of(r.sender)) == 0 {
		return forbidden("no rule of auth.rules gives " + r.sender.Name + " a role")
	}
	if strings.HasPrefix(r.Subject, flowPrefix) {
		return g.answerFlowControl(r)
	}
	if key, ok := strings.CutPrefix(r.Subject, directGetPrefix); ok {
		group, component := scopeOf(leadersStream, key)
		if refusal := g.opts.API.AdmitRead(ctx, group, component); refusal != nil {
			return refusal
		}
		return g.forward(ctx, r, r.Subject)
	}
	const verbTokens = 4 // $JS.API.CONSUMER.CREATE
	tokens := strings.Split(r.Subject, ".")
	if len(tokens) > verbTokens && slices.Contains(readableStreams(), tokens[verbTokens]) {
		verb := strings.Join(tokens[:verbTokens], ".") + "."
		stream, rest := tokens[verbTokens], tokens[verbTokens+1:]
		switch {
		case verb == streamInfoPrefix && len(rest) == 0:
			return g.streamInfo(ctx, r)
		case verb == createConsumerPrefix && len(rest) == 0:
			return g.createConsumer(ctx, r, stream, consumerName(r.sender, rand.Text()))
		case verb == createConsumerPrefix:
			return g.createConsumer(ctx, r, stream, consumerName(r.sender, rest[0]))
		case (verb == consumerInfoPrefix || verb == deleteConsumerPrefix) && len(rest) == 1:
			return g.manageConsumer(ctx, r, verb, stream+"."+consumerName(r.sender, rest[0]))
		}
	}
	return forbidden("only journald may use " + r.Subject)
}

// ask sends a request to JetStream. It decodes the reply into result, unless
// that is nil.
func (g *Gateway) ask(ctx context.Context, subject string, body []byte, result any) (*nats.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	m, err := g.conn.RequestWithContext(ctx, subject, body)
	if err == nil && result != nil {
		err = json.Unmarshal(m.Data, result)
	}
	if err != nil {
		return nil, fmt.Errorf("ask JetStream: %w", err)
	}
	return m, nil
}

// forward answers a client with JetStream's reply to an empty request.
func (g *Gateway) forward(ctx context.Context, r *request, subject string) *api.Problem {
	m, err := g.ask(ctx, subject, nil, nil)
	if err != nil {
		return unavailable(err)
	}
	g.reply(r, m.Header, m.Data)
	return nil
}

// streamInfo answers with the configuration and the size of a stream, but
// without its subjects, which name all groups.
func (g *Gateway) streamInfo(ctx context.Context, r *request) *api.Problem {
	if refusal := g.opts.API.AdmitRequest(ctx); refusal != nil {
		return refusal
	}
	var info struct {
		jetstream.StreamInfo
		Type  string              `json:"type"`
		Error *jetstream.APIError `json:"error,omitempty"`
	}
	if _, err := g.ask(ctx, r.Subject, nil, &info); err != nil {
		return unavailable(err)
	}
	if info.Config.Metadata == nil {
		info.Config.Metadata = map[string]string{}
	}
	info.Config.Metadata[natsapi.GatewayMetadata] = "1"
	data, err := json.Marshal(&info)
	if err != nil {
		return unavailable(err)
	}
	g.reply(r, nil, data)
	return nil
}
