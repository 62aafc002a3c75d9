package config

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// Kinds of origins.
const (
	FromDefault     = "default"
	FromFile        = "file"
	FromEnvironment = "environment"
	FromFlag        = "flag"
)

// Origin is the place where a value was set. With four layers of configuration,
// it lets a user find out why a value is in effect and where to change it.
type Origin struct {
	Kind   string
	Detail string // file and line, or the name of the variable or flag
}

// String returns the kind of the origin and the detail.
func (o Origin) String() string {
	if o.Detail == "" {
		return o.Kind
	}
	return o.Kind + " " + o.Detail
}

// Value is a configuration value that is in effect, with its origin.
type Value struct {
	Key    string `json:"key"`
	Value  string `json:"value"` // passwords are hidden
	Origin string `json:"origin"`
}

// Values returns all values that are in effect, in the order of the file.
func (e *Effective) Values() []Value {
	var all []Value
	eachValue(rootKey, reflect.ValueOf(&e.Config).Elem(), func(key string, v reflect.Value) {
		all = append(all, Value{
			Key:    key,
			Value:  hidePasswords(key, formatValue(v)),
			Origin: e.origin(key).String(),
		})
	})
	return all
}

// RestartKeys compares e with inForce, the configuration of the running
// process. It returns the changed keys that a reload cannot apply.
func (e *Effective) RestartKeys(inForce *Effective) []string {
	// Values can't be used here, because it would hide a changed password.
	old := map[string]string{}
	eachValue(rootKey, reflect.ValueOf(&inForce.Config).Elem(), func(key string, v reflect.Value) {
		old[key] = formatValue(v)
	})

	var keys []string
	eachValue(rootKey, reflect.ValueOf(&e.Config).Elem(), func(key string, v reflect.Value) {
		if !isReloadable(key) && old[key] != formatValue(v) {
			keys = append(keys, key)
		}
	})
	if len(e.Notifications.Receivers) < len(inForce.Notifications.Receivers) { // a removed one has no keys
		keys = append(keys, "notifications.receivers")
	}
	return keys
}

// isReloadable reports whether a change of key takes effect without a restart.
func isReloadable(key string) bool {
	return key == "log.level" ||
		strings.HasPrefix(key, "groups[") ||
		strings.HasPrefix(key, "defaults.") ||
		strings.HasPrefix(key, "auth.rules") ||
		strings.HasPrefix(key, "auth.limits")
}

// IsDefault reports whether neither the file, a variable nor a flag sets a key.
func (e *Effective) IsDefault(key string) bool { return e.origin(key).Kind == FromDefault }

// origin returns the origin of a value. A policy value that a group inherits
// has the origin of the same key under defaults.policy.
func (e *Effective) origin(key string) Origin {
	if o, ok := e.origins[key]; ok {
		return o
	}

	if _, rest, ok := strings.Cut(key, ".policy."); ok && strings.HasPrefix(key, "groups[") {
		o := e.origin("defaults.policy." + rest)
		if o.Kind == FromDefault {
			return o
		}
		return Origin{Kind: o.Kind, Detail: o.Detail + " (defaults.policy)"}
	}
	return Origin{Kind: FromDefault}
}

// hidePasswords hides the passwords in the URLs of servers, and a secret that
// stands in place of a path or a name.
func hidePasswords(key, value string) string {
	hasURLs := key == "nats.url" ||
		strings.HasPrefix(key, "nats.cluster.routes") ||
		(strings.HasPrefix(key, "observe.") && strings.Contains(key, ".servers"))
	switch name := key[strings.LastIndexByte(key, '.')+1:]; {
	case hasURLs:
		return redact.Servers(value)
	case name == "url" && value != "": // of a receiver: any part of it may be a secret
		return "***"
	case slices.Contains([]string{"tokens", "credentials", "systemCredentials", "clientSecretFile", "key", "secretFile", "tokenFile"}, name):
		return redact.Path(value)
	}
	return redact.Tokens(value)
}

// eachValue walks v depth first, and calls visit for each leaf with its full
// key, such as groups[0].name.
func eachValue(key string, v reflect.Value, visit func(key string, v reflect.Value)) {
	switch {
	case isLeaf(v):
		visit(key, v)
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			eachValue(fmt.Sprintf("%s[%d]", key, i), v.Index(i), visit)
		}
	default:
		for i, name := range fieldsOf(v.Type()).names {
			eachValue(join(key, name), v.Field(i), visit)
		}
	}
}

// isLeaf reports whether v is set and printed as a single value: a scalar, a
// list of strings, a map, or a type that parses itself.
func isLeaf(v reflect.Value) bool {
	switch v.Addr().Interface().(type) {
	case encoding.TextUnmarshaler, json.Unmarshaler, *[]string:
		return true
	}
	return v.Kind() != reflect.Struct && v.Kind() != reflect.Slice
}

// formatValue returns a leaf as text.
func formatValue(v reflect.Value) string {
	switch x := v.Addr().Interface().(type) {
	case *[]string:
		return strings.Join(*x, ",")
	case encoding.TextMarshaler:
		text, err := x.MarshalText()
		if err == nil {
			return string(text)
		}
	case json.Marshaler:
		text, err := x.MarshalJSON()
		if err == nil {
			return strings.Trim(string(text), `"`)
		}
	}
	return fmt.Sprint(v.Interface())
}

// set converts the text of a variable or a flag to a value, and stores it in v.
func (d *decoder) set(key string, v reflect.Value, text string, from Origin) {
	d.origins[key] = from
	if err := parse(v, text); err != nil {
		d.problems = append(d.problems, &Problem{From: from.Detail, Key: key, Text: err.Error()})
	}
}

// parse stores text in the leaf v. Lists are separated by commas. A leaf of a
// type that is not listed here stays unchanged.
func parse(v reflect.Value, text string) error {
	switch x := v.Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		return setText(x, text)
	case json.Unmarshaler:
		return x.UnmarshalJSON([]byte(strconv.Quote(text)))
	case *[]string:
		*x = strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
	case *string:
		*x = text
	case *bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return fmt.Errorf("is %q where true or false is wanted", text)
		}
		*x = b
	case *int:
		n, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("is %q where a whole number is wanted", text)
		}
		*x = n
	}
	return nil
}
