package jwtauth

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	// maxKeyAge is the time after which cached keys are fetched again.
	maxKeyAge = 5 * time.Minute

	// retryInterval replaces maxKeyAge after a failed fetch, so that a key that
	// was withdrawn during an outage is dropped soon after it.
	retryInterval = 15 * time.Second

	// refreshInterval is the minimum time between two fetches. It is also how
	// long a request waits for fresh keys before it falls back to stale ones.
	refreshInterval = time.Second

	// Limits for calls to an issuer or to the Kubernetes API server.
	callTimeout     = 5 * time.Second
	maxResponseSize = 1 << 20
)

// issuerInfo is the published metadata of an issuer, with its keys.
type issuerInfo struct {
	oidc.ProviderConfig
	keys oidc.StaticKeySet
}

// issuer verifies JSON Web Tokens against the public keys that their issuer
// publishes. It is safe for concurrent use.
//
// Issuers rotate their keys, so the cached set is fetched again when a request
// finds it older than maxKeyAge, or when no key matches a token. Since anybody
// can send such a token, only one fetch runs at a time, and fetches are at
// least refreshInterval apart. A failed fetch leaves the old keys in use.
//
// [oidc.RemoteKeySet] is not used, because it trusts a withdrawn key until it
// meets an unknown one, and calls the issuer for each forged token.
type issuer struct {
	fetch  func(context.Context) (*issuerInfo, error)
	logger *slog.Logger

	// otherNames are accepted in tokens beside the published name. The advice
	// follows the refusal of any other.
	otherNames []string
	advice     string

	mu        sync.Mutex    // protects the fields below
	info      *issuerInfo   // result of the last successful fetch, or nil
	err       error         // error of the last fetch, or nil
	fetchedAt time.Time     // end of the last fetch, even a failed one
	fetchDone chan struct{} // closed when the running fetch ends; nil if none runs
}

// current returns the metadata and keys, and tries to refresh them if they are
// stale. Once a fetch has succeeded, later calls never fail.
func (s *issuer) current(ctx context.Context) (*issuerInfo, error) {
	s.mu.Lock()
	info, age := s.info, time.Since(s.fetchedAt)
	maxAge := maxKeyAge
	if s.err != nil {
		maxAge = retryInterval
	}
	s.mu.Unlock()

	if info == nil {
		return s.refresh(ctx)
	}
	if age < maxAge {
		return info, nil
	}

	ctx, cancel := context.WithTimeout(ctx, refreshInterval)
	defer cancel()
	if newer, err := s.refresh(ctx); err == nil { // update logs the error
		info = newer
	}
	return info, nil
}

// refresh starts a fetch, or joins the running one, and waits for its result.
// Since callers share the fetch, it goes on even if ctx ends.
func (s *issuer) refresh(ctx context.Context) (*issuerInfo, error) {
	s.mu.Lock()
	if s.fetchDone == nil {
		s.fetchDone = make(chan struct{})
		go s.update(context.WithoutCancel(ctx), s.fetchedAt.Add(refreshInterval))
	}
	done := s.fetchDone
	s.mu.Unlock()

	select {
	case <-done:
	case <-ctx.Done():
		return nil, fmt.Errorf("read the keys of the issuer: %w", ctx.Err())
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	return s.info, s.err
}

// update waits until notBefore, fetches the metadata and keys, and wakes the
// callers of refresh. Of consecutive failures only the first is logged.
func (s *issuer) update(ctx context.Context, notBefore time.Time) {
	sleep.For(ctx, time.Until(notBefore))
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	info, err := s.fetch(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.info, s.err = info, nil
	} else {
		if s.err == nil {
			s.logger.ErrorContext(ctx, "keys of the issuer not read; those from before stay valid",
				"error", err)
		}
		s.err = fmt.Errorf("read the keys of the issuer: %w", err)
	}

	close(s.fetchDone)
	s.fetchDone = nil
	s.fetchedAt = time.Now()
}

// verify checks the claims and the signature of a token.
func (s *issuer) verify(
	ctx context.Context, token string, claims *jwt.Claims, audience string,
) (*oidc.IDToken, error) {
	if err := checkClaims(claims, audience); err != nil {
		return nil, err
	}
	config := &oidc.Config{ClientID: audience, SupportedSigningAlgs: algorithms[string]()}

	// Try the cached keys first. If none matches, the issuer may have rotated
	// its keys, so try once more with fresh ones.
	for _, getKeys := range []func(context.Context) (*issuerInfo, error){s.current, s.refresh} {
		info, err := getKeys(ctx)
		if err != nil {
			return nil, err
		}
		if claims.Issuer != info.IssuerURL && !slices.Contains(s.otherNames, claims.Issuer) {
			return nil, access.Refusef("the token is not from the issuer %s%s", info.IssuerURL, s.advice)
		}
		verifier := oidc.NewVerifier(claims.Issuer, &info.keys, config)
		if verified, err := verifier.Verify(ctx, token); err == nil {
			return verified, nil
		}
	}
	return nil, access.Refusef("no key of the issuer matches the signature of the token")
}

// discover fetches the OpenID Connect discovery document of the issuer at base.
// The result has no keys yet.
func discover(ctx context.Context, client *http.Client, base string) (*issuerInfo, error) {
	info := &issuerInfo{}
	address := strings.TrimRight(base, "/") + "/.well-known/openid-configuration"
	return info, getJSON(ctx, client, address, &info.ProviderConfig)
}

// readKeys fetches a JSON Web Key Set, and adds its public signing keys to
// info. Keys are decoded one by one, so that those of an unknown type can be
// skipped, as RFC 7517 recommends.
func (info *issuerInfo) readKeys(ctx context.Context, client *http.Client, address string) error {
	var set struct {
		Keys []jsontext.Value `json:"keys"`
	}
	if err := getJSON(ctx, client, address, &set); err != nil {
		return err
	}

	for _, text := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(text) == nil && key.IsPublic() && key.Use != "enc" {
			info.keys.PublicKeys = append(info.keys.PublicKeys, key.Key)
		}
	}
	return nil
}

func getJSON(ctx context.Context, client *http.Client, address string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answered %s", address, response.Status)
	}
	if err := json.UnmarshalRead(io.LimitReader(response.Body, maxResponseSize), into); err != nil {
		return fmt.Errorf("read %s: %w", address, err)
	}
	return nil
}
