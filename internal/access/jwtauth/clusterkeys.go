package jwtauth

import (
	"context"
	"log/slog"
	"net/http"
	"strings"

	"github.com/leadership-journal/journald/internal/access"
)

// ClusterKeys verifies the tokens of service accounts with the cluster's public
// keys. Unlike [ServiceAccounts] it works while the API server is down, but it
// accepts the token of a deleted pod until that token expires.
type ClusterKeys struct {
	audience string
	issuer   issuer
	cache    tokenCache
}

// NewClusterKeys returns the authenticator for the API server at a URL. The
// client sends journald's own credentials.
//
// An API server may accept several issuers, but publishes only the first. The
// others must be in issuers: clusters can share their keys, so the signature
// alone does not tell that a token is from this one.
func NewClusterKeys(
	server string, client *http.Client, audience string, issuers []string, logger *slog.Logger,
) *ClusterKeys {
	fetch := func(ctx context.Context) (*issuerInfo, error) {
		info, err := discover(ctx, client, server)
		if err != nil {
			return nil, err
		}

		// Fetch the keys from the API server itself. The key URL in the
		// discovery document may name another host, which must not receive
		// journald's credentials.
		return info, info.readKeys(ctx, client, strings.TrimRight(server, "/")+"/openid/v1/jwks")
	}
	return &ClusterKeys{audience: audience, issuer: issuer{
		fetch: fetch, logger: logger, otherNames: issuers,
		advice: "; if the API server has several --service-account-issuer, list the others in auth.kubernetes.issuers",
	}}
}

// Authenticate implements [access.Authenticator].
func (k *ClusterKeys) Authenticate(r *http.Request) (*access.Identity, error) {
	token := access.BearerToken(r)
	if !isJWT(token) {
		return nil, nil
	}
	return k.cache.get(r.Context(), token, k.verify)
}

// verify checks a token that is not in the cache, and returns the identity of
// its service account.
func (k *ClusterKeys) verify(ctx context.Context, token string) (*access.Identity, error) {
	claims, err := unverifiedClaims(token)
	if err != nil {
		return nil, err
	}
	verified, err := k.issuer.verify(ctx, token, claims, k.audience)
	if err != nil {
		return nil, err
	}

	// A token that is bound to a pod names it in a private claim. For other
	// tokens the name stays empty.
	var podClaims struct {
		Kubernetes struct {
			Pod struct {
				Name string `json:"name"`
			} `json:"pod"`
		} `json:"kubernetes.io"`
	}
	if verified.Claims(&podClaims) != nil {
		return nil, access.Refusef("the claims of the token can't be read")
	}
	return accountIdentity(verified.Subject, podClaims.Kubernetes.Pod.Name, verified.Expiry)
}
