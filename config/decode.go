package config

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/leadership-journal/journald/internal/nearest"
	"github.com/leadership-journal/journald/policy"
)

// decoder decodes a YAML document into a struct. It records the origin of each
// value, and collects all problems.
type decoder struct {
	file       string
	example    string // command that prints an example of the file
	notYetText func(path string) (sentence string, ok bool)
	origins    map[string]Origin
	problems   Problems
	defaults   policy.Policy // default policy for the groups
	anchors    map[string]ast.Node
}

func (d *decoder) fail(n ast.Node, key, format string, args ...any) {
	d.problems = append(d.problems, &Problem{From: d.at(n), Key: key, Text: fmt.Sprintf(format, args...)})
}

func (d *decoder) at(n ast.Node) string {
	return fmt.Sprintf("%s:%d", d.file, n.GetToken().Position.Line)
}

func (d *decoder) recordOrigin(n ast.Node, key string) {
	d.origins[key] = Origin{Kind: FromFile, Detail: d.at(n)}
}

// value decodes a YAML node into v, which already has the default value.
func (d *decoder) value(n ast.Node, key string, v reflect.Value) {
	said := n
	if n = d.resolve(n); n == nil {
		d.fail(said, key, "is an alias without an anchor before it")
		return
	}
	if _, ok := n.(*ast.NullNode); ok {
		return // a key without a value: keep the default
	}
	d.recordOrigin(n, key)
	switch target := v.Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		d.text(n, key, target)
		return
	case json.Unmarshaler:
		d.json(n, key, target)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		d.structure(n, key, v)
	case reflect.Slice:
		d.list(n, key, v)
	case reflect.Map:
		d.stringMap(n, key, v)
	default:
		d.scalar(n, key, v)
	}
}

// resolve returns the actual node for an alias.
func (d *decoder) resolve(n ast.Node) ast.Node {
	for range 100 {
		switch x := n.(type) {
		case *ast.AnchorNode:
			d.anchors[x.Name.GetToken().Value] = x.Value
			n = x.Value
		case *ast.AliasNode:
			n = d.anchors[x.Value.GetToken().Value]
		case *ast.TagNode:
			n = x.Value
		default:
			return n
		}
	}
	return n
}

func (d *decoder) structure(n ast.Node, key string, v reflect.Value) {
	entries, ok := mapping(n)
	if !ok {
		d.fail(n, key, "is %s where a map is wanted", actualType(n))
		return
	}
	fields := fieldsOf(v.Type())
	seen := map[string]bool{}
	for _, e := range entries {
		name := e.Key.GetToken().Value
		path := join(key, name)
		index, known := fields.index[name]
		switch {
		case seen[name]:
			d.fail(e.Key, path, "is set twice")
		case !known:
			d.unknown(e.Key, path, name, fields.names)
		default:
			d.value(e.Value, path, v.Field(index))
		}
		seen[name] = true
	}
}

func (d *decoder) unknown(n ast.Node, path, name string, known []string) {
	if sentence, ok := d.notYetText(path); ok {
		d.fail(n, path, "%s", sentence)
		return
	}
	hint := nearest.Hint(name, known)
	if hint == "" {
		hint = "; known are " + strings.Join(known, ", ")
	}
	d.fail(n, path, "is not a known key%s", hint)
}

// notYet returns the error for a setting that is planned, but does not exist in
// this version.
func notYet(path string) (string, bool) {
	if path == "partitions" {
		return "is not in this version, which keeps the journal in one partition; remove it", true
	}
	return "", false
}

func (d *decoder) list(n ast.Node, key string, v reflect.Value) {
	sequence, ok := n.(*ast.SequenceNode)
	if !ok {
		d.fail(n, key, "is %s where a list is wanted", actualType(n))
		return
	}
	list := reflect.MakeSlice(v.Type(), len(sequence.Values), len(sequence.Values))
	for i, element := range sequence.Values {
		at := fmt.Sprintf("%s[%d]", key, i)
		if g, ok := list.Index(i).Addr().Interface().(*Group); ok {
			g.Policy = d.defaults
		}
		d.value(element, at, list.Index(i))
	}
	v.Set(list)
}

// stringMap decodes a map that may have any keys.
func (d *decoder) stringMap(n ast.Node, key string, v reflect.Value) {
	entries, ok := mapping(n)
	if !ok {
		d.fail(n, key, "is %s where a map is wanted", actualType(n))
		return
	}
	words := reflect.MakeMap(v.Type())
	for _, e := range entries {
		name := e.Key.GetToken().Value
		word := reflect.New(v.Type().Elem()).Elem()
		d.value(e.Value, join(key, name), word)
		words.SetMapIndex(reflect.ValueOf(name), word)
	}
	v.Set(words)
}

