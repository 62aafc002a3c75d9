package jwtauth

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/leadership-journal/journald/internal/access"
)

// OIDCOptions configure the identities of an OpenID Connect provider.
type OIDCOptions struct {
	Issuer      string // the provider's URL, exactly as its tokens state it
	Audience    string // journald's client ID
	NameClaim   string // the claim with the user's name, such as email
	GroupsClaim string // the claim with the user's groups

	// TrustsName accepts an email as the name even if the provider does not say that it has verified it.
	TrustsName bool

	// Clients are the other clients of the provider that may get tokens for
	// journald. A name may end with *.
	Clients []string

	// Redirect is the URL to which the provider sends a browser back after the
	// sign-in. If empty, browsers can't sign in, and cookies are ignored.
	Redirect string
	// ClientSecret returns the present secret. It is nil for a public client.
	ClientSecret func() string
	Scopes       []string // requested in addition to openid
	// SessionKey returns the secret that signs sessions, the same on all
	// instances. The sign-in needs it.
	SessionKey func(context.Context) ([]byte, error)

	Client *http.Client
	Logger *slog.Logger
}

// OIDC is the [access.Authenticator] for the ID tokens of an OpenID Connect provider.
// A program sends its token in the Authorization header. A browser signs in
// first (see [OIDC.BeginSignIn]), and then sends a session cookie.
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

// Authenticate implements [access.Authenticator]. It leaves the tokens of other
// issuers to the next authenticator.
func (o *OIDC) Authenticate(r *http.Request) (*access.Identity, error) {
	token := access.BearerToken(r)
	if !isJWT(token) {
		return nil, nil
	}
	return o.cache.get(r.Context(), token, o.verify)
}

// verify checks a token that is not in the cache. It returns (nil, nil) for the
// token of another issuer, such as Kubernetes.
func (o *OIDC) verify(ctx context.Context, token string) (*access.Identity, error) {
	stated, err := unverifiedClaims(token)
	if err != nil {
		return nil, err
	}
	if stated.Issuer != o.opts.Issuer {
		return nil, nil
	}

	verified, err := o.issuer.verify(ctx, token, stated, o.opts.Audience)
	if err != nil {
		return nil, err
	}
	c, err := claimsOf(verified)
	if err == nil {
		err = o.checkClient(c, verified.Audience)
	}
	if err != nil {
		return nil, err
	}
	return o.identity(c, verified.Expiry)
}

// claims are verified statements of the provider about a person.
type claims map[string]any

func claimsOf(token *oidc.IDToken) (c claims, err error) {
	if token.Claims(&c) != nil {
		return nil, access.Refusef("the claims of the token can't be read")
	}
	return c, nil
}

// checkClient refuses a token that another application has got. The audience does
// not tell: Keycloak lists there each client in which the person has a role.
//
// The client is in azp, or for access tokens in client_id (RFC 9068), cid (Okta)
// or appid (Entra ID). Without any of them it may be each of the audiences
// (OpenID Connect Core, section 3.1.3.7).
func (o *OIDC) checkClient(c claims, audiences []string) error {
	clients := audiences
	for _, name := range []string{"azp", "client_id", "cid", "appid"} {
		if client, ok := c[name].(string); ok && client != "" {
			clients = []string{client}
			break
		}
	}
	for _, client := range clients {
		isListed := slices.ContainsFunc(o.opts.Clients, func(pattern string) bool { return access.Match(pattern, client) })
		if client != o.opts.Audience && !isListed {
			return access.Refusef("the token is that of the application %.130q; send an ID token of the client %s, "+
				"or add the application to auth.oidc.clients", client, o.opts.Audience)
		}
	}
	return nil
}

const groupPrefix = "oidc-group:"

// unverifiedHint begins the hint of an identity whose name is unverified, by which a session remembers that.
const unverifiedHint = "the token lacks email_verified, so no rule for that address applies; " +
	"if people can't choose their address, set auth.oidc.nameClaim: email"

func personIdentity(name string, expires time.Time) *access.Identity {
	return &access.Identity{Name: "oidc:" + name, Candidates: []string{name}, Expires: expires}
}

// identity maps claims to the identity oidc:NAME, with an alias oidc-group:GROUP
// for each of the user's groups.
func (o *OIDC) identity(c claims, expires time.Time) (*access.Identity, error) {
	name, _ := c[o.opts.NameClaim].(string)
	if name == "" || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, access.Refusef("the token has no name in the claim %s; see auth.oidc.nameClaim and auth.oidc.scopes; "+
			"only the page's sign-in also asks the provider's UserInfo", o.opts.NameClaim)
	}
	if o.opts.NameClaim == "email" && isEmailUnverified(c) {
		return nil, access.Refusef("the provider has not verified the email address")
	}
	id := personIdentity(name, expires)

	// The claim may be a list of groups or a single one.
	groups, isList := c[o.opts.GroupsClaim].([]any)
	if !isList {
		groups = []any{c[o.opts.GroupsClaim]}
	}
	for _, group := range groups {
		if text, ok := group.(string); ok && !strings.ContainsFunc(text, unicode.IsControl) {
			id.Aliases = append(id.Aliases, groupPrefix+text)
		}
	}
	id.Hint = o.explainMissingGroups(c)
	if id.IsUnverified = o.opts.NameClaim == "email" && c["email_verified"] == nil && !o.opts.TrustsName; id.IsUnverified {
		id.Hint = strings.TrimSuffix(unverifiedHint+"; "+id.Hint, "; ")
	}
	return id, nil
}

// explainMissingGroups returns "" if the claims have groups. Above 200 groups
// Entra ID sends a reference to its own API in their place, or only hasgroups.
func (o *OIDC) explainMissingGroups(c claims) string {
	references, _ := c["_claim_names"].(map[string]any)
	switch name := o.opts.GroupsClaim; {
	case name == "" || c[name] != nil:
		return ""
	case references[name] != nil || c["hasgroups"] != nil:
		return "the provider has left out the groups, as Entra ID does above 200; " +
			"have it send only those that are assigned to the application"
	default:
		return "the provider has sent no groups in the claim " + name
	}
}

// isEmailUnverified reports whether the claim email_verified is present and not
// true. Some providers send the boolean as a string.
func isEmailUnverified(c claims) bool {
	verified, present := c["email_verified"]
	return present && verified != true && verified != "true"
}
