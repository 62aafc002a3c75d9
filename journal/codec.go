package journal

import (
	"fmt"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/jsonscan"
	"github.com/leadership-journal/journald/internal/lib/nearest"
)

// MaxSize is the maximum size of an encoded event, in bytes.
const MaxSize = 256 << 10

const (
	specVersion = "1.0"
	typePrefix  = "leadership."
	typeVersion = ".v" // followed by a number
)

// envelope is the JSON form of an [Event], as CloudEvents 1.0 defines it:
//
//	{"specversion": "1.0", "id": "42", "source": "candidate/web-1",
//	 "type": "leadership.grant.v1", "subject": "shop/web",
//	 "data": {"candidate": "web-1", "session": "s1"}}
//
// D is [Data] for encoding. For decoding it is raw JSON, because the Go type of
// the data isn't known until the member type has been read.
type envelope[D any] struct {
	SpecVersion string         `json:"specversion"`
	ID          string         `json:"id"`
	Source      string         `json:"source"`
	Type        string         `json:"type"`
	Subject     string         `json:"subject"`
	Time        time.Time      `json:"time,omitzero"`
	Data        D              `json:"data"`
	Extensions  jsontext.Value `json:",embed"`
}

// Encode returns the event as a CloudEvent in JSON structured mode. The same
// event always gives the same bytes.
//
// Encode does not validate the event. It only fails if JSON can't represent it:
// text that is not UTF-8, a time after the year 9999, or unknown members with
// the names of known ones. The error wraps [ErrInvalid] and names the member.
func (e *Event) Encode() ([]byte, error) {
	if e.Data == nil {
		return nil, &FieldError{Field: "data", Problem: "is missing"}
	}

	text, err := json.Marshal(&envelope[Data]{
		SpecVersion: specVersion,
		ID:          e.ID,
		Source:      e.Source,
		Type:        typeOf(e.Data.Kind()),
		Subject:     e.cloudSubject(),
		Time:        e.Time.UTC(),
		Data:        e.Data,
		Extensions:  e.Extensions,
	}, json.Deterministic(true))
	if err != nil {
		return nil, fmt.Errorf("encode a %s: %w", e.Data.Kind(), toFieldError("", err))
	}
	return text, nil
}

// cloudSubject returns the envelope's subject: <group>/<component> or <group>.
func (e *Event) cloudSubject() string {
	if e.Component == "" {
		return e.Group
	}
	return e.Group + "/" + e.Component
}

// Subject returns the NATS subject under which the journal stores the event.
func (e *Event) Subject() string { return Subject(e.Group, e.Component, e.Data.Kind()) }

// hasSubject reports whether the event belongs on a subject. It allocates less
// than a comparison with Subject.
func (e *Event) hasSubject(subject string) bool {
	for _, part := range [...]string{subjectPrefix, ".", token(e.Group), ".", token(e.Component), "."} {
		rest, ok := strings.CutPrefix(subject, part)
		if !ok {
			return false
		}
		subject = rest
	}
	return subject == e.Data.Kind()
}

// MessageID identifies the event. Appends of the same event have the same id.
func (e *Event) MessageID() string { return e.Source + "|" + e.ID }

// Decode parses and validates a CloudEvent. It keeps unknown members. It
// converts data of an older version of its kind to the newest one, and refuses
// data of a newer version.
//
// Every error wraps [ErrInvalid] and names the invalid member. The event then
// has the members that could be read.
func Decode(text []byte) (Event, error) { return decode(text, currentUpcasts) }

func decode(text []byte, steps upcasts) (e Event, err error) {
	err = new(Decoder).decode(&e, text, steps)
	return e, err
}

// decode parses and validates text into e. It tries the fast path for the exact
// output of Encode first.
func (d *Decoder) decode(e *Event, text []byte, steps upcasts) error {
	*e = Event{}
	if len(text) > MaxSize {
		return &FieldError{
			Field:   "event",
			Problem: fmt.Sprintf("has %d bytes; at most %d are allowed", len(text), MaxSize),
		}
	}
	if d.decodeCanonical(e, text, steps) {
		return e.validate(&d.checker)
	}

	// Discard the partial results of the fast path.
	*e = Event{}
	d.checker = checker{}
	if jsonscan.TooDeep(text) {
		return &FieldError{
			Field:   "event",
			Problem: fmt.Sprintf("nests deeper than %d levels", jsonscan.MaxDepth),
		}
	}

	// Fill in e even after an error, so that callers can identify the event.
	var raw envelope[jsontext.Value]
	err := json.Unmarshal(text, &raw)
	*e = Event{ID: raw.ID, Source: raw.Source, Time: raw.Time.UTC(), Extensions: raw.Extensions}
	var hasComponent bool
	e.Group, e.Component, hasComponent = strings.Cut(raw.Subject, "/")
	if err != nil {
		return toFieldError("", err)
	}

	if raw.SpecVersion != specVersion {
		return &FieldError{
			Field: "specversion",
			Problem: "is " + quote(raw.SpecVersion) + "; this is a CloudEvents " + specVersion +
				" journal",
		}
	}
	kind, version, ok := parseType(raw.Type)
	if !ok {
		return &FieldError{
			Field: "type",
			Problem: "is " + quote(raw.Type) + ", which is not of the form " + typePrefix + "<kind>" +
				typeVersion + "1",
		}
	}

	if raw.Data, err = steps.upcast(kind, version, raw.Data); err != nil {
		return err
	}
	if e.Data, err = DecodeData(kind, raw.Data); err != nil {
		return err
	}
	if hasComponent && e.Component == "" {
		return &FieldError{
			Field:   "subject",
			Problem: "has nothing after the /; it is <group>/<component>, or <group> alone",
		}
	}
	return e.Validate()
}

// DecodeData parses the data object of one kind, without validating it. It
// keeps unknown members. With json.RejectUnknownMembers(true) it refuses them,
// and the error names the known member that is most like the unknown one.
//
// Every error wraps [ErrInvalid] and names the invalid member.
func DecodeData(kind string, text []byte, opts ...json.Options) (Data, error) {
	data := newData(kind)
	if data == nil {
		return nil, &FieldError{
			Field:   "type",
			Problem: quote(kind) + " is not a kind of event" + nearest.Choice(kind, Kinds()),
		}
	}
	if len(text) == 0 {
		return nil, &FieldError{Field: "data", Problem: "is missing"}
	}
	if v := jsontext.Value(text); v.Kind() != jsontext.KindBeginObject && v.IsValid() {
		return nil, &FieldError{
			Field:   "data",
			Problem: "is " + jsonKindText(v.Kind()) + " where an object is wanted",
		}
	}

	if err := json.Unmarshal(text, data, opts...); err != nil {
		return nil, toFieldError("data", err)
	}

	// The data types collect unknown members in a field, so the option has to
	// be enforced here.
	strict, ok := json.GetOption(json.JoinOptions(opts...), json.RejectUnknownMembers)
	if ok && strict {
		return data, refuseUnknown("data", data)
	}
	return data, nil
}
