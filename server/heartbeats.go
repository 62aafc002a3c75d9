package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/shortform"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// HeartbeatStore stores the heartbeats of candidates; [alive.Bucket] implements
// it.
type HeartbeatStore interface {
	// Renew writes a heartbeat, if the stored one has this revision. If it
	// has another one, the error is an [*alive.Conflict]. If the heartbeat
	// may have been written, the error wraps [alive.ErrUnknownOutcome].
	Renew(ctx context.Context, key alive.Key, beat alive.Heartbeat, revision uint64) (uint64, error)
}

const (
	maxHeartbeatSize = 4 << 10 // maximum size of the body in bytes
	maxLease         = policy.Duration(24 * time.Hour)
)

// putHeartbeat serves PUT …/candidates/{candidate}/alive, by which a candidate
// shows that it is alive and renews its lease.
//
// Heartbeats go to a key-value bucket rather than the journal. Each write is a
// compare-and-set: the request names the revision that it replaces, and the
// response has the revision for the next request. If somebody else has written
// the key since, as journald does when a lease expires, the response is a 409
// with the stored value.
//
// With ?standing=true the response also has the candidate's state, for clients
// that poll instead of watching a stream.
func (s *Server) putHeartbeat(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "standing")
	if err != nil {
		return err
	}
	withStanding, err := parseBool(query, "standing")
	if err != nil {
		return err
	}
	request, err := readHeartbeat(w, r)
	if err != nil {
		return err
	}
	key := alive.Key{Group: r.PathValue("group"), Candidate: r.PathValue("candidate")}
	if err := checkHeartbeat(key, request); err != nil {
		return err
	}

	if request.Revision == 0 { // no other revision creates a key
		if err := s.admitHeartbeatKey(r.Context(), key); err != nil {
			return err
		}
	}

	beat := alive.Heartbeat{Incarnation: request.Incarnation, Lease: request.Lease, Run: request.Run}
	revision, err := s.opts.Alive.Renew(r.Context(), key, beat, request.Revision)
	if err != nil {
		return renewError(err)
	}

	renewed := api.HeartbeatResult{Revision: revision}
	// Omit the state if the view is stale: it might show a term that has ended.
	if withStanding && s.sizeSampler.isCurrent(s.opts.Projector.Status()) {
		current := s.currentCandidateState(key.Group, key.Candidate)
		renewed.CandidateState = &current
	}
	writeJSON(w, http.StatusOK, &renewed)
	return nil
}

// readHeartbeat decodes the request body. Unknown members are an error.
func readHeartbeat(w http.ResponseWriter, r *http.Request) (*api.Heartbeat, error) {
	if format, err := bodyFormat(r.Header.Get("Content-Type")); err != nil || format != formatAuto {
		return nil, newProblem(http.StatusUnsupportedMediaType, "media-type",
			"the content type is not JSON; send application/json in UTF-8")
	}

	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxHeartbeatSize))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, newProblem(http.StatusRequestEntityTooLarge, "too-large",
			"the body has more than 4 KiB; a heartbeat is small")
	}
	if err != nil {
		return nil, incompleteBody(err)
	}

	var request api.Heartbeat
	if err := json.Unmarshal(text, &request, json.RejectUnknownMembers(true)); err != nil {
		return nil, invalidHeartbeat(decodingError(err))
	}
	return &request, nil
}

// decodingError returns the error for a body that is not a heartbeat. It names
// the wrong member.
func decodingError(err error) *journal.FieldError {
	semantic, ok := errors.AsType[*json.SemanticError](err)
	if !ok {
		return &journal.FieldError{Field: "body", Problem: shortform.NotJSONText(err)}
	}

	member, kind := strings.TrimPrefix(string(semantic.JSONPointer), "/"), semantic.JSONKind
	switch {
	case errors.Is(err, json.ErrUnknownName):
		known := nearest.Members(reflect.TypeFor[api.Heartbeat]())
		return &journal.FieldError{Field: member, Problem: "is unknown" + nearest.Choice(member, known)}
	case member == "":
		return &journal.FieldError{
			Field:   "body",
			Problem: fmt.Sprintf("is a JSON %s where an object is wanted", kind),
		}
	case kind == jsontext.KindString && semantic.Err != nil: // an invalid duration
		return &journal.FieldError{Field: member, Problem: semantic.Err.Error()}
	}
	return &journal.FieldError{
		Field:   member,
		Problem: fmt.Sprintf("is a JSON %s, which is not valid here", kind),
	}
}

// checkHeartbeat returns an error that lists all problems of a heartbeat.
func checkHeartbeat(key alive.Key, request *api.Heartbeat) error {
	err := errors.Join(
		journal.CheckGroup(key.Group),
		journal.CheckName("candidate", key.Candidate),
		journal.CheckName("incarnation", request.Incarnation),
		checkLease(request.Lease),
	)
	if err != nil {
		return invalidHeartbeat(err)
	}
	return nil
}

func checkLease(lease policy.Duration) error {
	if lease < 0 || lease > maxLease {
		return &journal.FieldError{
			Field:   "lease",
			Problem: fmt.Sprintf("%s is not between 0s and %s", lease, maxLease),
		}
	}
	return nil
}

func invalidHeartbeat(err error) *problemError {
	return invalidFields("invalid-heartbeat", indexedError{noEventIndex, err})
}

// renewError returns the answer for a heartbeat that was not written. It is not
// logged, since it would repeat with each heartbeat; the projector logs
// failures of the bucket.
func renewError(err error) *problemError {
	if c, ok := errors.AsType[*alive.Conflict](err); ok {
		problem := newProblem(http.StatusConflict, "alive-conflict", c.Error())
		problem.Found = c.Found
		return problem
	}

	detail := "the heartbeats can't be reached; nothing was written; try again"
	if errors.Is(err, alive.ErrUnknownOutcome) {
		detail = "the heartbeat may have been written: repeat it with the same revision; " +
			"a conflict shows that it was"
	}
	problem := newProblem(http.StatusServiceUnavailable, "unavailable", detail)
	problem.retryAfter, problem.cause = time.Second, err
	return problem
}
