package view

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWalkFindsEveryDate(t *testing.T) {
	var g Group
	want, got := map[string]int64{}, map[string]int64{}
	fillDates(`""`, reflect.ValueOf(&g).Elem(), want)
	dateWalk{change: func(key []byte, _ *Component, at time.Time) time.Time {
		require.NotContains(t, got, string(key))
		got[string(key)] = at.Unix()
		return at
	}}.group(&g)
	require.Equal(t, want, got)
}

// fillDates gives a value one of each of its parts, and each date in it another time.
func fillDates(key string, v reflect.Value, dates map[string]int64) {
	at := time.Unix(int64(len(dates)+1), 0)
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[time.Time]():
		dates[key] = at.Unix()
		v.Set(reflect.ValueOf(at))
	case v.Type() == reflect.TypeFor[timestamp]():
		dates[key] = at.Unix()
		v.Set(reflect.ValueOf(timestampOf(at)))
	case strings.HasSuffix(key, ".Before.Latest"): // the only recursive type
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillDates(key, v.Elem(), dates)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillDates(key+"0", v.Index(0), dates)
	case kind == reflect.Map:
		element := reflect.New(v.Type().Elem()).Elem()
		fillDates(key+`""`, element, dates)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), element)
	case kind == reflect.Struct && v.Type().PkgPath() == reflect.TypeFor[View]().PkgPath(): // others are parts of events
		for field, value := range v.Fields() {
			if field.Anonymous && !field.IsExported() {
				fillDates(key, value, dates)
			} else if field.IsExported() && field.Tag.Get("clock") != "-" {
				fillDates(key+"."+field.Name, value, dates)
			}
		}
	}
}
