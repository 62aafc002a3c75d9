package foreign

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"encoding/json/jsontext"
	"encoding/json/v2"
)

// auditGroup is the API group of audit events. The text of each event contains
// it.
const auditGroup = "audit.k8s.io"

// maxWrappers limits how deeply an event may be nested in entries and texts.
// Each level copies the text once.
const maxWrappers = 8

var errWrappers = fmt.Errorf("it is wrapped more than %d times", maxWrappers)

// unwrapper extracts Kubernetes audit events from the envelopes that log
// collectors put around them. Docker, for example, writes
//
//	{"log":"{\"kind\":\"Event\",...}\n","stream":"stdout"}
//
// AKS and EKS have other envelopes, and envelopes may be nested. Instead of
// knowing each format, the unwrapper descends into every object, array and
// string that mentions auditGroup, and passes the events that it finds to log.
type unwrapper struct {
	log   *auditLog
	level int // number of entries and texts that enclose the current text

	// textSplitter reads the texts in the entries. Docker splits long
	// lines, so an event may continue in the same member of the next entry.
	textSplitter  *splitter
	next          *unwrapper     // gets the objects of textSplitter
	currentMember string         // name of the member that textSplitter read last
	currentText   jsontext.Value // its value
}

// hasPartialEvent reports whether an event began in an earlier string and has
// not ended yet.
func (u *unwrapper) hasPartialEvent() bool {
	return u.textSplitter != nil && u.textSplitter.depth > 0
}

// readObject handles a JSON object: an event, a list of events, or an envelope.
func (u *unwrapper) readObject(object []byte) error {
	// Fast path for an event exactly as the API server writes it.
	if bytes.HasPrefix(object, []byte(`{"kind":"Event","apiVersion":"`+auditGroup+`/`)) {
		return u.log.readLine(object, standalone)
	}

	var members map[string]jsontext.Value
	if err := json.Unmarshal(object, &members); err != nil {
		return fmt.Errorf("it is not an audit event: %w", err)
	}

	kind, version := textOf(members["kind"]), textOf(members["apiVersion"])
	switch {
	case kind == "EventList" && strings.HasPrefix(version, auditGroup+"/"):
		var items []jsontext.Value
		if err := json.Unmarshal(members["items"], &items); err != nil {
			return fmt.Errorf("the items of the EventList can't be read: %w", err)
		}
		for _, item := range items {
			if err := u.log.readLine(item, listItem); err != nil {
				return err
			}
		}
		return nil
	case members[azureTime] != nil:
		return u.log.readAzureRow(members)
	case kind != "" && version != "":
		// A Kubernetes object. readLine rejects it unless it is an audit event.
		return u.log.readLine(object, standalone)
	case textOf(members["stream"]) == "stderr": // the API server writes its audit log to stdout
		return nil
	case !u.hasPartialEvent() && !isAudit(object):
		u.log.noteOther(members)
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(members)) {
		if err := u.readValue(name, members[name]); err != nil {
			return err
		}
	}
	return nil
}

// readValue searches the value of an envelope's member for events.
func (u *unwrapper) readValue(name string, value jsontext.Value) error {
	// Docker splits a long audit event over several log lines. The later pieces
	// need not contain "audit.k8s.io", so they are recognized by having the
	// same JSON key as the first piece, at any depth.
	mayContinue := u.hasPartialEvent() && (value.Kind() != '"' || name == u.currentMember)
	if !isAudit(value) && !mayContinue {
		return nil
	}

	switch value.Kind() {
	case '{':
		if u.level == maxWrappers {
			return errWrappers
		}
		u.level++
		defer func() { u.level-- }()
		return u.readObject(value)
	case '[':
		var items []jsontext.Value
		if err := json.Unmarshal(value, &items); err != nil {
			return fmt.Errorf("its %s can't be read: %w", name, err)
		}
		for _, item := range items {
			if err := u.readValue(name, item); err != nil {
				return err
			}
		}
	case '"':
		return u.readText(name, value)
	}
	return nil
}

// readText treats the content of a string as a piece of a nested log.
func (u *unwrapper) readText(name string, value jsontext.Value) error {
	if u.level == maxWrappers {
		return errWrappers
	}
	if u.textSplitter == nil {
		u.next = &unwrapper{log: u.log, level: u.level + 1}
		u.textSplitter = &splitter{emit: u.next.readObject, truncated: func(entry []byte, line int) {
			if line == 0 {
				line = u.log.lineOf(u.currentText)
			}
			u.log.skipTruncated(entry, line)
		}}
	}

	u.currentMember, u.currentText = name, value
	if !u.hasPartialEvent() {
		u.textSplitter.hasPrefix = false // the string starts a new line
	}
	if err := u.textSplitter.readText([]byte(textOf(value))); err != nil {
		return fmt.Errorf("the text in %q is not an audit event: %w", name, err)
	}
	if u.hasPartialEvent() && u.textSplitter.startLine == 0 { // it began in this text
		u.textSplitter.startLine = u.log.lineOf(value)
	}
	return nil
}

// finish skips the last event within an entry if it is incomplete.
func (u *unwrapper) finish() error {
	if u.next == nil {
		return nil
	}
	return cmp.Or(u.textSplitter.dropObject(), u.next.finish())
}

// textOf returns a JSON string's text, or "" for other values.
func textOf(value jsontext.Value) (text string) {
	if value.Kind() != '"' || json.Unmarshal(value, &text) != nil {
		return ""
	}
	return text
}
