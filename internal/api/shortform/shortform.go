// Package shortform decodes events that are written as one flat JSON object.
// The journal stores CloudEvents, but their envelope is tedious to write by
// hand, so a client may send this instead:
//
//	{"kind": "grant", "group": "shop", "component": "web",
//	 "candidate": "web-0", "session": "s1"}
//
// The package fills in the envelope. Its errors name the fields as the client
// wrote them, not as they appear in the CloudEvent.
package shortform

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/journal"
)

// Event is an event in the short form. The members of its data stand
// beside kind, group and component. A client sets id and source to make a
// repeated request recognizable; otherwise the server generates them.
type Event struct {
	Kind      string         `json:"kind"`
	Group     string         `json:"group"`
	Component string         `json:"component"`
	ID        string         `json:"id,omitzero"`
	Source    string         `json:"source,omitzero"`
	Data      jsontext.Value `json:",embed"` // all other members
}

// Decode parses and validates an event in the short form.
func Decode(text []byte, now time.Time) (journal.Event, error) {
	if len(text) > journal.MaxSize {
		return journal.Event{}, &journal.FieldError{
			Field:   "event",
			Problem: fmt.Sprintf("has %d bytes; at most %d are allowed", len(text), journal.MaxSize),
		}
	}

	var short Event
	if err := json.Unmarshal(text, &short); err != nil {
		return journal.Event{}, MemberError(err)
	}
	if short.Kind == "" {
		return journal.Event{}, &journal.FieldError{
			Field: "kind",
			Problem: "is missing; it is one of " + strings.Join(journal.Kinds(), ", ") +
				" (or send a CloudEvent, which has a specversion)",
		}
	}

	if len(short.Data) == 0 {
		short.Data = jsontext.Value("{}")
	}
	data, err := journal.DecodeData(short.Kind, short.Data, json.RejectUnknownMembers(true))
	if err != nil {
		return journal.Event{}, RenameFields(err)
	}

	if confirm, ok := data.(*journal.Confirm); ok && confirm.Attempt == 0 {
		confirm.Attempt = uint64(max(now.UnixMilli(), 1)) // as journald publish does
	}

	event := journal.Event{
		ID:        short.ID,
		Source:    short.Source,
		Group:     short.Group,
		Component: short.Component,
		Time:      now.UTC(),
		Data:      data,
	}
	if err := SetDefaults(&event); err != nil {
		return event, err
	}
	return event, RenameFields(event.Validate())
}

// MemberError converts a decoding error into one that names the member.
func MemberError(err error) error {
	var semantic *json.SemanticError
	if errors.As(err, &semantic) && semantic.JSONPointer != "" {
		return &journal.FieldError{
			Field:   strings.TrimPrefix(string(semantic.JSONPointer), "/"),
			Problem: fmt.Sprintf("is a JSON %s where a text is wanted", semantic.JSONKind),
		}
	}
	if errors.As(err, &semantic) {
		return &journal.FieldError{
			Field:   "event",
			Problem: fmt.Sprintf("is a JSON %s where an object is wanted", semantic.JSONKind),
		}
	}
	return &journal.FieldError{Field: "event", Problem: NotJSONText(err)}
}

// RenameFields renames the fields in validation errors as the short form
// has them: data.session becomes session.
func RenameFields(err error) error {
	if err == nil {
		return nil
	}

	var renamed []error
	for _, cause := range errtext.Split(err) {
		field, ok := errors.AsType[*journal.FieldError](cause)
		if !ok {
			renamed = append(renamed, cause)
			continue
		}

		f := *field
		switch name, inData := strings.CutPrefix(f.Field, "data."); {
		case inData:
			f.Field = name
		case f.Field == "type":
			f.Field = "kind"
		case f.Field == "subject" && strings.Contains(f.Problem, "component"):
			// A CloudEvent's subject holds both the group and the
			// component. Only the message tells which of them is
			// wrong.
			f.Field = "component"
		case f.Field == "subject":
			f.Field = "group"
		}
		renamed = append(renamed, &f)
	}
	return errors.Join(renamed...)
}

// SetDefaults sets the id and the source of an event that has none.
func SetDefaults(e *journal.Event) error {
	if e.Source == "" {
		e.Source = defaultSource(e.Data)
	}
	if e.ID != "" {
		return nil
	}

	id, err := uuid.NewV7()
	if err != nil {
		return fmt.Errorf("make an id: %w", err)
	}
	e.ID = id.String()
	return nil
}

// defaultSource derives the source from the event's data.
func defaultSource(data journal.Data) string {
	if _, ok := data.(*journal.Watch); ok {
		return "observer/http"
	}
	return cmp.Or(journal.SourceOf(data), "service/http")
}

// NotJSONText describes a syntax error.
func NotJSONText(err error) string {
	return "is not JSON: " + strings.TrimPrefix(err.Error(), "jsontext: ")
}

// IsCloudEvent tells the two forms apart: it reports whether text is a JSON
// object with the member specversion. It does not validate the event.
func IsCloudEvent(text []byte) bool {
	d := jsontext.NewDecoder(bytes.NewReader(text))
	if token, err := d.ReadToken(); err != nil || token.Kind() != '{' {
		return false
	}

	for d.PeekKind() == '"' {
		token, err := d.ReadToken()
		if err != nil {
			return false
		}
		if token.String() == "specversion" {
			return true
		}
		if d.SkipValue() != nil {
			return false
		}
	}
	return false
}
