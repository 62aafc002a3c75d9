package natsgateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/natsapi"
)

const (
	// maxPart is the size of a part of a body. It is below the max_payload
	// that the journal requires.
	maxPart = 60 << 10

	// partTimeout is the time in which a client must request the next part.
	partTimeout = 20 * time.Second
)

// newHTTPRequest returns the request for a line such as GET /v1/groups.
func newHTTPRequest(ctx context.Context, line string, body []byte) (*http.Request, error) {
	method, path, _ := strings.Cut(strings.TrimSpace(line), " ")
	if !strings.HasPrefix(path, "/v1/") {
		return nil, fmt.Errorf("the header %s is not a method and a path below /v1, such as GET /v1/groups",
			natsapi.RequestHeader)
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://localhost"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.RemoteAddr = "nats" // for the log
	return r, nil
}

// serveAPI serves a request of package natsapi.
func (g *Gateway) serveAPI(ctx context.Context, r *request) *api.Problem {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in, err := newHTTPRequest(ctx, r.Header.Get(natsapi.RequestHeader), r.Data)
	if err != nil {
		return badRequest(err.Error())
	}
	for name, values := range r.Header {
		in.Header[http.CanonicalHeaderKey(name)] = values
	}
	w := &response{
		buffer:   newRecorder(),
		gateway:  g,
		ctx:      ctx,
		cancel:   cancel,
		owner:    r.sender.Name,
		requests: make(chan *request, 1),
	}
	w.requests <- r
	defer func() { w.finish(recover() != nil) }() // the API panics only to abort a response
	g.opts.API.Handler().ServeHTTP(w, in)
	return nil
}

// continueResponse passes the request for a further part to its response.
func (g *Gateway) continueResponse(r *request) {
	if !g.offer(r) {
		g.reply(r, nats.Header{natsapi.ErrorHeader: {"the response has ended, or has another reader"}}, nil)
	}
}

// offer reports whether a response has taken the request for its next part.
func (g *Gateway) offer(r *request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	w := g.responses[r.Subject]
	if w == nil || w.owner != r.sender.Name {
		return false
	}
	if r.Header.Get(natsapi.CloseHeader) != "" {
		w.cancel()
		return false
	}
	select {
	case w.requests <- r:
		return true
	default:
		return false
	}
}

// response is an [http.ResponseWriter] that sends a part of the body for each
// request of the client.
type response struct {
	buffer   *recorder
	gateway  *Gateway
	ctx      context.Context
	cancel   context.CancelFunc
	owner    string
	requests chan *request
	subject  string // for further parts; empty until the first one is sent
}

func (w *response) Header() http.Header { return w.buffer.Header() }

func (w *response) WriteHeader(status int) { w.buffer.WriteHeader(status) }

func (w *response) Write(p []byte) (int, error) {
	n, err := w.buffer.Write(p)
	for err == nil && w.buffer.Len() > maxPart {
		err = w.FlushError()
	}
	return n, err
}

// FlushError sends a part. [http.ResponseController] calls it.
func (w *response) FlushError() error { return w.sendPart(false) }

func (w *response) sendPart(isLast bool) error {
	r, err := w.nextRequest()
	if err != nil {
		return err
	}
	header := nats.Header{}
	if w.subject == "" {
		maps.Copy(header, w.Header())
		header.Set(natsapi.StatusHeader, strconv.Itoa(w.buffer.status))
	}
	if !isLast {
		header.Set(natsapi.NextHeader, w.register())
	}
	w.gateway.reply(r, header, w.buffer.Next(maxPart))
	return nil
}

func (w *response) nextRequest() (*request, error) {
	if err := w.ctx.Err(); err != nil {
		return nil, err
	}
	select {
	case r := <-w.requests:
		return r, nil
	case <-w.ctx.Done():
		return nil, w.ctx.Err()
	case <-time.After(partTimeout):
		w.cancel()
		return nil, errors.New("the NATS client has stopped reading")
	}
}

// register returns the subject for further parts.
func (w *response) register() string {
	if g := w.gateway; w.subject == "" {
		w.subject = g.bodyPrefix + rand.Text()
		g.mu.Lock()
		defer g.mu.Unlock()
		g.responses[w.subject] = w
	}
	return w.subject
}

// finish sends the last part, or tells the client that the body is incomplete.
func (w *response) finish(aborted bool) {
	reason := "journald has aborted the response"
	if !aborted {
		if err := w.sendPart(true); err != nil {
			reason += ": " + err.Error()
		}
	}
	g := w.gateway
	g.mu.Lock()
	delete(g.responses, w.subject)
	g.mu.Unlock()
	select {
	case r := <-w.requests:
		g.reply(r, nats.Header{natsapi.ErrorHeader: {reason}}, nil)
	default:
	}
}
