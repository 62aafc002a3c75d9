package natsgateway

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/natsapi"
)

func newProblem(status int, code, detail string) *api.Problem {
	return &api.Problem{
		Type:   api.ProblemPrefix + code,
		Title:  http.StatusText(status),
		Status: status,
		Detail: detail,
	}
}

func badRequest(detail string) *api.Problem {
	return newProblem(http.StatusBadRequest, "bad-query", detail)
}

func forbidden(detail string) *api.Problem {
	return newProblem(http.StatusForbidden, "forbidden", detail)
}

func unavailable(err error) *api.Problem {
	return newProblem(http.StatusServiceUnavailable, "unavailable", err.Error())
}

// codeNotAvailable is JetStream's code for an error that will pass.
const codeNotAvailable jetstream.ErrorCode = 10008

// refuse sends an error in the form that the request's protocol has.
func (g *Gateway) refuse(r *request, p *api.Problem) {
	status := strconv.Itoa(p.Status)
	switch {
	case r.Subject == natsapi.Subject:
		g.replyJSON(r, nats.Header{natsapi.StatusHeader: {status}}, p)
	case strings.HasPrefix(r.Subject, directGetPrefix):
		g.reply(r, nats.Header{"Status": {status}, "Description": {p.Detail}}, nil)
	default:
		e := jetstream.APIError{Code: p.Status, Description: p.Detail}
		if p.Status == http.StatusServiceUnavailable {
			e.ErrorCode = codeNotAvailable
		}
		g.replyJSON(r, nil, map[string]any{"error": e})
	}
}

func (g *Gateway) replyJSON(r *request, header nats.Header, body any) {
	data, err := json.Marshal(body, jsontext.AllowInvalidUTF8(true))
	if err != nil {
		g.opts.Logger.Error("reply to a NATS client not encoded", "error", err)
		return
	}
	g.reply(r, header, data)
}

func (g *Gateway) reply(r *request, header nats.Header, data []byte) {
	if r.Reply == "" {
		return
	}
	if err := r.RespondMsg(&nats.Msg{Header: header, Data: data}); err != nil {
		// The connection logs its own loss, and the client times out.
		g.opts.Logger.Debug("reply to a NATS client not sent", "error", err)
	}
}
