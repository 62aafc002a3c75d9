package server

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/journal"
)

// problemError is an error that carries its own HTTP response, in the format
// application/problem+json (RFC 9457). Handlers return errors rather than
// writing them; toProblem converts any error into a problemError.
type problemError struct {
	api.Problem
	code         string        // short name of the problem, such as bad-query
	retryAfter   time.Duration // if positive, sent as Retry-After
	cause        error         // never sent to the client
	refusedOrder *refusedOrder // if set, the refusal is recorded in the journal
}

func (p *problemError) Error() string { return p.code + ": " + p.Detail }

func (p *problemError) Unwrap() error { return p.cause }

func newProblem(status int, code, detail string) *problemError {
	return &problemError{
		code: code,
		Problem: api.Problem{
			Type:   api.ProblemPrefix + code,
			Title:  http.StatusText(status),
			Status: status,
			Detail: detail,
		},
	}
}

// badQuery returns the error for an invalid query parameter.
func badQuery(name, problem string) *problemError {
	p := newProblem(http.StatusBadRequest, "bad-query", "the query parameter "+name+" "+problem)
	p.Errors = []api.FieldError{{Field: name, Problem: problem}}
	return p
}

// badHeader returns the error for an invalid header.
func badHeader(name, problem string) *problemError {
	p := newProblem(http.StatusBadRequest, "bad-query", "the header "+name+" "+problem)
	p.Errors = []api.FieldError{{Field: name, Problem: problem}}
	return p
}

// invalidEvents returns the error that lists the problems of events.
func invalidEvents(errs ...indexedError) *problemError {
	return invalidFields("invalid-event", errs...)
}

// invalidFields returns a 400 that lists each invalid field, and repeats the
// first one as its detail. errs must not be empty.
func invalidFields(code string, errs ...indexedError) *problemError {
	p := newProblem(http.StatusBadRequest, code, "")
	for _, e := range errs {
		for _, err := range errtext.Split(e.err) {
			f := api.FieldError{Field: "event", Problem: err.Error()}
			if field, ok := errors.AsType[*journal.FieldError](err); ok {
				f.Field, f.Problem = field.Field, field.Problem
			}
			if e.index != noEventIndex {
				f.Index = &e.index
			}
			p.Errors = append(p.Errors, f)
		}
	}
	if len(p.Errors) > maxFieldErrors {
		p.Errors = p.Errors[:maxFieldErrors]
	}

	if first := p.Errors[0]; first.Index != nil {
		p.Detail = "nothing was stored; event " + strconv.Itoa(*first.Index) + ": " + first.Field +
			": " + first.Problem
	} else {
		p.Detail = first.Field + ": " + first.Problem
	}
	return p
}

// maxFieldErrors limits the errors that one answer lists.
const maxFieldErrors = 20

// noEventIndex is the index of an error that is not about one event of a list.
const noEventIndex = -1

// indexedError is an error with the position of its event in the request.
type indexedError struct {
	index int
	err   error
}

// toProblem converts an error into the response for the client. An unexpected
// error is logged, and the response has no details of it.
func toProblem(ctx context.Context, logger *slog.Logger, err error) *problemError {
	if p, ok := errors.AsType[*problemError](err); ok {
		return p
	}

	switch {
	case errors.Is(err, journal.ErrIDReused):
		_, cause, _ := strings.Cut(err.Error(), journal.ErrIDReused.Error())
		return newProblem(http.StatusConflict, "id-reused", "nothing was stored"+cause)
	case errors.Is(err, journal.ErrInvalid):
		return invalidEvents(indexedError{noEventIndex, err})
	case errors.Is(err, journal.ErrFull):
		return newProblem(http.StatusInsufficientStorage, "journal-full",
			"the journal is full; raise nats.maxBytes")
	case errors.Is(err, journal.ErrHole):
		logger.ErrorContext(ctx, "the journal has a hole", "error", err)
		return newProblem(http.StatusInternalServerError, "journal-hole", err.Error())
	case errors.Is(err, journal.ErrNoSpace):
		return unavailableProblem("the journal's disk is full: make room; journald then exits and has to be restarted")
	case ctx.Err() != nil:
		return newProblem(http.StatusGatewayTimeout, "timeout",
			"the request ended before its result was known; "+resendAdvice)
	}

	logger.ErrorContext(ctx, "request failed", "error", err)
	return unavailableProblem("the journal can't be reached")
}

// unavailableProblem returns a 503 that asks the client to retry.
func unavailableProblem(reason string) *problemError {
	p := newProblem(http.StatusServiceUnavailable, "unavailable", reason+"; "+resendAdvice)
	p.retryAfter = time.Second
	return p
}

// resendAdvice is for failures after which the outcome of an append is unknown.
// Resending is safe because the journal deduplicates events by their ids.
const resendAdvice = "events may or may not be stored: send them again with the same ids"

func (p *problemError) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/problem+json")
	if p.retryAfter > 0 {
		seconds := int(p.retryAfter.Seconds() + 0.999) // rounded up
		w.Header().Set("Retry-After", strconv.Itoa(seconds))
	}
	writeBody(w, p.Status, &p.Problem)
}

// writeJSON answers with a JSON body.
func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	writeBody(w, status, body)
}

func writeBody(w http.ResponseWriter, status int, body any) {
	// A record may have text that isn't UTF-8.
	text, err := json.Marshal(body, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	if err != nil {
		http.Error(w, "this answer can't be written as JSON", http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Length", strconv.Itoa(len(text)+1))
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(append(text, '\n'))
}

// joinWords lists words in a sentence.
func joinWords(words []string) string { return strings.Join(words, ", ") }
