package journal

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/policy"
)

// ErrInvalid is wrapped by all errors about the content of an event.
var ErrInvalid = errors.New("invalid event")

// FieldError is an error about one member of an event. It is meant for the
// publisher, so it speaks of JSON members and values instead of Go types:
//
//	data.attempt: is a string where a whole number from 0 is wanted
//
// It wraps [ErrInvalid].
type FieldError struct {
	Field   string // the path from the envelope down, such as data.session
	Problem string // a description of the fault, and of the remedy if known
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Problem }

// Unwrap returns [ErrInvalid].
func (e *FieldError) Unwrap() error { return ErrInvalid }

// toFieldError converts an error of the JSON package to a FieldError. parent is
// the path of the parsed value within the event, or "" for the whole event.
func toFieldError(parent string, err error) error {
	if field, ok := errors.AsType[*FieldError](err); ok {
		return &FieldError{Field: joinPath(parent, field.Field), Problem: field.Problem}
	}
	if syntactic, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		problem := fmt.Sprintf("is not JSON: %s at byte %d", syntactic.Err, syntactic.ByteOffset)
		if errors.Is(err, jsontext.ErrDuplicateName) {
			problem = "appears twice"
		}
		return &FieldError{Field: fieldPath(parent, syntactic.JSONPointer), Problem: problem}
	}
	if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		return &FieldError{
			Field:   fieldPath(parent, semantic.JSONPointer),
			Problem: semanticProblem(semantic),
		}
	}
	return &FieldError{Field: fieldPath(parent, ""), Problem: "is not JSON: " + err.Error()}
}

// semanticProblem describes valid JSON that does not fit its Go type.
func semanticProblem(e *json.SemanticError) string {
	switch {
	case e.GoType == reflect.TypeFor[time.Time]() && e.JSONKind == jsontext.KindString:
		return "is not a time; write it like 2026-08-01T10:00:00Z"
	case hasOwnError(e):
		return shorten(e.Err.Error())
	}

	value := jsonKindText(e.JSONKind)
	if e.JSONKind == jsontext.KindNumber && len(e.JSONValue) > 0 {
		value = "the number " + shorten(string(e.JSONValue))
	}
	return "is " + value + " where " + goTypeText(e.GoType) + " is wanted"
}

// hasOwnError reports whether the error comes from the Go type's own decoding
// method, and not from the JSON package.
func hasOwnError(e *json.SemanticError) bool {
	if e.Err == nil || e.GoType == nil {
		return false
	}

	switch e.GoType {
	case reflect.TypeFor[time.Time](), reflect.TypeFor[policy.Duration]():
		return e.JSONKind == jsontext.KindString // they decode only strings
	}
	// Errors about integers come from the JSON package's number parser.
	return e.GoType.Kind() != reflect.Uint64 && e.GoType.Kind() != reflect.Int
}

// jsonKindText describes the kind of JSON value that was found.
func jsonKindText(k jsontext.Kind) string {
	switch k {
	case jsontext.KindBeginObject:
		return "an object"
	case jsontext.KindBeginArray:
		return "an array"
	case jsontext.KindString, jsontext.KindNumber:
		return "a " + k.String()
	}
	return k.String()
}

// goTypeText describes the JSON value that a Go type expects.
func goTypeText(t reflect.Type) string {
	switch {
	case t == nil:
		return "another type"
	case t == reflect.TypeFor[policy.Duration]():
		return "a duration such as \"30s\""
	case t == reflect.TypeFor[time.Time]():
		return "an RFC 3339 time"
	}

	switch t.Kind() {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Int:
		return "a whole number"
	case reflect.Uint64:
		return "a whole number from 0"
	case reflect.Slice:
		return "an array"
	}
	return "an object"
}

// fieldPath appends a JSON pointer to a path. For example, data and
// /targets/0/name give data.targets[0].name. Long paths are cut off.
func fieldPath(path string, pointer jsontext.Pointer) string {
	for token := range pointer.Tokens() {
		if len(path) > maxQuotedLength {
			return path + "…"
		}
		isIndex := token != "" && strings.Trim(token, "0123456789") == ""
		if isIndex {
			path += "[" + shorten(token) + "]"
		} else {
			path = joinPath(path, shorten(token))
		}
	}
	if path == "" {
		return "event"
	}
	return path
}

func joinPath(parent, name string) string {
	if parent == "" || name == "" {
		return parent + name
	}
	return parent + "." + name
}
