// Package jwtauth authenticates JSON Web Tokens: those of an OpenID Connect
// provider, with its sign-in, and those of Kubernetes service accounts. It is
// apart from package access so that only the server links its libraries.
package jwtauth

import (
	"cmp"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/leadership-journal/journald/internal/access"
)

// maxClockSkew is the time by which the clock of an issuer may be ahead.
const maxClockSkew = time.Minute

// isJWT reports whether a token has the shape of a JSON Web Token.
func isJWT(token string) bool { return strings.Count(token, ".") == 2 }

// algorithms returns the accepted signature algorithms. All are asymmetric,
// since journald has only an issuer's public keys. It is generic because
// go-jose and go-oidc use different string types.
func algorithms[T ~string]() []T {
	return []T{
		"RS256", "RS384", "RS512",
		"PS256", "PS384", "PS512",
		"ES256", "ES384", "ES512",
		"EdDSA",
	}
}

// unverifiedClaims decodes the claims of a token without checking its
// signature. They may be forged: they are enough to reject a token, but never
// to accept one.
func unverifiedClaims(token string) (*jwt.Claims, error) {
	var claims jwt.Claims
	parsed, err := jwt.ParseSigned(token, algorithms[jose.SignatureAlgorithm]())
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&claims) != nil {
		return nil, access.Refusef("the token is incomplete, " +
			"or not a JSON Web Token with an asymmetric signature")
	}
	return &claims, nil
}

// checkClaims refuses a token that is for another audience, is not yet valid,
// has expired, or never expires. Clock skew is tolerated at the start of the
// validity period only.
func checkClaims(c *jwt.Claims, audience string) error {
	if !c.Audience.Contains(audience) {
		return access.Refusef("the token is not for the audience %s", audience)
	}
	if c.Expiry == nil {
		return access.Refusef("the token has no expiry")
	}

	now := time.Now()
	validFrom := cmp.Or(c.NotBefore, c.IssuedAt).Time() // zero if both are missing
	if validFrom.After(now.Add(maxClockSkew)) {
		return access.Refusef("the token is valid from %s, and journald's clock shows %s; check both clocks",
			formatTime(validFrom), formatTime(now))
	}
	return access.CheckExpiry("token", c.Expiry.Time())
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
