package k8s

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"encoding/json/v2"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/leaderjson"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// configMap is the [layout] that stores the leader of each component under its
// own key in the data of a ConfigMap. Other keys are left alone. There are two
// formats:
//
//	flink  org.apache.flink.k8s.leader.restserver: <session>,<address>
//	json   overlord: {"session":"s1","candidate":"node-a",...}
type configMap struct{ keyFormat }

// keyFormat converts between components and keys, and between leaders and
// values.
type keyFormat interface {
	key(component string) string

	// component is the inverse of key. It returns false for an unrelated key.
	component(key string) (string, bool)

	encode(leader *journal.LeaderInfo) (string, error)

	// decode returns the leader in a value, or nil if the value is invalid.
	// Flink also ignores invalid values.
	decode(value string) *journal.LeaderInfo

	// recognizes reports whether a value has a leader, and nothing else.
	recognizes(value string) bool
}

// dataOf returns the data of a ConfigMap without copying it, or nil.
func dataOf(o *unstructured.Unstructured) map[string]any {
	data, _ := o.Object["data"].(map[string]any)
	return data
}

func (l configMap) entries(o *kubewire.Object) map[string]*journal.LeaderInfo {
	all := map[string]*journal.LeaderInfo{}
	data := map[string]string{}
	if len(o.Data) == 0 || json.Unmarshal(o.Data, &data, kubewire.FromAPIServer()) != nil {
		return all
	}

	for key, value := range data {
		component, ok := l.component(key)
		if !ok {
			continue
		}
		if leader := l.decode(value); leader != nil {
			all[component] = leader
		}
	}
	return all
}

func (l configMap) shows(o *unstructured.Unstructured, component string, e *projector.Entry) bool {
	value, ok := dataOf(o)[l.key(component)].(string)
	if e.Leader == nil {
		return !ok
	}
	want, err := l.encode(e.Leader)
	return err == nil && ok && value == want
}

func (l configMap) check(component string, e *projector.Entry) error {
	if e.Leader == nil {
		return nil // nothing is written, so even an invalid key is fine
	}
	if problems := validation.IsConfigMapKey(l.key(component)); len(problems) > 0 {
		return fmt.Errorf("a ConfigMap can't have the key %q: %s", l.key(component), problems[0])
	}
	_, err := l.encode(e.Leader)
	return err
}

func (l configMap) set(o *unstructured.Unstructured, component string, e *projector.Entry, _ time.Time) {
	data := dataOf(o)
	if e.Leader == nil {
		delete(data, l.key(component))
		return
	}

	if data == nil {
		data = map[string]any{}
		o.Object["data"] = data
	}
	data[l.key(component)], _ = l.encode(e.Leader) // check has already returned this error
}

// flinkFormat is the format of Flink since version 1.15 (FLINK-24038).
type flinkFormat struct{}

var errSessionNotUUID = errors.New("the layout flink needs a session that is a UUID in lower case, 8-4-4-4-12")

func (flinkFormat) key(component string) string { return lockrecord.FlinkPrefix + component }

func (flinkFormat) component(key string) (string, bool) {
	component, ok := strings.CutPrefix(key, lockrecord.FlinkPrefix)
	return component, ok && component != ""
}

func (flinkFormat) encode(leader *journal.LeaderInfo) (string, error) {
	if id, err := uuid.Parse(leader.Session); err != nil || id.String() != leader.Session {
		return "", errSessionNotUUID
	}
	if leader.Address == "" {
		return "", errNoAddress
	}
	return leader.Session + "," + leader.Address, nil
}

func (flinkFormat) decode(value string) *journal.LeaderInfo {
	return lockrecord.ParseFlinkLeader(value)
}

func (f flinkFormat) recognizes(value string) bool { return f.decode(value) != nil }

// jsonFormat stores the leader info of a component as JSON, with the
// component's name as the key.
type jsonFormat struct{}

func (jsonFormat) key(component string) string { return component }

func (jsonFormat) component(key string) (string, bool) { return key, true }

func (jsonFormat) encode(leader *journal.LeaderInfo) (string, error) {
	text, err := json.Marshal(leader, json.Deterministic(true))
	if err != nil {
		return "", fmt.Errorf("encode a leader: %w", err)
	}
	return string(text), nil
}

func (jsonFormat) decode(value string) *journal.LeaderInfo {
	return leaderjson.Decode([]byte(value))
}

func (jsonFormat) recognizes(value string) bool { return leaderjson.IsOnlyLeader([]byte(value)) }
