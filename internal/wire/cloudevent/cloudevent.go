// Package cloudevent converts the forms in which the SDKs of CloudEvents send an
// event, over HTTP or NATS, to the one form that the journal stores: structured
// mode, with the data as JSON.
package cloudevent

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/journal"
)

// IsBinary reports whether a request has a CloudEvent in binary mode: the
// attributes in headers, and the data as the body. SDKs send it by default.
func IsBinary(h http.Header) bool {
	if strings.HasPrefix(strings.ToLower(h.Get("Content-Type")), "application/cloudevents") {
		return false
	}
	return h.Get("Ce-Specversion") != "" || h.Get("Ce-Type") != "" || h.Get("Ce-Id") != ""
}

// FromBinary converts a CloudEvent from binary mode to structured
// mode, which is one JSON object, so that a single decoder serves both. For
// example, the header "Ce-Id: 7" and the body {"a":1} become
//
//	{"data":{"a":1},"id":"7"}
func FromBinary(h http.Header, data []byte) ([]byte, error) {
	data, err := utf8text.Clean(data)
	if err != nil {
		return nil, invalidData(err.Error())
	}

	members := map[string]any{}
	for name, values := range h {
		if attribute, ok := strings.CutPrefix(name, "Ce-"); ok {
			members[strings.ToLower(attribute)] = decodeHeaderValue(values[0])
		}
	}
	if at, ok := members["time"].(string); ok {
		members["time"] = strings.ToUpper(at) // RFC 3339 allows t and z
	}

	if len(data) > 0 {
		if !jsontext.Value(data).IsValid() {
			return nil, invalidData("is not JSON")
		}
		members["data"] = jsontext.Value(data)
	}
	return json.Marshal(members, json.Deterministic(true))
}

func invalidData(problem string) error {
	return &journal.FieldError{Field: "data", Problem: problem}
}

// decodeHeaderValue decodes the value of an attribute: it may be quoted, and is
// percent-encoded (HTTP Protocol Binding for CloudEvents 1.0.2, 3.1.3.2).
func decodeHeaderValue(value string) string {
	if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
		var b strings.Builder
		escaped := false
		for _, c := range []byte(value[1 : len(value)-1]) {
			if c == '\\' && !escaped {
				escaped = true
				continue
			}
			escaped = false
			b.WriteByte(c)
		}
		value = b.String()
	}

	// A value that is not valid percent-encoding is taken literally.
	if text, err := url.PathUnescape(value); err == nil {
		return strings.ToValidUTF8(text, "\uFFFD")
	}
	return value
}

// DecodeBase64 replaces the member data_base64 of a CloudEvent with the
// decoded JSON in data. SDKs use data_base64 if they were given the payload as
// bytes. An event without that member is returned unchanged.
func DecodeBase64(text []byte) ([]byte, error) {
	if !bytes.Contains(text, []byte(`"data_base64"`)) {
		return text, nil
	}
	var members map[string]jsontext.Value
	if err := json.Unmarshal(text, &members); err != nil || members["data_base64"] == nil {
		return text, nil //nolint:nilerr // decoding the event reports the error
	}

	var encoded string
	if err := json.Unmarshal(members["data_base64"], &encoded); err != nil {
		return nil, &journal.FieldError{Field: "data_base64", Problem: "is not a text"}
	}
	data, err := base64.StdEncoding.DecodeString(encoded)
	switch {
	case err != nil:
		return nil, &journal.FieldError{Field: "data_base64", Problem: "is not base64"}
	case members["data"] != nil:
		return nil, &journal.FieldError{
			Field:   "data_base64",
			Problem: "cannot be combined with data; send one of them",
		}
	case !jsontext.Value(data).IsValid():
		return nil, &journal.FieldError{Field: "data_base64", Problem: "does not contain JSON"}
	}

	delete(members, "data_base64")
	members["data"] = data
	return json.Marshal(members, json.Deterministic(true))
}

// Advice names the form of an unreadable record and the remedy, if it has reached
// the stream without a conversion. Otherwise it returns "". The text has nothing
// of the record's content.
//
// Such a record can't take effect later, since exports and hashes lack its
// headers, and stored views have it as parked.
func Advice(r *journal.Record) string {
	var members map[string]jsontext.Value
	kind := r.Subject[strings.LastIndexByte(r.Subject, '.')+1:]
	switch {
	case r.Err == nil || !slices.Contains(journal.PublicKinds(), kind) || json.Unmarshal(r.Raw, &members) != nil:
		return ""
	case members["data_base64"] != nil && members["data"] == nil:
		return "it has data_base64: give the SDK the data as an object and not as bytes, or send it over HTTP"
	case members["specversion"] != nil || members["data"] != nil:
		return ""
	case members["kind"] != nil:
		return "it has the short form: send it over HTTP, or as a CloudEvent in structured mode"
	}
	return "it has only data, as in binary mode: send it in structured mode (in Go, binding.WithForceStructured), or over HTTP"
}
