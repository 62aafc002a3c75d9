// Package lockrecord parses the records with which Kubernetes clients elect a
// leader. A record is the spec of a Lease, or the [Annotation] of another
// object. The libraries write it in different formats: client-go, fabric8 (used
// by Flink), and the official clients for Java (used by Druid) and Python.
package lockrecord

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"
)

// Annotation is the name of the annotation that contains the record, on objects
// other than Leases.
const Annotation = "control-plane.alpha.kubernetes.io/leader"

// Record is the state of a lock. Its times are kept as the library wrote them;
// use [ParseTime] to interpret them.
type Record struct {
	Holder      string        // identity of the holder; "" if the lock is free
	Acquired    string        // when the holder acquired the lock; unchanged by renewals
	Renewed     string        // when the holder last renewed the lock
	Transitions int64         // number of times that the holder has changed
	Duration    time.Duration // how long a renewal is valid, or 0 if not stated
}

// anyFormat is the union of the libraries' formats, so that a record can be
// decoded without knowing which library wrote it.
type anyFormat struct {
	Holder               string         `json:"holderIdentity"`
	Acquired             string         `json:"acquireTime"`
	Renewed              string         `json:"renewTime"`
	LeaderTransitions    int64          `json:"leaderTransitions"`    // in annotations
	LeaseTransitions     int64          `json:"leaseTransitions"`     // in Leases
	LeaseDurationSeconds jsontext.Value `json:"leaseDurationSeconds"` // all but fabric8
	LeaseDuration        jsontext.Value `json:"leaseDuration"`        // only fabric8
}

// Parse parses a record. If it returns an error, the libraries ignore the
// record as well.
func Parse(record []byte) (Record, error) {
	var r anyFormat
	if err := json.Unmarshal(record, &r); err != nil {
		return Record{}, fmt.Errorf("it is not a lock record: %w", err)
	}
	duration, err := parseDuration(cmp.Or(string(r.LeaseDurationSeconds), string(r.LeaseDuration)))
	if err != nil {
		return Record{}, fmt.Errorf("how long it lasts: %w", err)
	}

	return Record{
		Holder:      r.Holder,
		Acquired:    r.Acquired,
		Renewed:     r.Renewed,
		Transitions: cmp.Or(r.LeaderTransitions, r.LeaseTransitions),
		Duration:    duration,
	}, nil
}

// ParseTime parses a time of a record. It returns false if the record has none,
// or one in an unknown format.
//
// The Python client writes its local time without a zone. Such a time is read
// as UTC, so a holder in another zone looks like one with a wrong clock.
func ParseTime(text string) (time.Time, bool) {
	// Each layout also accepts a fraction of a second.
	layouts := []string{time.RFC3339, "20060102T150405Z", time.DateTime, time.DateTime + "Z07:00", "2006-01-02T15:04:05"}
	for _, layout := range layouts {
		if at, err := time.Parse(layout, text); err == nil {
			return at.UTC(), true
		}
	}
	return time.Time{}, false
}

// parseDuration parses the duration of a lease. It is a number of seconds,
// which may have a fraction (fabric8 before 6.13) or be a string (Python), or a
// duration in ISO 8601 (fabric8 since 6.13).
func parseDuration(value string) (time.Duration, error) {
	value = strings.Trim(value, `"`)
	if value == "" || value == "null" {
		return 0, nil
	}
	if iso, ok := strings.CutPrefix(value, "PT"); ok {
		// PT1M30S becomes 1m30s.
		return time.ParseDuration(strings.ToLower(iso))
	}
	if strings.Trim(value, "-.0123456789") != "" {
		return 0, fmt.Errorf("%.40q is not a number of seconds", value)
	}
	return time.ParseDuration(value + "s")
}
