package journal

import (
	"bytes"
	"fmt"
)

// Decoder decodes a long run of records faster than calling [NewRecord] for
// each. Records about the same component tend to repeat their names, session
// and address, so it keeps a bounded cache of these values for each subject,
// and reuses them instead of allocating them again.
//
// As a result, records may share their maps of properties. Callers must not
// modify them.
//
// The zero Decoder is ready for use. It is not safe for concurrent use.
type Decoder struct {
	cache *cache // created by the first Read

	// subject and kind are the cache entries for the record being decoded. On a
	// cache miss both are nil, and lastValues is used instead.
	subject    *subjectEntry
	kind       *kindEntry
	lastValues lastValues

	checker checker // validates the record being decoded
}

// Read decodes r.Raw, which was stored under the given subject, and sets
// r.Subject, r.Event and r.Err. It keeps no reference to subject.
func (d *Decoder) Read(r *Record, subject []byte) {
	if d.cache == nil {
		d.cache = newCache()
	}

	// A subject is leadership.<group>.<component>.<kind>. The cache is keyed by
	// the part before the kind.
	prefix := subject[:bytes.LastIndexByte(subject, '.')+1]
	info := d.cache.kinds[string(subject[len(prefix):])]
	slot := d.cache.subjectSlot(prefix)
	if entry := *slot; info != nil && entry.hasPrefix(prefix) {
		d.subject = entry
		d.kind = entry.kind(info, subject)
		r.Subject = d.kind.subject
		d.decodeRecord(r)
		return
	}

	// On a miss, cache the subject only once its names have proved valid,
	// because later records on it skip that check.
	d.subject = nil
	d.kind = nil
	r.Subject = string(subject)
	d.decodeRecord(r)
	if r.Err == nil && r.Event.Data.subjectScope() != allScope {
		*slot = d.cache.newSubjectEntry(r)
	}
}

// decodeRecord decodes r.Raw, and checks that the event belongs on r.Subject.
func (d *Decoder) decodeRecord(r *Record) {
	r.Err = d.decode(&r.Event, r.Raw, currentUpcasts)
	if r.Err == nil && !d.checker.subjectValid && !r.Event.hasSubject(r.Subject) {
		r.Err = &FieldError{
			Field:   "subject",
			Problem: fmt.Sprintf("the event belongs on %s, not on %s", r.Event.Subject(), r.Subject),
		}
	}
}
