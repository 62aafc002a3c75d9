package view

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/stretchr/testify/require"
)

// Signed checkpoints have a hash of the state's JSON. So a change may add an omitzero member to this file, and nothing else.
func TestEveryFieldKeepsItsNameAndPlace(t *testing.T) {
	var g Group
	fillFields("", reflect.ValueOf(&g).Elem(), map[reflect.Type]bool{})
	got, err := json.Marshal(&g, json.Deterministic(true), jsontext.Multiline(true))
	require.NoError(t, err)

	const file = "testdata/every-field.json"
	if flag.Lookup("update").Value.String() == "true" {
		require.NoError(t, os.WriteFile(file, got, 0o600))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}

// fillFields gives a value one of each of its parts. A text is the name of its field, so that two which swap their tags differ.
func fillFields(name string, v reflect.Value, open map[reflect.Type]bool) {
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0).UTC()))
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(name)
	case v.CanInt():
		v.SetInt(int64(len(name)))
	case v.CanUint():
		v.SetUint(uint64(len(name)))
	case v.CanFloat():
		v.SetFloat(float64(len(name)))
	case kind == reflect.Pointer && open[v.Type().Elem()]: // a recursive type
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillFields(name, v.Elem(), open)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fallthrough
	case kind == reflect.Array:
		fillFields(name, v.Index(0), open)
	case kind == reflect.Map:
		key, element := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fillFields("key", key, open)
		fillFields(name, element, open)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, element)
	case kind == reflect.Struct:
		open[v.Type()] = true
		for field, value := range v.Fields() {
			if field.IsExported() || field.Anonymous {
				fillFields(field.Name, value, open)
			}
		}
		delete(open, v.Type())
	default:
		panic(fmt.Sprint("the state has no field of the type ", v.Type()))
	}
}
