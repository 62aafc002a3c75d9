package journal

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"

	"encoding/json/jsontext"

	"github.com/leadership-journal/journald/internal/lib/nearest"
)

// refuseUnknown returns an error for the first unknown JSON member in data,
// with a suggestion of the most similar known name. path is the location of
// data in the event.
//
// Decoding keeps unknown members in embedded unknownMembers structs, because a
// newer version may have written them. In a user's input they are more likely
// to be typos, so strict decoding searches the result for them afterwards.
func refuseUnknown(path string, data Data) error {
	// For kinds with nested objects, only the wire form has the unknown members
	// at the place where they appeared.
	if d, ok := data.(interface{ wire() any }); ok {
		return findUnknownMember(path, reflect.ValueOf(d.wire()))
	}
	return findUnknownMember(path, reflect.ValueOf(data))
}

// findUnknownMember searches v depth first, extending path along the way.
func findUnknownMember(path string, v reflect.Value) error {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			return findUnknownMember(path, v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			if err := findUnknownMember(fmt.Sprintf("%s[%d]", path, i), v.Index(i)); err != nil {
				return err
			}
		}
	case reflect.Struct:
		return findUnknownInStruct(path, v)
	}
	return nil
}

func findUnknownInStruct(path string, v reflect.Value) error {
	t := v.Type()
	if t == reflect.TypeFor[unknownMembers]() {
		return nil // checked as part of the struct that embeds it
	}

	// The only field of unknownMembers points to a JSON object, or is nil.
	if unknown := v.FieldByName("unknownMembers"); unknown.IsValid() && !unknown.Field(0).IsNil() {
		name := firstName(unknown.Field(0).Elem().Bytes())
		suggestion := nearest.Choice(name, nearest.Members(t))
		return &FieldError{
			Field:   joinPath(path, shorten(name)),
			Problem: "is an unknown field" + suggestion,
		}
	}

	for i := range t.NumField() {
		if err := findUnknownMember(joinPath(path, memberName(t.Field(i))), v.Field(i)); err != nil {
			return err
		}
	}
	return nil
}

// firstName returns the name of an object's first member.
func firstName(object jsontext.Value) string {
	dec := jsontext.NewDecoder(bytes.NewReader(object))
	var name string
	for range 2 { // the opening brace, then the name
		token, err := dec.ReadToken()
		if err != nil {
			return "" // unreachable: the decoder built the object
		}
		name = token.String()
	}
	return name
}

// memberName returns a field's name in JSON, or "" for an embedded field.
func memberName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}
