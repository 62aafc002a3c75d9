package server

import (
	"bytes"
	"fmt"
	"mime"
	"net/http"
	"strings"
	"time"

	"encoding/json/jsontext"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/shortform"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/wire/cloudevent"
	"github.com/leadership-journal/journald/journal"
)

const maxEventsPerRequest = 1000

// eventBatch has the events of one request.
type eventBatch struct {
	service.Batch
	isList bool // the answer is a list, even for one event
}

// Formats of a request body.
const (
	formatAuto       = iota // one JSON value, or one on each line
	formatCloudEvent        // one CloudEvent
	formatArray             // a JSON array
	formatLines             // one JSON value on each line
)

// bodyFormats maps each accepted media type to its format.
func bodyFormats() map[string]int {
	return map[string]int{
		"":                                   formatAuto,
		"application/json":                   formatAuto,
		"application/x-www-form-urlencoded":  formatAuto, // the default of curl -d
		"application/cloudevents+json":       formatCloudEvent,
		"application/cloudevents-batch+json": formatArray,
		"application/x-ndjson":               formatLines,
		"application/jsonl":                  formatLines,
	}
}

// readEvents reads and validates the events of a request.
//
// The API accepts input from CloudEvents SDKs as well as from curl. So a body
// may be one JSON object, an array, or one object on each line, and each object
// may be a full CloudEvent or journald's short form. The body is first split
// into the texts of the events, which are then decoded one by one.
func readEvents(r *http.Request, now time.Time) (*eventBatch, error) {
	format, err := bodyFormat(r.Header.Get("Content-Type"))
	if err != nil {
		return nil, err
	}
	body, err := readBody(r)
	if err != nil {
		return nil, err
	}

	if cloudevent.IsBinary(r.Header) {
		text, err := cloudevent.FromBinary(r.Header, body)
		if err != nil {
			return nil, api.InvalidEvents(api.At(api.NoIndex, err))
		}
		const isList = false // binary mode carries exactly one event
		return decodeEvents([][]byte{text}, isList, formatCloudEvent, now)
	}
	texts, isList, err := splitBody(body, format)
	if err != nil {
		return nil, err
	}
	return decodeEvents(texts, isList, format, now)
}

// bodyFormat returns the format for a Content-Type header, or a 415.
func bodyFormat(contentType string) (int, error) {
	if contentType == "" || contentType == "application/json" {
		return formatAuto, nil
	}

	media, parameters, err := mime.ParseMediaType(contentType)
	format, known := bodyFormats()[media]
	charset := strings.ToLower(parameters["charset"])
	isUTF8 := charset == "" || charset == "utf-8"
	if err != nil || !known || !isUTF8 {
		return 0, api.NewError(http.StatusUnsupportedMediaType, "media-type",
			fmt.Sprintf("the content type is %q; send "+
				"application/json, application/cloudevents+json, "+
				"application/cloudevents-batch+json or application/x-ndjson, in UTF-8",
				contentType))
	}
	return format, nil
}

// splitBody returns the JSON text of each event in a body. isList reports
// whether the body is a list of events.
func splitBody(body []byte, format int) (texts [][]byte, isList bool, err error) {
	if body, err = utf8text.Clean(body); err != nil {
		return nil, false, invalidBody(err.Error())
	}

	body = bytes.TrimSpace(body)
	switch {
	case len(body) == 0:
		return nil, false, api.NewError(http.StatusBadRequest, "empty",
			"the body is empty; send an event")
	case format == formatArray, format == formatAuto && body[0] == '[':
		texts, err = splitArray(body)
	case format == formatLines, format == formatAuto && hasSeveralJSONValues(body):
		texts, err = splitLines(body)
	default:
		return [][]byte{body}, false, nil
	}

	// Only a CloudEvents batch may be empty.
	if err == nil && len(texts) == 0 && format != formatArray {
		err = api.NewError(http.StatusBadRequest, "empty", "there is no event in the body")
	}
	return texts, true, err
}

