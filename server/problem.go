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
	"github.com/leadership-journal/journald/internal/errtext"
	"github.com/leadership-journal/journald/journal"
)

// problemError is an error with the response for the client, as problem+json.
type problemError struct {
	api.Problem
	code       string
	retryAfter time.Duration
	cause      error
	order      *refusedOrder // see traceRefusal
}

func (r *problemError) Error() string { return r.code + ": " + r.Detail }

func (r *problemError) Unwrap() error { return r.cause }

func newProblem(status int, code, detail string) *problemError {
	return &problemError{code: code, Problem: api.Problem{
		Type: api.ProblemPrefix + code, Title: http.StatusText(status), Status: status, Detail: detail,
	}}
}

// badQuery returns the error for an invalid query parameter.
func badQuery(name, problem string) *problemError {
	r := newProblem(http.StatusBadRequest, "bad-query", "the query parameter "+name+" "+problem)
	r.Errors = []api.FieldError{{Field: name, Problem: problem}}
	return r
}

// badHeader returns the error for an invalid header.
func badHeader(name, problem string) *problemError {
	r := newProblem(http.StatusBadRequest, "bad-query", "the header "+name+" "+problem)
	r.Errors = []api.FieldError{{Field: name, Problem: problem}}
	return r
}

// invalidEvents returns the error that lists the problems of events.
func invalidEvents(errs ...indexedError) *problemError {
	return invalidFields("invalid-event", errs...)
}

// invalidFields returns a problem that lists the errors of fields.
func invalidFields(code string, errs ...indexedError) *problemError {
	r := newProblem(http.StatusBadRequest, code, "")
	for _, e := range errs {
		for _, one := range errtext.Split(e.err) {
			f := api.FieldError{Field: "event", Problem: one.Error()}
			if field, ok := errors.AsType[*journal.FieldError](one); ok {
				f.Field, f.Problem = field.Field, field.Problem
			}
			if e.index >= 0 {
				f.Index = &e.index
			}
			r.Errors = append(r.Errors, f)
		}
	}
	if len(r.Errors) > maxFieldErrors {
		r.Errors = r.Errors[:maxFieldErrors]
	}
	if first := r.Errors[0]; first.Index != nil {
		r.Detail = "nothing was stored; event " + strconv.Itoa(*first.Index) + ": " + first.Field + ": " + first.Problem
	} else {
		r.Detail = first.Field + ": " + first.Problem
	}
	return r
}

// maxFieldErrors limits the errors that one answer lists.
const maxFieldErrors = 20

type indexedError struct {
	index int
	err   error
}

// toProblem converts an error into the response for the client. An unexpected
// error is logged, and the response has no details of it.
func toProblem(ctx context.Context, logger *slog.Logger, err error) *problemError {
	if r, ok := errors.AsType[*problemError](err); ok {
		return r
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return newProblem(http.StatusRequestEntityTooLarge, "too-large",
			"the body has more than "+strconv.Itoa(maxBody>>20)+" MiB; nothing was stored; send it in parts")
	}
	switch {
	case errors.Is(err, journal.ErrInvalid):
		return invalidEvents(indexedError{-1, err})
	case errors.Is(err, journal.ErrFull):
		return newProblem(http.StatusInsufficientStorage, "journal-full", "the journal is full; raise nats.maxBytes")
	case errors.Is(err, journal.ErrHole):
		logger.ErrorContext(ctx, "the journal has a hole", "error", err)
		return newProblem(http.StatusInternalServerError, "journal-hole", err.Error())
	case errors.Is(err, journal.ErrNoSpace):
		return unavailable("the journal's disk is full: make room; journald then exits and has to be restarted")
	case ctx.Err() != nil:
		return newProblem(http.StatusGatewayTimeout, "timeout", "the request ended before its result was known; "+resendAdvice)
	}
	logger.ErrorContext(ctx, "request failed", "error", err)
	return unavailable("the journal can't be reached")
}

func unavailable(why string) *problemError {
	r := newProblem(http.StatusServiceUnavailable, "unavailable", why+"; "+resendAdvice)
	r.retryAfter = time.Second
	return r
}

const resendAdvice = "events may or may not be stored: send them again with the same ids"

func (r *problemError) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/problem+json")
	if r.retryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(r.retryAfter.Seconds()+0.999)))
	}
	writeBody(w, r.Status, &r.Problem)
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
