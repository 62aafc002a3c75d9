package config

import (
	"fmt"
	"path/filepath"
	"reflect"

	"github.com/goccy/go-yaml/ast"
)

// File is a decoded YAML file. It remembers the line of each key, so that the
// caller's own validation can report problems in the same way as the decoder:
//
//	f, err := config.Read(name, exampleCommand, &settings)
//	if err != nil {
//		return err
//	}
//	if settings.Server == "" {
//		f.Fail("server", "is missing")
//	}
//	return f.Err()
type File struct {
	decoder *decoder
	body    ast.Node // nil if the file is empty
}

// Read reads a YAML file into a struct, which already has the default values.
// The names of the keys are the JSON names of the fields. It is as strict as
// [Load], but uses no environment variables or flags.
//
// The parameter example is the command that prints an example file. The error
// for a missing file mentions it. If the file doesn't exist or isn't YAML, the
// error is [Problems]. [File.Err] returns all other problems.
func Read(name, example string, into any) (*File, error) {
	d := newDecoder(name)
	d.example = example
	body, err := d.parse(name)
	if err != nil {
		return nil, err
	}
	if body != nil {
		d.value(body, rootKey, reflect.ValueOf(into).Elem())
	}
	return &File{decoder: d, body: body}, nil
}

// Into copies the values that the file sets to another struct of the same type.
// Other fields stay unchanged. The file must have no problems.
func (f *File) Into(into any) {
	if f.body != nil {
		newDecoder(f.decoder.file).value(f.body, rootKey, reflect.ValueOf(into).Elem())
	}
}

// IsSet reports whether the file has a value for a key, such as server or
// checks[0].settings.paths.
func (f *File) IsSet(key string) bool {
	_, ok := f.decoder.origins[key]
	return ok
}

// Fail adds a problem with the value of a key, or with a missing key.
func (f *File) Fail(key, format string, args ...any) {
	f.decoder.problems = append(f.decoder.problems, &Problem{
		From: locate(f.decoder.origins, key),
		Key:  key,
		Text: fmt.Sprintf(format, args...),
	})
}

// Err returns all problems as [Problems], or nil if there are none.
func (f *File) Err() error {
	if len(f.decoder.problems) == 0 {
		return nil
	}
	return f.decoder.problems
}

func newDecoder(file string) *decoder {
	return &decoder{
		file:           filepath.Base(file),
		origins:        map[string]Origin{},
		anchors:        map[string]ast.Node{},
		unsupportedKey: func(string) (string, bool) { return "", false },
	}
}

// locate returns the place where key was set, such as journald.yaml:7. For a key
// that is not set, it falls back to the nearest enclosing section, or "".
func locate(origins map[string]Origin, key string) string {
	for k := key; k != ""; k = parent(k) {
		if o, ok := origins[k]; ok {
			return o.Detail
		}
	}
	return ""
}
