package export

import (
	"bytes"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/journal"
)

// redactor removes network addresses from records, so that an export can be
// shared. Each address gets a numbered placeholder, always the same one, so the
// history still makes sense:
//
//	"address":"10.0.0.1:80"              "address":"address-1"
//	"error":"dial 10.0.0.1:80: refused"  "error":"dial address-1: refused"
//
// Any nonempty JSON string named "address" is replaced, at any depth and even
// in an invalid event. In free text ("reason" and "error") the redactor
// replaces anything that looks like an address, and the hosts that it has
// learned from earlier addresses and failed DNS lookups. It makes a single
// pass, so it misses a bare host that it learns about only later.
//
// The names of candidates and components are kept, even if they are addresses
// or hosts, because records refer to each other by them. A message that is not
// JSON could have an address anywhere, so it is emptied.
type redactor struct {
	placeholders  map[string]string // by address
	hostsToRedact map[string]bool   // hosts that are replaced in free text, in lower case
	// namesToKeep has the groups, components, candidates and holders. They are
	// not replaced in free text.
	namesToKeep map[string]bool

	hostPattern     *regexp.Regexp // matches a word that may be a host
	dnsErrorPattern *regexp.Regexp // matches Go's error text for a failed DNS lookup
}

func newRedactor() *redactor {
	return &redactor{
		placeholders:    map[string]string{},
		hostsToRedact:   map[string]bool{},
		namesToKeep:     map[string]bool{},
		hostPattern:     regexp.MustCompile(`[\pL\pN_](?:[\pL\pN_.-]*[\pL\pN_])?`),
		dnsErrorPattern: regexp.MustCompile(`\blookup (?:([^\s:]+)(?: on \S+:\d+:|: no such host)|([^\s:]+\.[^\s:]+):)`),
	}
}

// redactRecord returns the record without its addresses, or nil if it has none.
func (d *redactor) redactRecord(r *journal.Record) *journal.Record {
	var raw []byte
	changed := len(r.Raw) > 0 // a message that is not JSON is emptied
	if isJSON(r) {
		d.namesToKeep[r.Event.Group] = true
		d.namesToKeep[r.Event.Component] = true
		raw, changed = d.redactJSON(r.Raw)
	}
	if !changed {
		return nil
	}

	redacted := journal.NewRecord(r.Sequence, r.Time, r.Subject, raw)
	return &redacted
}

// redactJSON returns JSON text without its addresses. The rest is unchanged.
func (d *redactor) redactJSON(text []byte) (out []byte, changed bool) {
	if !mayHaveAddress(text) {
		return nil, false
	}

	dec := jsontext.NewDecoder(bytes.NewReader(text))
	copied := 0 // text[:copied] has been transferred to out
	for {
		token, err := dec.ReadToken()
		if err != nil {
			break // the end of the text; it is valid JSON
		}
		if !isMemberName(dec, token) {
			continue
		}
		name := token.String() // copy the name: the next call of the decoder overwrites it
		if dec.PeekKind() != jsontext.KindString {
			continue
		}
		value, err := dec.ReadValue()
		if err != nil {
			continue
		}

		if redacted := d.redactedValue(name, value); redacted != nil {
			end := int(dec.InputOffset())
			out = append(out, text[copied:end-len(value)]...)
			out = append(out, redacted...)
			copied = end
			changed = true
		}
	}
	return append(out, text[copied:]...), changed
}

// isMemberName reports whether a token that was just read is the name of a
// member.
func isMemberName(dec *jsontext.Decoder, token jsontext.Token) bool {
	// Names and values alternate, so a name leaves an odd number of tokens.
	parent, length := dec.StackIndex(dec.StackDepth())
	return token.Kind() == jsontext.KindString && parent == jsontext.KindBeginObject && length%2 == 1
}

// mayHaveAddress is a quick test that spares most records from being parsed. A
// member's name could be spelled with \u escapes, so these count as a match.
func mayHaveAddress(text []byte) bool {
	for _, part := range []string{`ddress`, `"reason"`, `"error"`, `\u`} {
		if bytes.Contains(text, []byte(part)) {
			return true
		}
	}
	return false
}

