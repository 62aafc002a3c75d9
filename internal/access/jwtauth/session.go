package jwtauth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/access"
)

// A browser's session is a cookie with the identity from its sign-in, signed with
// a key that all instances share. It ends when the ID token would, or with
// that key, which lasts for a day.
//
// The cookie must be small. By default nginx has 4,096 bytes for all headers of
// an answer, among them a Location of up to maxNextLength. Entra ID sends up to
// 200 groups of 36 characters. So groups that don't fit become short digests,
// which are compared with the names in the rules at each request.
const (
	sessionCookie    = "journald-session"
	maxSessionLength = 2700

	// Digests are keyed, so nobody can search for a group with the digest of
	// another. With 250 on each side, one pair in 4 billion sessions is equal.
	digestSize = 6
	maxDigests = 250
)

// The fields of the cookie, each in base64 and separated by dots.
const (
	fieldExpiry = iota
	fieldName
	fieldHint
	fieldAliases // separated by newlines
	fieldDigests // in place of the aliases
	fieldSignature
	sessionFields
)

// sessionKey signs the sessions for one provider and client.
type sessionKey []byte

func (k sessionKey) sum(purpose, text string) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(purpose + "\x00" + text))
	return mac.Sum(nil)
}

func (k sessionKey) digest(alias string) string { return string(k.sum("group", alias)[:digestSize]) }

// sessionKey returns the shared key, bound to the settings that give a name its
// meaning. With the client's secret in it, a copy of the data is not enough to
// make sessions.
func (o *OIDC) sessionKey(r *http.Request) (sessionKey, error) {
	shared, err := o.opts.SessionKey(r.Context())
	if err != nil {
		return nil, err
	}
	settings := []string{o.opts.Issuer, o.opts.Audience, o.opts.NameClaim}
	if o.opts.ClientSecret != nil {
		settings = append(settings, o.opts.ClientSecret())
	}
	return sessionKey(shared).sum("key", fmt.Sprintf("%q", settings)), nil
}

// encode returns the cookie for an identity. named are the patterns for groups
// in the configuration.
func (k sessionKey) encode(id *access.Identity, named []string) (string, error) {
	fields := make([]string, fieldSignature)
	fields[fieldExpiry] = strconv.FormatInt(id.Expires.Unix(), 10)
	fields[fieldName], fields[fieldHint] = id.Candidates[0], id.Hint
	fields[fieldAliases] = strings.Join(id.Aliases, "\n")
	if cookie := k.sign(fields); len(cookie) <= maxSessionLength {
		return cookie, nil
	}

	// The patterns that match now must be kept. The other groups fill the rest,
	// for rules that are added during the session. A group with a * is left out,
	// since it would pass for a pattern.
	kept := slices.DeleteFunc(slices.Clone(named), func(pattern string) bool { return !id.Matches(pattern) })
	for _, alias := range id.Aliases {
		if len(kept) < maxDigests && !strings.Contains(alias, "*") && !slices.Contains(kept, alias) {
			kept = append(kept, alias)
		}
	}
	fields[fieldAliases] = ""
	for _, name := range kept {
		fields[fieldDigests] += k.digest(name)
	}

	cookie := k.sign(fields)
	if len(cookie) > maxSessionLength {
		return "", access.Refusef("a session holds a name of 255 bytes and %d groups that the rules name; "+
			"have the provider send fewer groups, or name them by a pattern", maxDigests)
	}
	return cookie, nil
}

func (k sessionKey) sign(fields []string) string {
	var text strings.Builder
	for _, field := range fields {
		text.WriteString(base64.RawURLEncoding.EncodeToString([]byte(field)) + ".")
	}
	return text.String() + base64.RawURLEncoding.EncodeToString(k.sum("session", text.String()))
}

// decode returns the identity of a cookie. Of groups that are kept as digests it
// has those among named.
func (k sessionKey) decode(cookie string, named []string) (*access.Identity, error) {
	fields := strings.SplitN(cookie, ".", sessionFields)
	for i := range fields {
		field, _ := base64.RawURLEncoding.DecodeString(fields[i]) // a fault shows in the signature
		fields[i] = string(field)
	}
	if len(fields) != sessionFields || !hmac.Equal([]byte(cookie), []byte(k.sign(fields[:fieldSignature]))) {
		return nil, access.Refusef("the session is not one of this journald; sign in again")
	}

	expiry, _ := strconv.ParseInt(fields[fieldExpiry], 10, 64) // 0 has expired
	id := personIdentity(fields[fieldName], time.Unix(expiry, 0))
	if err := access.CheckExpiry("session", id.Expires); err != nil {
		return nil, err
	}
	id.Session, id.Hint = true, fields[fieldHint]
	id.IsUnverified = strings.HasPrefix(id.Hint, unverifiedHint)
	id.Aliases = strings.FieldsFunc(fields[fieldAliases], func(r rune) bool { return r == '\n' })

	digests := map[string]bool{}
	for digest := range slices.Chunk([]byte(fields[fieldDigests]), digestSize) {
		digests[string(digest)] = true
	}
	for _, pattern := range named {
		// A pattern as an alias matches itself, and wider patterns.
		if len(digests) > 0 && digests[k.digest(pattern)] {
			id.Aliases = append(id.Aliases, pattern)
		}
	}
	return id, nil
}

// Session returns the identity in the cookie of a request, or nil without one.
func (o *OIDC) Session(r *http.Request, control *access.Control) (*access.Identity, error) {
	cookie := o.cookie(r, sessionCookie)
	if cookie == "" {
		return nil, nil
	}
	key, err := o.sessionKey(r)
	if err != nil {
		return nil, err
	}
	return key.decode(cookie, namedGroups(control))
}

// namedGroups returns the names and patterns in the rules and limits that are
// about the provider's groups.
func namedGroups(c *access.Control) []string {
	var names []string
	for i := range c.Rules {
		names = append(names, c.Rules[i].To...)
	}
	for i := range c.Limits {
		names = append(names, c.Limits[i].To...)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, groupPrefix) })
	slices.Sort(names)
	return slices.Compact(names)
}
