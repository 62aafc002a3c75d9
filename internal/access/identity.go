package access

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Identity is the verified sender of a request.
type Identity struct {
	// Name has the form KIND:NAME, such as token:alice.
	Name string

	// Aliases are further names of the same identity, such as the groups of
	// a person. Rules can name them too.
	Aliases []string

	// Candidates are the names under which it may take part in elections.
	Candidates []string

	// Expires is the end of the credentials. Zero: they have none.
	Expires time.Time

	// Session is set if the credentials are in a cookie, which a browser
	// adds by itself.
	Session bool
}

// Authenticator verifies one kind of credentials.
type Authenticator interface {
	// Authenticate returns the sender of a request. It returns nil if the
	// request has no credentials of this kind, and an error that wraps
	// [ErrRefused] if they are invalid.
	Authenticate(r *http.Request) (*Identity, error)
}

// ErrRefused means that the credentials are invalid. Other errors of an
// [Authenticator] mean that they could not be verified now.
var ErrRefused = errors.New("the credentials are invalid")

// bearerToken returns the token of a request, or "". Browsers send it as the
// password of HTTP's basic authentication, with any user name.
func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(cmp.Or(r.Header["Authorization"]...), " ")
	if strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	_, password, _ := r.BasicAuth()
	return password
}

type identityKey struct{}

// WithIdentity returns a copy of ctx with the sender of a request.
func WithIdentity(ctx context.Context, id *Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, id)
}

// FromContext returns the sender of a request, or nil if none was verified.
func FromContext(ctx context.Context) *Identity {
	id, _ := ctx.Value(identityKey{}).(*Identity)
	return id
}

// has reports whether the identity has a name, which may end with *.
func (id *Identity) has(name string) bool {
	return match(name, id.Name) || slices.ContainsFunc(id.Aliases, func(alias string) bool { return match(name, alias) })
}

// MayBe reports whether the identity may act as a candidate.
func (id *Identity) MayBe(candidate string) bool { return slices.Contains(id.Candidates, candidate) }
