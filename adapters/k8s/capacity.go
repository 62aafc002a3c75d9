package k8s

import (
	"cmp"
	"encoding/base64"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// The limits of a ConfigMap. The API server counts only the values. etcd counts
// the whole object. If that is too large with managedFields, the API server
// stores it without them.
const (
	maxValuesSize = 1 << 20
	maxObjectSize = (1536 - 16) << 10 // etcd's default of 1.5 MiB, less metadata and encryption

	// New entries must leave 1/16 of both limits free, so that existing entries
	// have room for a leader with a longer name or address.
	headroomDivisor = 16

	entryOverhead = 11 // bytes of protobuf framing for a key and its value
)

// errFull is the reason for rejecting a component. Its text is stored in
// journals.
var errFull = errors.New("the ConfigMap is full (1 MiB of values, or 1.5 MiB in all): " +
	"put {component} in the target's object, or divide its components among several targets")

// size measures a ConfigMap against its two limits, in bytes.
type size struct {
	values int // the values alone, limited by maxValuesSize
	object int // also keys, labels and annotations, limited by maxObjectSize
}

func (s *size) add(other size) {
	s.values += other.values
	s.object += other.object
}

// fits reports whether a ConfigMap of this size can be written. With adding set
// it applies the lower limits for new entries.
func (s size) fits(adding bool) bool {
	maxValues, maxObject := maxValuesSize, maxObjectSize
	if adding {
		maxValues -= maxValues / headroomDivisor
		maxObject -= maxObject / headroomDivisor
	}
	return s.values <= maxValues && s.object <= maxObject
}

func entrySize(key, value string) size {
	return size{values: len(value), object: len(key) + len(value) + entryOverhead}
}

// sizeOf returns the size of a ConfigMap, or 0 for nil.
func sizeOf(o *unstructured.Unstructured) size {
	var total size
	if o == nil {
		return total
	}

	for key, value := range dataOf(o) {
		text, _ := value.(string)
		total.add(entrySize(key, text))
	}

	// Binary values are base64 in JSON, but count with their decoded length.
	binary, _ := o.Object["binaryData"].(map[string]any)
	for key, value := range binary {
		text, _ := value.(string)
		total.add(entrySize(key, text[:base64.StdEncoding.DecodedLen(len(text))]))
	}

	for _, texts := range []map[string]string{o.GetLabels(), o.GetAnnotations()} {
		for key, value := range texts {
			total.object += entrySize(key, value).object
		}
	}
	return total
}

// change is the change of one entry of a ConfigMap.
type change struct {
	component string
	sequence  uint64 // journal sequence of the leader to write
	adds      bool   // there is no entry yet
	growth    size   // negative if the entry shrinks or is removed
}

// rejectExcess removes the changes that don't fit into the ConfigMap from the
// plan. The API server refuses an oversized object as a whole, so one component
// too many would otherwise block the updates of all others.
//
// Existing entries get room first, and then new ones from oldest to newest. A
// component that is in the ConfigMap is thus never displaced by a newcomer.
func (p *plan) rejectExcess(l configMap) {
	changes := p.changes(l)
	slices.SortStableFunc(changes, func(a, b change) int {
		switch {
		case a.adds && b.adds:
			return cmp.Compare(a.sequence, b.sequence)
		case a.adds:
			return 1
		case b.adds:
			return -1
		}
		// Shrinking entries go first, to make room for growing ones.
		return cmp.Compare(a.growth.values, b.growth.values)
	})

	total := sizeOf(p.base.whole)
	for _, c := range changes {
		next := total
		next.add(c.growth)
		if c.growth.object > 0 && !next.fits(c.adds) {
			p.reject(c.component, errFull)
			continue
		}
		total = next
	}

	p.changed = slices.DeleteFunc(p.changed, func(component string) bool {
		return p.rejected[component] != nil
	})
}

// changes returns the effect of each planned change on the ConfigMap's size.
func (p *plan) changes(l configMap) []change {
	data := map[string]any{}
	if p.base.whole != nil {
		data = dataOf(p.base.whole)
	}

	all := make([]change, 0, len(p.changed))
	for _, component := range p.changed {
		e := p.doc.Entries[component]
		key := l.key(component)
		oldValue, exists := data[key].(string)
		c := change{component: component, sequence: e.Sequence, adds: !exists}
		if e.Leader != nil {
			value, _ := l.encode(e.Leader) // check has returned its error
			c.growth = entrySize(key, value)
		}
		if exists {
			before := entrySize(key, oldValue)
			c.growth.values -= before.values
			c.growth.object -= before.object
		}
		all = append(all, c)
	}
	return all
}