// hasSeveralJSONValues reports whether a body of several lines continues after
// its first JSON value. This tells JSON Lines from one indented object.
func hasSeveralJSONValues(body []byte) bool {
	if bytes.IndexByte(body, '\n') < 0 {
		return false
	}
	d := jsontext.NewDecoder(bytes.NewReader(body))
	return d.SkipValue() == nil && d.InputOffset() < int64(len(body))
}

func splitArray(body []byte) ([][]byte, error) {
	d := jsontext.NewDecoder(bytes.NewReader(body))
	if token, err := d.ReadToken(); err != nil || token.Kind() != '[' {
		return nil, invalidBody("is not a JSON array")
	}

	var texts [][]byte
	for d.PeekKind() != ']' {
		value, err := d.ReadValue()
		if err != nil {
			notJSON := &journal.FieldError{Field: "event", Problem: shortform.NotJSONText(err)}
			return nil, api.InvalidEvents(api.At(len(texts), notJSON))
		}
		if len(texts) == maxEventsPerRequest {
			return nil, tooManyEvents()
		}
		end := int(d.InputOffset())
		texts = append(texts, body[end-len(value):end:end])
	}

	if _, err := d.ReadToken(); err != nil {
		return nil, invalidBody(shortform.NotJSONText(err))
	}
	if len(bytes.TrimSpace(body[d.InputOffset():])) > 0 {
		return nil, invalidBody("has more text after the array")
	}
	return texts, nil
}

func splitLines(body []byte) ([][]byte, error) {
	var texts [][]byte
	for line := range bytes.Lines(body) {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		if len(texts) == maxEventsPerRequest {
			return nil, tooManyEvents()
		}
		texts = append(texts, line)
	}
	return texts, nil
}

func invalidBody(problem string) *api.Error {
	return api.InvalidEvents(api.At(api.NoIndex, &journal.FieldError{Field: "body", Problem: problem}))
}

func tooManyEvents() *api.Error {
	return api.NewError(http.StatusRequestEntityTooLarge, "too-many",
		fmt.Sprintf("the batch has more than %d events; nothing was stored; send it in parts",
			maxEventsPerRequest))
}

// decodeEvents decodes the texts into a batch. If any are invalid, the error
// lists them together. An event that is reserved for journald ends the decoding
// at once.
func decodeEvents(texts [][]byte, isList bool, format int, now time.Time) (*eventBatch, error) {
	batch := &eventBatch{isList: isList, Batch: service.Batch{Events: make([]journal.Event, len(texts))}}
	var invalid []api.IndexedError
	for i, text := range texts {
		event, err := decodeEvent(text, format == formatCloudEvent, now)
		if refusal := service.RefuseReserved(&event); refusal != nil {
			if isList {
				refusal.Detail = fmt.Sprintf("nothing was stored; event %d: %s", i, refusal.Detail)
			}
			return nil, refusal
		}
		if err != nil {
			index := i
			if !isList {
				index = api.NoIndex
			}
			invalid = append(invalid, api.At(index, err))
		}
		batch.Events[i] = event
		batch.Size += len(text)
	}

	if len(invalid) > 0 {
		return nil, api.InvalidEvents(invalid...)
	}
	return batch, nil
}

// decodeEvent decodes a CloudEvent or the short form. To avoid parsing the text
// twice, it guesses the form by searching for "specversion", which every
// CloudEvent has.
func decodeEvent(text []byte, mustBeCloudEvent bool, now time.Time) (journal.Event, error) {
	if !mustBeCloudEvent && !bytes.Contains(text, []byte(`"specversion"`)) {
		return shortform.Decode(text, now)
	}
	text, err := cloudevent.DecodeBase64(text)
	if err != nil {
		return journal.Event{}, err
	}

	event, err := journal.Decode(text)
	// An event in the short form is mistaken for a CloudEvent if its data
	// contains "specversion".
	if err != nil && !mustBeCloudEvent && !shortform.IsCloudEvent(text) {
		return shortform.Decode(text, now)
	}
	return event, err
}
