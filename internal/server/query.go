package server

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/replay"
)

// checkParameter returns an error if a query parameter is not among the known
// ones, or occurs more than once.
func checkParameter(name string, count int, known []string) error {
	if !slices.Contains(known, name) {
		if len(known) == 0 {
			return api.BadQuery(name, "is unknown; this route has no parameters")
		}
		return api.BadQuery(name, "is unknown; known are "+joinWords(known)+nearest.Hint(name, known))
	}
	if count > 1 {
		return api.BadQuery(name, "is set more than once")
	}
	return nil
}

// Number of elements on a page.
const (
	defaultPageSize = 100
	maxPageSize     = 1000
)

// parseLimit returns the page size that limit asks for.
func parseLimit(query url.Values) (int, error) {
	text := query.Get("limit")
	if text == "" {
		return defaultPageSize, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxPageSize {
		return 0, api.BadQuery("limit", "is not a number from 1 to "+strconv.Itoa(maxPageSize))
	}
	return n, nil
}

// parseTimeout returns how long the request may wait.
func parseTimeout(query url.Values) (time.Duration, error) {
	text := query.Get("timeout")
	if text == "" {
		return defaultWaitTimeout, nil
	}
	timeout, err := time.ParseDuration(text)
	if err != nil || timeout <= 0 || timeout > maxWaitTimeout {
		return 0, api.BadQuery("timeout",
			"is not a duration of at most "+maxWaitTimeout.String()+"; write it like 30s")
	}
	return timeout, nil
}

// parsePosition returns the position in the journal that a query parameter
// states: an RFC 3339 time, a duration before now (-15m) or a sequence (seq:N).
func parsePosition(name, text string, now time.Time) (replay.Position, error) {
	position, err := replay.ParsePosition(text, now)
	if err != nil && strings.Contains(text, " ") {
		// Most likely the + of a time zone offset was decoded as a space.
		return position, api.BadQuery(name,
			strconv.Quote(text)+" has a blank: a + in a query means one; write it as %2B")
	}
	if err != nil {
		return position, api.BadQuery(name, err.Error())
	}
	return position, nil
}

// encodeCursor turns a position in a list into an opaque cursor. A response has
// it in the field next, and the client sends it back as ?cursor= to get the
// next page. The server thus keeps no state between pages.
func encodeCursor(position string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(position))
}

// decodeCursor returns the position in ?cursor=, or "" for the first page.
func decodeCursor(query url.Values) (string, error) {
	position, err := base64.RawURLEncoding.DecodeString(query.Get("cursor"))
	if err != nil {
		return "", badCursor()
	}
	return string(position), nil
}

// sequenceCursor decodes a cursor that holds a journal sequence. It returns 0
// for the first page.
func sequenceCursor(query url.Values) (uint64, error) {
	position, err := decodeCursor(query)
	if err != nil {
		return 0, err
	}
	if position == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(position, 10, 64)
	if err != nil {
		return 0, badCursor()
	}
	return n, nil
}

func badCursor() *api.Error {
	return api.BadQuery("cursor", "is not a value of next from an earlier answer")
}

// parseQuery parses a query string strictly: unknown and repeated parameters
// are errors. Otherwise a typo such as ?dryrun=true would be ignored, and the
// request would do something that the client did not intend.
func parseQuery(raw string, known ...string) (url.Values, error) {
	query, err := url.ParseQuery(raw)
	if err != nil {
		return nil, api.NewError(http.StatusBadRequest, "bad-query",
			"the query can't be read: it is not percent-encoded")
	}
	for name, values := range query {
		if err := checkParameter(name, len(values), known); err != nil {
			return nil, err
		}
	}
	return query, nil
}

// parseBool returns the value of a query parameter. If it is missing, the value
// is false.
func parseBool(query url.Values, name string) (value bool, err error) {
	if !query.Has(name) {
		return false, nil
	}
	if value, err = strconv.ParseBool(query.Get(name)); err != nil {
		return false, api.BadQuery(name, "is neither true nor false")
	}
	return value, nil
}

// invalidName returns the response for the errors of names, or nil if there are
// none.
func invalidName(errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return api.InvalidFields("invalid-name", api.At(api.NoIndex, err))
	}
	return nil
}
