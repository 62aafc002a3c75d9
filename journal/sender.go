package journal

import (
	"bytes"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/jsonscan"
)

// PrincipalAttribute is the CloudEvents extension with the verified sender.
// Only journald sets it.
const PrincipalAttribute = "principal"

// Attribute returns the text of a CloudEvents extension. It is empty if the
// event has no such extension, or one of another type.
func (e *Event) Attribute(name string) string {
	if len(e.Extensions) == 0 {
		return ""
	}
	if principal, ok := onlyPrincipal(e.Extensions[1:]); ok {
		if name != PrincipalAttribute {
			return ""
		}
		return string(principal)
	}
	var all map[string]jsontext.Value
	var text string
	if json.Unmarshal(e.Extensions, &all) != nil || json.Unmarshal(all[name], &text) != nil {
		return ""
	}
	return text
}

// SetAttribute sets a CloudEvents extension, and keeps the others.
func (e *Event) SetAttribute(name, text string) error {
	if len(e.Extensions) == 0 && name == PrincipalAttribute && jsonscan.PlainLength([]byte(text)) == len(text) {
		e.Extensions = jsontext.Value("{" + principalMember + text + `"}`)
		return nil
	}
	all := map[string]jsontext.Value{}
	var err error
	if len(e.Extensions) > 0 {
		err = json.Unmarshal(e.Extensions, &all)
	}
	if err != nil || all == nil {
		return &FieldError{"event", "has extensions that are not a JSON object"}
	}
	if all[name], err = jsontext.AppendQuote(nil, text); err != nil {
		return &FieldError{name, "is not UTF-8"}
	}
	e.Extensions, err = json.Marshal(all, json.Deterministic(true))
	return err
}

// Principal returns the sender that journald has verified, or "".
func (e *Event) Principal() string { return e.Attribute(PrincipalAttribute) }

// Sender describes the sender for people: "token:alice (verified)", or "claimed
// by alice". It is empty for journald's own decisions.
func (e *Event) Sender() string {
	if name := e.Principal(); name != "" {
		return name + " (verified)"
	}
	if e.Data == nil || hasRole(e.Source, "projector/") {
		return ""
	}
	if o := OrderOf(e.Data); o != nil {
		return "claimed by " + o.Actor
	}
	return "claimed by " + e.Source
}

// SetActor replaces the actor of an order, also in a source that is derived from
// it. Other events stay as they are.
func (e *Event) SetActor(name string) {
	var actor *string
	if o := OrderOf(e.Data); o != nil {
		actor = &o.Actor
	} else if d, ok := e.Data.(*Withdraw); ok && d.Actor != "" {
		actor = &d.Actor
	} else {
		return
	}
	isDerived := e.Source == SourceOf(e.Data)
	if *actor = name; isDerived {
		e.Source = SourceOf(e.Data)
	}
}

const principalMember = `"` + PrincipalAttribute + `":"`

// onlyPrincipal returns the name if the rest of an object is "principal":"NAME"}
// without escapes. That is the usual case, and needs no JSON decoder.
func onlyPrincipal(rest []byte) (name []byte, ok bool) {
	name, ok = bytes.CutPrefix(rest, []byte(principalMember))
	n := jsonscan.PlainLength(name)
	return name[:n], ok && string(name[n:]) == `"}`
}

// cutPrincipal splits an envelope before its last member if that is the
// principal, and otherwise before its closing brace.
func cutPrincipal(text []byte) (before []byte, extensions jsontext.Value, closed bool) {
	before, closed = bytes.CutSuffix(text, []byte("}"))
	if !bytes.HasSuffix(before, []byte(`"`)) {
		return before, nil, closed
	}
	at := bytes.LastIndex(text, []byte(","+principalMember))
	if _, ok := onlyPrincipal(text[at+1:]); at < 0 || !ok {
		return before, nil, closed
	}
	extensions = bytes.Clone(text[at:])
	extensions[0] = '{'
	return text[:at], extensions, true
}
