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
	Issuer      string
	Audience    string // journald's client ID
	NameClaim   string
	GroupsClaim string

	// Redirect is the URL of the callback for browsers. Empty: no sign-in.
	Redirect     string
	ClientSecret string   // empty for a public client
	Scopes       []string // beside openid

	Client *http.Client
	Logger *slog.Logger
}

// OIDC identifies people by their ID tokens.
type OIDC struct {
	opts   OIDCOptions
	issuer issuer
	cache  tokenCache
}

// NewOIDC returns the authenticator for a provider. It first asks the provider
// when a token comes, so journald also starts while the provider is down.
func NewOIDC(opts OIDCOptions) *OIDC {
	o := &OIDC{opts: opts}
	o.issuer = issuer{read: o.readIssuer, logger: opts.Logger}
	return o
}

func (o *OIDC) readIssuer(ctx context.Context) (*issuerInfo, error) {
	info, err := discover(ctx, o.opts.Client, o.opts.Issuer)
	if err != nil {
		return nil, err
	}
	if info.IssuerURL != o.opts.Issuer {
		return nil, fmt.Errorf("the provider calls itself %q, and auth.oidc.issuer is %q", info.IssuerURL, o.opts.Issuer)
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
		id = new(*id)
		id.Session = true
	}
	return id, err
}

func (o *OIDC) verify(ctx context.Context, token string) (*Identity, error) {
	claims, err := unverifiedClaims(token)
	if err != nil || claims.Issuer != o.opts.Issuer {
		return nil, err
	}
	verified, err := o.issuer.verify(ctx, token, claims, o.opts.Audience)
	if err != nil {
		return nil, err
	}
	return o.identity(verified)
}

func (o *OIDC) identity(token *oidc.IDToken) (*Identity, error) {
	var claims map[string]any
	if token.Claims(&claims) != nil {
		return nil, refused("the claims of the token can't be read")
	}
	name, _ := claims[o.opts.NameClaim].(string)
	if name == "" || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, refused("the token has no name in the claim %s; see auth.oidc.nameClaim", o.opts.NameClaim)
	}
	// Some providers write the boolean as a text.
	if v, ok := claims["email_verified"]; ok && o.opts.NameClaim == "email" && v != true && v != "true" {
		return nil, refused("the provider has not verified the email address")
	}
	id := &Identity{Name: "oidc:" + name, Candidates: []string{name}, Expires: token.Expiry}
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
