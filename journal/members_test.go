package journal_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// members lists the required and the optional members of a kind.
type members struct{ required, optional string }

// kindMembers returns the members of each kind, as in docs/reference/api.md. Some are
// optional for the decoder because their zero value is valid: a basis may be 0,
// a retry may have no wait, and a target that never existed has no revision.
func kindMembers() map[string]members {
	return map[string]members{
		"join":       {"candidate incarnation components", "address priority labels"},
		"leave":      {"candidate incarnation", "reason"},
		"grant":      {"candidate session projector", "lock basis cause"},
		"revoke":     {"session reason projector", "candidate basis cause lease"},
		"confirm":    {"session candidate address attempt", "properties"},
		"ready":      {"session ready", "reason"},
		"release":    {"session reason", ""},
		"withdraw":   {"session reason", "actor"},
		"retry":      {"session attempt error", "after"},
		"health":     {"candidate incarnation check status run", "reason"},
		"watch":      {"target entry", "revision sequence holder participants gap since until renewed"},
		"transfer":   {"actor reason", "to force"},
		"exclude":    {"candidate actor reason", "until"},
		"include":    {"candidate actor reason projector", "basis cause"},
		"pause":      {"actor reason", "until"},
		"resume":     {"actor reason projector", "basis cause"},
		"mute":       {"until actor reason", ""},
		"unmute":     {"alert actor reason projector", "basis cause"},
		"policy":     {"policy actor reason projector", "targets basis cause"},
		"reject":     {"sequence actor reason", ""},
		"schedule":   {"at actor reason", "to force"},
		"refusal":    {"order actor reason", ""},
		"cut":        {"instance", ""},
		"restore":    {"after rootHash", ""},
		"takeover":   {"instance", "rules"},
		"push":       {"target intent attempt outcome projector", "revision error permanent retryAfter basis cause"},
		"yield":      {"session reason projector", "to basis cause"},
		"hold":       {"session reason projector", "basis cause"},
		"stale":      {"candidate incarnation since projector", "basis cause"},
		"alert":      {"name reason projector", "basis cause"},
		"clear":      {"name reason projector", "basis cause"},
		"forget":     {"projector", "candidates basis cause"},
		"checkpoint": {"sequence viewHash treeSize rootHash", ""},
	}
}

// tree returns the sample of a kind as JSON values. A watch has no gap there,
// since other members are optional beside a gap.
func tree(t *testing.T, kind string) (event, data map[string]any) {
	t.Helper()
	e := sample(kind)
	if w, ok := e.Data.(*journal.Watch); ok {
		w.Gap = false
	}
	text, err := e.Encode()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &event))
	return event, event["data"].(map[string]any)
}

func decode(t *testing.T, event map[string]any) (journal.Event, error) {
	t.Helper()
	text, err := json.Marshal(event, json.Deterministic(true))
	require.NoError(t, err)
	return journal.Decode(text)
}

func TestSamplesHaveAllMembers(t *testing.T) {
	require.ElementsMatch(t, journal.Kinds(), slices.Collect(maps.Keys(kindMembers())))
	for kind, m := range kindMembers() {
		_, data := tree(t, kind)
		if kind == "watch" {
			data["gap"] = true
		}
		require.ElementsMatch(t, slices.Collect(maps.Keys(data)), strings.Fields(m.required+" "+m.optional), kind)
	}
}

func TestRequiredAndOptionalMembers(t *testing.T) {
	for kind, m := range kindMembers() {
		for name := range strings.FieldsSeq(m.required) {
			for change, remove := range map[string]func(map[string]any){
				"left out": func(data map[string]any) { delete(data, name) },
				"null":     func(data map[string]any) { data[name] = nil },
			} {
				t.Run(kind+" without "+name+": "+change, func(t *testing.T) {
					event, data := tree(t, kind)
					remove(data)
					_, err := decode(t, event)
					if name == "entry" && change == "null" {
						require.NoError(t, err, "the target shows no leader")
						return
					}
					requireFirstError(t, err, "data."+name)
				})
			}
		}
		for name := range strings.FieldsSeq(m.optional) {
			t.Run(kind+" without "+name, func(t *testing.T) {
				event, data := tree(t, kind)
				delete(data, name)
				_, err := decode(t, event)
				require.NoError(t, err)
				data[name] = nil
				_, err = decode(t, event)
				require.NoError(t, err, "null is the same as missing")
			})
		}
	}
}

func requireFirstError(t *testing.T, err error, field string) {
	t.Helper()
	require.ErrorIs(t, err, journal.ErrInvalid)
	all := fieldErrors(err)
	require.NotEmpty(t, all)
	require.Equal(t, field, all[0][0], "%v", err)
}

func TestAttributesButTimeAreRequired(t *testing.T) {
	forEachKind(t, func(t *testing.T, e journal.Event) {
		for _, name := range []string{"specversion", "id", "source", "type", "subject", "data"} {
			event, _ := tree(t, e.Data.Kind())
			delete(event, name)
			_, err := decode(t, event)
			requireFirstError(t, err, name)
		}
		event, _ := tree(t, e.Data.Kind())
		delete(event, "time")
		_, err := decode(t, event)
		require.NoError(t, err)
	})
}

// place is a value in an event, with a function that replaces it.
type place struct {
	path  string
	value any
	set   func(any)
}

