package access

import "net/http"

// Control decides on requests. It is not changed after its creation.
type Control struct {
	Authenticators []Authenticator
	Rules          Rules
	Limits         Limits
}

// SignIn returns the provider with which browsers sign in, or nil. The receiver
// may be nil.
func (c *Control) SignIn() *OIDC {
	if c == nil {
		return nil
	}
	for _, a := range c.Authenticators {
		if o, ok := a.(*OIDC); ok && o.opts.Redirect != "" {
			return o
		}
	}
	return nil
}

// Identify returns the sender of a request, or nil if the request has no
// credentials. The errors are those of [Authenticator].
func (c *Control) Identify(r *http.Request) (*Identity, error) {
	// A request from within this process has its sender already.
	if id := FromContext(r.Context()); id != nil {
		return id, nil
	}
	for _, a := range c.Authenticators {
		if id, err := a.Authenticate(r); id != nil || err != nil {
			return id, err
		}
	}
	if bearerToken(r) != "" {
		return nil, refused("the token is incomplete, or of a kind or an issuer that is not configured")
	}
	return nil, nil
}

// Allows reports whether a sender, which may be nil, has a right. A nil Control
// allows everything.
func (c *Control) Allows(id *Identity, v Verb, group, component string) bool {
	return c == nil || id != nil && c.Rules.Allow(id, v, group, component) != nil
}