// redactedValue returns the redacted value of a member as JSON, or nil if the
// value needs no change. It also learns the names and hosts that it sees.
func (d *redactor) redactedValue(name string, value jsontext.Value) []byte {
	switch name {
	case "address", "reason", "error", "candidate", "holder":
	default:
		return nil
	}

	raw, err := jsontext.AppendUnquote(nil, value)
	if err != nil {
		raw = value // unreachable: the decoder has read the value as a string
	}
	text := string(raw)

	var replaced string
	switch {
	case text == "":
		return nil
	case name == "candidate", name == "holder":
		d.namesToKeep[text] = true
		return nil
	case name == "address":
		d.addHost(text)
		replaced = d.placeholder(text)
	default:
		replaced = d.redactText(text)
	}
	if replaced == text {
		return nil
	}

	quoted, err := jsontext.AppendQuote(nil, replaced)
	if err != nil {
		return []byte(`""`) // invalid UTF-8
	}
	return quoted
}

// addHost adds the host of an address to those that redactText replaces.
func (d *redactor) addHost(address string) { d.hostsToRedact[strings.ToLower(hostOf(address))] = true }

// hostOf returns the host of a URL or of a host with an optional port and path.
// It returns no useful host for an IPv6 address; isAddress recognizes that by
// its form.
func hostOf(address string) string {
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	address, _, _ = strings.Cut(address, "/")
	host, _, _ := strings.Cut(address[strings.LastIndexByte(address, '@')+1:], ":")
	return strings.TrimRight(host, ".")
}

// placeholder returns the text that replaces an address or a host.
func (d *redactor) placeholder(address string) string {
	word, known := d.placeholders[address]
	if !known {
		word = "address-" + strconv.Itoa(len(d.placeholders)+1)
		d.placeholders[address] = word
	}
	return word
}

// redactText replaces the addresses and hosts in free text.
func (d *redactor) redactText(text string) string {
	for _, match := range d.dnsErrorPattern.FindAllStringSubmatch(text, -1) {
		d.addHost(match[1] + match[2]) // only one of the two groups matches
	}

	var out strings.Builder
	for text != "" {
		// Cut off the next word. Trailing punctuation is not part of it, as in
		// "dial 10.0.0.1:80: refused" and "10.0.0.1:80->10.0.0.2:80".
		end := strings.IndexAny(text, " \t\r\n\"'`()[]{}<>,;=|")
		if end < 0 {
			end = len(text)
		}
		word := strings.TrimRight(text[:end], ":.-")
		separator := text[len(word):min(end+1, len(text))]
		text = text[len(word)+len(separator):]

		switch {
		case d.isAddress(word):
			if strings.ContainsAny(word, "./") { // don't learn "exit" from "exit:1"
				d.addHost(word)
			}
			word = d.placeholder(word)
		case !d.namesToKeep[word]:
			word = d.hostPattern.ReplaceAllStringFunc(word, d.redactHost)
		}
		out.WriteString(word)
		out.WriteString(separator)
	}
	return out.String()
}

// redactHost returns the placeholder of a word if the word is a known host,
// else the word itself.
func (d *redactor) redactHost(word string) string {
	if host := strings.ToLower(word); d.hostsToRedact[host] && !d.namesToKeep[word] {
		return d.placeholder(host)
	}
	return word
}

// isAddress reports whether a word in free text is an address: a URL, an IP
// address or a host with a port, each with an optional path, or a text that was
// an address before. A bare host name is not an address.
func (d *redactor) isAddress(word string) bool {
	_, hasPlaceholder := d.placeholders[word]
	isKnown := hasPlaceholder && !d.namesToKeep[word] && strings.ContainsAny(word, ".:")
	if isKnown || strings.Contains(word, "://") {
		return true
	}

	word, _, _ = strings.Cut(word, "/")
	host := word
	if colon := strings.LastIndexByte(word, ':'); colon > 0 {
		if _, err := strconv.ParseUint(word[colon+1:], 10, 16); err == nil {
			host = word[:colon]
		}
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}

	// Requiring a letter rules out a time of day, such as 10:30.
	hasPort := host != word
	return hasPort && strings.ContainsFunc(host, unicode.IsLetter)
}