func (d *decoder) scalar(n ast.Node, key string, v reflect.Value) {
	if word, ok := wordWithColon(n); ok && v.Kind() == reflect.String {
		v.SetString(word)
		return
	}
	switch x := n.(type) {
	case *ast.StringNode:
		if v.Kind() == reflect.String {
			v.SetString(x.Value)
			return
		}
	case *ast.LiteralNode:
		if v.Kind() == reflect.String {
			v.SetString(x.Value.Value)
			return
		}
	case *ast.BoolNode:
		if v.Kind() == reflect.Bool {
			v.SetBool(x.Value)
			return
		}
	case *ast.IntegerNode:
		number, ok := integer(x)
		if ok && v.CanInt() {
			v.SetInt(number)
			return
		}
		if ok && v.CanFloat() {
			v.SetFloat(float64(number))
			return
		}
	case *ast.FloatNode:
		if v.CanFloat() {
			v.SetFloat(x.Value)
			return
		}
	}
	d.fail(n, key, "is %s where %s is wanted", actualType(n), expectedType(v))
}

// wordWithColon returns a word such as token:alice. Within braces the parser
// takes it for a map, although in YAML a blank must follow the colon of a key.
func wordWithColon(n ast.Node) (string, bool) {
	entries, _ := mapping(n)
	if len(entries) != 1 || n.GetToken().Value == "{" {
		return "", false
	}
	e := entries[0]
	_, isScalar := e.Value.(ast.ScalarNode)
	key, value := e.Key.GetToken(), e.Value.GetToken()
	isPlain := strings.TrimSpace(key.Origin) == key.Value && strings.TrimRight(value.Origin, " \r\n") == value.Value
	return key.Value + ":" + value.Value, isScalar && isPlain
}

func integer(n *ast.IntegerNode) (int64, bool) {
	switch x := n.Value.(type) {
	case int64:
		return x, true
	case uint64:
		return int64(x), x <= math.MaxInt64
	}
	return 0, false
}

func (d *decoder) text(n ast.Node, key string, target encoding.TextUnmarshaler) {
	switch n.(type) {
	case *ast.StringNode, *ast.IntegerNode, *ast.FloatNode:
		if err := target.UnmarshalText([]byte(n.GetToken().Value)); err != nil {
			d.fail(n, key, "%s", err)
		}
	default:
		d.fail(n, key, "is %s where a word is wanted", actualType(n))
	}
}

// json decodes a word, or a map of words, by calling UnmarshalJSON of the type.
func (d *decoder) json(n ast.Node, key string, target json.Unmarshaler) {
	var plain any = n.GetToken().Value
	if entries, ok := mapping(n); ok {
		words := map[string]string{}
		for _, e := range entries {
			words[e.Key.GetToken().Value] = d.resolve(e.Value).GetToken().Value
		}
		plain = words
	}
	text, err := json.Marshal(plain)
	if err == nil {
		err = target.UnmarshalJSON(text)
	}
	if err != nil {
		d.fail(n, key, "%s", err)
	}
}

func mapping(n ast.Node) ([]*ast.MappingValueNode, bool) {
	switch x := n.(type) {
	case *ast.MappingNode:
		return x.Values, true
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{x}, true
	}
	return nil, false
}

func actualType(n ast.Node) string {
	switch x := n.(type) {
	case *ast.MappingNode, *ast.MappingValueNode:
		return "a map"
	case *ast.SequenceNode:
		return "a list"
	case *ast.StringNode:
		return fmt.Sprintf("the text %q", x.Value)
	}
	return n.GetToken().Value
}

func expectedType(v reflect.Value) string {
	switch {
	case v.Kind() == reflect.Bool:
		return "true or false"
	case v.CanInt():
		return "a whole number"
	case v.CanFloat():
		return "a number"
	}
	return "a text (put it in quotes)"
}

// fields has the names of a struct's fields in the file, in their order.
type fields struct {
	names []string
	index map[string]int
}

func fieldsOf(t reflect.Type) fields {
	f := fields{index: map[string]int{}}
	for i := range t.NumField() {
		name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		f.names = append(f.names, name)
		f.index[name] = i
	}
	return f
}

func join(key, name string) string {
	if key == "" {
		return name
	}
	return key + "." + name
}
