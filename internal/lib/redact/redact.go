// Package redact hides passwords and other secrets in texts. Logs, error
// messages and the reasons of records pass through it.
//
// It matches patterns instead of parsing, because a malformed URL is especially
// likely to be quoted in an error. [URLs] hides only credentials, [Tokens] only
// secrets with an unmistakable form, and [Secrets] anything that looks like one:
//
//	URLs:    nats://bob:pw@host     ->  nats://***@host
//	Tokens:  T=ljt_abc              ->  T=***
//	Secrets: https://host/?sig=abc  ->  https://host/?sig=***
//	Secrets: password=abc           ->  password=***
package redact

import (
	"errors"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// mask is the text that replaces a secret.
const mask = "***"

var urlPattern = regexp.MustCompile(`[A-Za-z][A-Za-z0-9+.-]*://[^\s"'<>\\` + "`" + `]+`)

// URLs hides the credentials in all URLs of a text.
func URLs(text string) string { return hideURLs(text, false) }

func hideURLs(text string, hideQueries bool) string {
	if !strings.Contains(text, "://") {
		return text
	}
	return urlPattern.ReplaceAllStringFunc(text, func(match string) string {
		// A trailing colon is punctuation, as in "connect to nats://a:
		// refused".
		list, hasColon := strings.CutSuffix(match, ":")
		if hasColon {
			return hideServers(list, hideQueries) + ":"
		}
		return hideServers(list, hideQueries)
	})
}

// Servers hides the credentials in a comma-separated list of server URLs.
// Unlike [URLs] it also finds them in URLs without a scheme, and in invalid
// ones.
func Servers(list string) string { return hideServers(list, false) }

// hideServers hides the credentials in a comma-separated list of URLs and, if
// hideQueries is set, the values in their queries. A secret may itself contain
// a comma, so an entry of the list may be only a fragment of a URL.
func hideServers(list string, hideQueries bool) string {
	var hidden []string
	inQuery := false
	entries := strings.Split(list, ",")
	beforeAt := precedesAt(entries)
	for i, entry := range entries {
		if inQuery && !strings.Contains(entry, "://") {
			continue // the rest of a query value that contains a comma
		}

		scheme, rest, hasScheme := strings.Cut(entry, "://")
		if !hasScheme {
			scheme, rest = "", entry
		}
		rest = hideUser(scheme, rest, strings.Contains(list, "@"))
		if hideQueries {
			rest, inQuery = hideQuery(rest)
		}
		hasPath := strings.HasPrefix(scheme, "http") && strings.ContainsAny(rest, "/?#")
		if beforeAt[i] && !hasPath && !strings.Contains(rest, "@") {
			rest = mask
		}
		if hasScheme {
			rest = scheme + "://" + rest
		}
		hidden = append(hidden, rest)
	}
	return strings.Join(hidden, ",")
}

// precedesAt reports for each entry of a list whether an @ follows it before
// the next scheme. Such an entry may be part of a secret even if it looks like
// an address, as "bob:123" does in "bob:123,x@host".
func precedesAt(entries []string) []bool {
	precedes := make([]bool, len(entries))
	for i := len(entries) - 1; i > 0; i-- {
		if !strings.Contains(entries[i], "://") {
			precedes[i-1] = precedes[i] || strings.Contains(entries[i], "@")
		}
	}
	return precedes
}

// hideUser hides the credentials in rest, the part of a URL after the scheme.
// listHasUser tells whether there is an @ anywhere in the list that the URL
// comes from.
func hideUser(scheme, rest string, listHasUser bool) string {
	// A password may contain an @, so the credentials end at the last one.
	// But in http://host/a@b, that one belongs to the path.
	at := strings.LastIndexByte(rest, '@')
	pathStart := strings.IndexAny(rest, "/?#")
	mayBeInPath := strings.HasPrefix(scheme, "http") && 0 <= pathStart && pathStart < at
	if mayBeInPath && isAddress(rest[:pathStart]) {
		at = strings.LastIndexByte(rest[:pathStart], '@')
	}

	if at < 0 {
		// Splitting "bob:pass,word@host" at the comma leaves
		// "bob:pass", which has no @ and must still be hidden.
		if listHasUser && !isAddress(rest) {
			return mask
		}
		return rest
	}

	// A user without a password is a secret token in the URL of a NATS
	// server, but only a name in a URL such as pekko.tcp://flink@host:6123.
	mayBeToken := slices.Contains([]string{"", "http", "https", "nats", "tls", "ws", "wss"}, scheme)
	hasPassword := strings.Contains(rest[:at], ":")
	if !mayBeToken && !hasPassword {
		return rest
	}
	return mask + rest[at:]
}

// isAddress reports whether authority ends with a host and an optional numeric
// port. If not, it is probably "user:password", cut short at a slash or a comma
// in the password.
func isAddress(authority string) bool {
	host := authority[strings.LastIndexByte(authority, '@')+1:]
	port := host[strings.LastIndexByte(host, ':')+1:]
	hasNoPort := port == host || strings.HasSuffix(host, "]") // as in [::1]
	return hasNoPort || strings.Trim(port, "0123456789") == ""
}

// hideQuery hides the values in the query of a URL. It returns false if there
// is no query.
func hideQuery(rest string) (string, bool) {
	path, query, ok := strings.Cut(rest, "?")
	if !ok {
		return rest, false
	}
	parameters := strings.Split(query, "&")
	for i, p := range parameters {
		if name, _, ok := strings.Cut(p, "="); ok {
			parameters[i] = name + "=" + mask
		} else {
			parameters[i] = mask
		}
	}
	return path + "?" + strings.Join(parameters, "&"), true
}

// Error returns an error in which [URLs] has hidden the credentials. It wraps
// the original error.
func Error(err error) error {
	if err == nil {
		return nil
	}
	return &redacted{err: err}
}

// Request returns the error of an HTTP request with the secrets in its URL
// hidden.
func Request(err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		request.URL = Secrets(request.URL)
	}
	return err
}

type redacted struct{ err error }

// Error implements error.
func (r *redacted) Error() string { return URLs(r.err.Error()) }

// Unwrap returns the original error.
func (r *redacted) Unwrap() error { return r.err }

// Writer applies [URLs] and [Tokens] to a text before it writes it to W. Each
// secret must be written with a single call.
type Writer struct{ W io.Writer }

// Write implements [io.Writer].
func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.W, URLs(Tokens(string(text)))); err != nil {
		return 0, err
	}
	return len(text), nil
}
