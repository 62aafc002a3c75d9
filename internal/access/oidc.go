package access

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
)

// OIDCOptions configure the identities of an OpenID Connect provider.
type OIDCOptions struct {
	Issuer      string // the provider's URL, exactly as its tokens state it
	Audience    string // journald's client ID
	NameClaim   string // the claim with the user's name, such as email
	GroupsClaim string // the claim with the user's groups

	// Redirect is the URL to which the provider sends a browser back after the
	// sign-in. If empty, browsers can't sign in, and cookies are ignored.
	Redirect     string
	ClientSecret string   // empty for a public client
	Scopes       []string // requested in addition to openid

	Client *http.Client
	Logger *slog.Logger
}

// OIDC is the [Authenticator] for the ID tokens of an OpenID Connect provider.
// A program sends its token in the Authorization header. A browser signs in
// first (see [OIDC.BeginSignIn]), and then sends the token in session cookies.
type OIDC struct {
	opts   OIDCOptions
	issuer issuer
	cache  tokenCache
}

// NewOIDC returns the authenticator for a provider. The provider is not
// contacted until it is needed, so journald can start while it is down.
func NewOIDC(opts OIDCOptions) *OIDC {
	o := &OIDC{opts: opts}
	o.issuer = issuer{fetch: o.readIssuer, logger: opts.Logger}
	return o
}

// readIssuer fetches the provider's discovery document and signing keys.
func (o *OIDC) readIssuer(ctx context.Context) (*issuerInfo, error) {
	info, err := discover(ctx, o.opts.Client, o.opts.Issuer)
	if err != nil {
		return nil, err
	}
	if info.IssuerURL != o.opts.Issuer {
		return nil, fmt.Errorf("the provider calls itself %q, and auth.oidc.issuer is %q",
			info.IssuerURL, o.opts.Issuer)
	}
	return info, info.readKeys(ctx, o.opts.Client, info.JWKSURL)
}

// Authenticate implements [Authenticator]. It leaves the tokens of other
// issuers to the next authenticator.
func (o *OIDC) Authenticate(r *http.Request) (*Identity, error) {
	token, isSession := bearerToken(r), false
	if token == "" && o.opts.Redirect != "" {
		token, isSession = o.sessionToken(r), true
	}
	if !isJWT(token) {
		return nil, nil
	}

	id, err := o.cache.get(r.Context(), token, o.verify)
	if id != nil && isSession {
		// The cached identity is shared with other requests, so mark a copy.
		id = new(*id)
		id.Session = true
	}
	return id, err
}

// verify checks a token that is not in the cache. It returns (nil, nil) for the
// token of another issuer, such as Kubernetes.
func (o *OIDC) verify(ctx context.Context, token string) (*Identity, error) {
	claims, err := unverifiedClaims(token)
	if err != nil {
		return nil, err
	}
	if claims.Issuer != o.opts.Issuer {
		return nil, nil
	}

	verified, err := o.issuer.verify(ctx, token, claims, o.opts.Audience)
	if err != nil {
		return nil, err
	}
	return o.identity(verified)
}

// identity maps a verified token to the identity oidc:NAME, with an alias
// oidc-group:GROUP for each of the user's groups.
func (o *OIDC) identity(token *oidc.IDToken) (*Identity, error) {
	var claims map[string]any
	if token.Claims(&claims) != nil {
		return nil, refused("the claims of the token can't be read")
	}

	name, _ := claims[o.opts.NameClaim].(string)
	if name == "" || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, refused("the token has no name in the claim %s; see auth.oidc.nameClaim",
			o.opts.NameClaim)
	}
	if o.opts.NameClaim == "email" && isEmailUnverified(claims) {
		return nil, refused("the provider has not verified the email address")
	}
	id := &Identity{Name: "oidc:" + name, Candidates: []string{name}, Expires: token.Expiry}

	// The claim may be a list of groups or a single one.
	groups, isList := claims[o.opts.GroupsClaim].([]any)
	if !isList {
		groups = []any{claims[o.opts.GroupsClaim]}
	}
	for _, group := range groups {
		if text, ok := group.(string); ok {
			id.Aliases = append(id.Aliases, "oidc-group:"+text)
		}
	}
	return id, nil
}

// isEmailUnverified reports whether the claim email_verified is present and not
// true. Some providers send the boolean as a string.
func isEmailUnverified(claims map[string]any) bool {
	verified, present := claims["email_verified"]
	return present && verified != true && verified != "true"
}
