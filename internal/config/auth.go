package config

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
)

// Ways to verify the token of a service account.
const (
	VerifyByReview = "review" // ask the API server (TokenReview)
	VerifyByKeys   = "keys"   // check the signature with the cluster's keys
)

// OIDCAuth accepts the ID tokens of an OpenID Connect provider.
type OIDCAuth struct {
	// Issuer is the provider's URL. If it is empty, OIDC tokens are refused.
	Issuer      string `json:"issuer"`
	Audience    string `json:"audience"`    // the client ID of journald
	NameClaim   string `json:"nameClaim"`   // claim for oidc:NAME
	GroupsClaim string `json:"groupsClaim"` // claim for oidc-group:NAME
	CA          string `json:"ca"`          // PEM file that verifies the provider. Default: the system's CAs

	// Clients are other applications at the provider that may get tokens for
	// journald. A name may end with `*`.
	Clients []string `json:"clients"`

	// Redirect is the URL of /auth/callback as browsers reach it, including a proxy's
	// path. If it is empty, the web page has no sign-in.
	Redirect string `json:"redirect"`
	// ClientSecretFile is the path of the client's secret. A public client
	// has none.
	ClientSecretFile string   `json:"clientSecretFile"`
	Scopes           []string `json:"scopes"` // scopes of the sign-in, beside openid
}

func defaultAuth() Auth {
	return Auth{
		Kubernetes: KubernetesAuth{Verify: VerifyByReview},
		OIDC: OIDCAuth{
			NameClaim:   "email",
			GroupsClaim: "groups",
			Scopes:      []string{"email", "profile"},
		},
	}
}

// hasAuthenticator reports whether clients have a way to identify themselves.
func (c *Config) hasAuthenticator() bool {
	return cmp.Or(c.Auth.Tokens, c.Auth.Kubernetes.Audience, c.Auth.OIDC.Issuer, c.TLS.ClientCA) != ""
}

// limits validates auth.limits. Limits are counted for each identity, so they
// require authentication.
func (c *checker) limits() {
	limits := c.e.Auth.Limits
	c.require("auth.limits", len(limits) == 0 || c.e.HasIdentities(),
		"needs identities, such as auth.tokens")
	for i := range limits {
		if err := limits[i].Validate(); err != nil {
			c.fail(fmt.Sprintf("auth.limits[%d]", i), "%s", err)
		}
	}
}

// oidc validates auth.oidc. Its settings build on each other: issuer enables ID
// tokens, and redirect also enables the sign-in for browsers. A setting for a
// feature that is not enabled is reported rather than ignored.
func (c *checker) oidc() {
	o := &c.e.Auth.OIDC
	if o.Issuer == "" {
		c.require("auth.oidc.issuer", cmp.Or(o.Audience, o.Redirect, o.ClientSecretFile, o.CA) == "" && len(o.Clients) == 0,
			"is missing; it is the URL of the provider")
		return
	}

	c.httpsURL("auth.oidc.issuer", o.Issuer)
	c.require("auth.oidc.audience", o.Audience != "",
		"is missing; it is journald's client ID at the provider")
	c.require("auth.oidc.nameClaim", o.NameClaim != "", "is empty; it is a claim such as email or sub")

	if o.Redirect == "" {
		c.require("auth.oidc.clientSecretFile", o.ClientSecretFile == "",
			"is for the sign-in, which needs auth.oidc.redirect")
		return
	}
	c.httpsURL("auth.oidc.redirect", o.Redirect)
	c.require("auth.oidc.redirect", strings.HasSuffix(o.Redirect, "/auth/callback"),
		"does not end with /auth/callback")
}

// httpsURL checks a URL over which credentials travel.
func (c *checker) httpsURL(key, text string) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		c.fail(key, "is not a URL of the form https://HOST/PATH")
		return
	}

	allowsHTTP := c.e.Insecure || loopback(u.Hostname())
	c.require(key, u.Scheme == "https" || (u.Scheme == "http" && allowsHTTP),
		"must begin with https://, except on loopback or with insecure: true")
}