// places returns all values inside an event, outermost first.
func places(at string, value any) []place {
	var all []place
	switch v := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			path := strings.TrimPrefix(at+"."+name, ".")
			all = append(all, place{path, v[name], func(x any) { v[name] = x }})
			all = append(all, places(path, v[name])...)
		}
	case []any:
		for i := range v {
			path := at + "[" + strconv.Itoa(i) + "]"
			all = append(all, place{path, v[i], func(x any) { v[i] = x }})
			all = append(all, places(path, v[i])...)
		}
	}
	return all
}

func TestErrorNamesMemberOfWrongType(t *testing.T) {
	forEachKind(t, func(t *testing.T, e journal.Event) {
		event, _ := tree(t, e.Data.Kind())
		for _, p := range places("", event) {
			for _, wrong := range []any{"text", 7.5, true, []any{[]any{}}, map[string]any{"a": map[string]any{}}} {
				if sameType(p.value, wrong) || strings.HasPrefix(p.path, "data.policy.onErase") {
					continue
				}
				p.set(wrong)
				_, err := decode(t, event)
				p.set(p.value)
				requireFirstError(t, err, p.path)
			}
		}
		_, err := decode(t, event)
		require.NoError(t, err, "all values are restored")
	})
}

func sameType(a, b any) bool {
	switch a.(type) {
	case string:
		_, ok := b.(string)
		return ok
	case bool:
		_, ok := b.(bool)
		return ok
	case map[string]any:
		_, ok := b.(map[string]any)
		return ok
	case []any:
		_, ok := b.([]any)
		return ok
	}
	return false // a number: members have integers, and 7.5 is none
}

func TestWrongTypesInOnErase(t *testing.T) {
	for _, wrong := range []any{7.5, true, []any{}, map[string]any{"*": 7.5}, map[string]any{"*": []any{}}} {
		event, data := tree(t, "policy")
		data["policy"].(map[string]any)["onErase"] = wrong
		_, err := decode(t, event)
		requireFirstError(t, err, "data.policy.onErase")
		require.ErrorContains(t, err, `onErase is "alert", "reelect" or a map`)
	}
}

func TestUnknownMembersAreKeptOrRefused(t *testing.T) {
	forEachKind(t, func(t *testing.T, e journal.Event) {
		kind := e.Data.Kind()
		event, data := tree(t, kind)
		objects := append([]place{{path: "data", value: data}}, places("data", data)...)
		for _, p := range objects {
			object, ok := p.value.(map[string]any)
			if !ok || slices.Contains([]string{"properties", "labels", "onErase"}, p.path[strings.LastIndex(p.path, ".")+1:]) {
				continue
			}
			object["zzzzzzzzzzzzzzzz"] = map[string]any{"deep": []any{"kept", nil}}
			read, err := decode(t, event)
			require.NoError(t, err, p.path)
			text, err := read.Encode()
			require.NoError(t, err)
			var again map[string]any
			require.NoError(t, json.Unmarshal(text, &again))
			require.Equal(t, event, again)

			written, err := json.Marshal(data)
			require.NoError(t, err)
			_, err = journal.DecodeData(kind, written, json.RejectUnknownMembers(true))
			requireFieldError(t, err, p.path+".zzzzzzzzzzzzzzzz", "is an unknown field")
			delete(object, "zzzzzzzzzzzzzzzz")
		}
	})
}

func TestExtensionsAreKept(t *testing.T) {
	forEachKind(t, func(t *testing.T, e journal.Event) {
		const extensions = `{"datacontenttype":"application/json","traceparent":"00-0af7-b7ad-01","x":{"y":[1,2]}}`
		e.Extensions = []byte(extensions)
		require.NoError(t, e.Validate())
		text, err := e.Encode()
		require.NoError(t, err)
		read, err := journal.Decode(text)
		require.NoError(t, err)
		require.Equal(t, extensions, string(read.Extensions))
		require.Equal(t, e, read)
	})
}

// Unknown members of targets belong to a position in the list.
func TestUnknownMembersOfTargets(t *testing.T) {
	data, err := journal.DecodeData("policy", []byte(`{"policy":{},"targets":[{"name":"a","kind":"zk","x":1},{"name":"b","kind":"zk"}]}`))
	require.NoError(t, err)
	p := data.(*journal.Policy)
	targets := func() string {
		text, err := json.Marshal(p)
		require.NoError(t, err)
		var w struct{ Targets []map[string]any }
		require.NoError(t, json.Unmarshal(text, &w, json.MatchCaseInsensitiveNames(true)))
		again, err := json.Marshal(w.Targets, json.Deterministic(true))
		require.NoError(t, err)
		return string(again)
	}
	require.Equal(t, `[{"kind":"zk","name":"a","x":1},{"kind":"zk","name":"b"}]`, targets())
	*p.Targets = append(*p.Targets, journal.Target{Name: "c", Kind: "zk"})
	require.Equal(t, `[{"kind":"zk","name":"a","x":1},{"kind":"zk","name":"b"},{"kind":"zk","name":"c"}]`, targets())
	*p.Targets = (*p.Targets)[:0]
	require.Equal(t, `[]`, targets())
}

func TestEncodeIsDeterministic(t *testing.T) {
	e := sample("confirm")
	c := e.Data.(*journal.Confirm)
	for i := range 50 {
		c.Properties[strconv.Itoa(i)] = strconv.Itoa(i)
	}
	want, err := e.Encode()
	require.NoError(t, err)
	for range 20 {
		other := *c
		other.Properties = maps.Clone(c.Properties)
		e.Data = &other
		got, err := e.Encode()
		require.NoError(t, err)
		require.Equal(t, string(want), string(got))
	}
}
