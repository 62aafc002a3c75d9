package jwtauth

import (
	"context"
	"errors"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/leadership-journal/journald/internal/access"
)

// identifyAtSignIn returns the identity for the ID token of a sign-in, with the
// claims that the token lacks from the provider's UserInfo endpoint. In the code
// flow that is their place (OpenID Connect Core, section 5.4).
//
// Some providers keep journald from that endpoint, or have it on another host. So
// if it fails, a token with a name is enough.
func (o *OIDC) identifyAtSignIn(ctx context.Context, token *oidc.IDToken, tokens *oauth2.Token) (*access.Identity, error) {
	c, err := claimsOf(token)
	if err != nil {
		return nil, err
	}
	lacksVerification := o.opts.NameClaim == "email" && c["email_verified"] == nil
	if c[o.opts.NameClaim] != nil && c[o.opts.GroupsClaim] != nil && !lacksVerification {
		return o.identity(c, token.Expiry)
	}

	more, err := o.userInfo(ctx, tokens)
	switch {
	case err != nil && c[o.opts.NameClaim] == nil:
		return nil, err
	case err != nil:
		o.opts.Logger.WarnContext(ctx, "signing in with the claims of the ID token only", "error", err)
	case more != nil && more["sub"] != token.Subject: // section 5.3.2
		return nil, access.Refusef("the provider's UserInfo is about another person than its ID token")
	}
	for name, value := range more {
		if c[name] == nil {
			c[name] = value
		}
	}
	return o.identity(c, token.Expiry)
}

// userInfo returns nil if the provider has no such endpoint.
func (o *OIDC) userInfo(ctx context.Context, tokens *oauth2.Token) (claims, error) {
	info, err := o.issuer.current(ctx)
	if err != nil || info.UserInfoURL == "" {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, o.opts.Client), callTimeout)
	defer cancel()
	var c claims
	answer, err := info.NewProvider(ctx).UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err == nil {
		err = answer.Claims(&c)
	}
	if err != nil {
		// The error quotes the answer, which may echo the token.
		return nil, errors.New("ask the provider's UserInfo: " + strings.ReplaceAll(err.Error(), tokens.AccessToken, "…"))
	}
	return c, nil
}
