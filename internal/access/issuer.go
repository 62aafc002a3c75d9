package access

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/sleep"
)

const (
	// keysTime is the age at which the keys of an issuer are read again.
	keysTime = 5 * time.Minute
	// refreshInterval is the minimum time between two reads. It is also
	// the time for which a request waits for newer keys than the old ones.
	refreshInterval = time.Second

	callTimeout     = 5 * time.Second
	maxResponseSize = 1 << 20
)

// issuerInfo is the published metadata of an issuer, with its keys.
type issuerInfo struct {
	oidc.ProviderConfig
	keys oidc.StaticKeySet
}

// issuer verifies tokens with the keys that their issuer publishes.
//
// It does not use [oidc.RemoteKeySet], which trusts a withdrawn key until it
// meets an unknown one, and asks the issuer for each forged token.
type issuer struct {
	read   func(context.Context) (*issuerInfo, error)
	logger *slog.Logger

	mu      sync.Mutex
	info    *issuerInfo // of the last successful read
	err     error       // of the last read
	readAt  time.Time
	reading chan struct{} // closed when the running read ends; nil: none
}

// current returns the metadata. While the issuer is unreachable, that from
// before stays in use.
func (s *issuer) current(ctx context.Context) (*issuerInfo, error) {
	s.mu.Lock()
	info, age := s.info, time.Since(s.readAt)
	s.mu.Unlock()
	if info == nil {
		return s.refresh(ctx)
	}
	if age < keysTime {
		return info, nil
	}
	ctx, cancel := context.WithTimeout(ctx, refreshInterval)
	defer cancel()
	if newer, err := s.refresh(ctx); err == nil { // update logs the error
		info = newer
	}
	return info, nil
}

// refresh waits for the next read, which concurrent callers share.
func (s *issuer) refresh(ctx context.Context) (*issuerInfo, error) {
	s.mu.Lock()
	if s.reading == nil {
		s.reading = make(chan struct{})
		go s.update(context.WithoutCancel(ctx), s.readAt.Add(refreshInterval))
	}
	done := s.reading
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

func (s *issuer) update(ctx context.Context, notBefore time.Time) {
	sleep.For(ctx, time.Until(notBefore))
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	info, err := s.read(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.info, s.err = info, nil
	} else {
		if s.err == nil {
			s.logger.ErrorContext(ctx, "keys of the issuer not read; those from before stay valid", "error", err)
		}
		s.err = fmt.Errorf("read the keys of the issuer: %w", err)
	}
	close(s.reading)
	s.readAt, s.reading = time.Now(), nil
}

// verify checks the claims and the signature of a token.
func (s *issuer) verify(ctx context.Context, token string, claims *jwt.Claims, audience string) (*oidc.IDToken, error) {
	if err := checkClaims(claims, audience); err != nil {
		return nil, err
	}
	config := &oidc.Config{ClientID: audience, SupportedSigningAlgs: algorithms[string]()}
	// The second attempt is for a key that is newer than the known ones.
	for _, get := range []func(context.Context) (*issuerInfo, error){s.current, s.refresh} {
		info, err := get(ctx)
		if err != nil {
			return nil, err
		}
		if claims.Issuer != info.IssuerURL {
			return nil, refused("the token is not from the issuer %s", info.IssuerURL)
		}
		if verified, err := oidc.NewVerifier(info.IssuerURL, &info.keys, config).Verify(ctx, token); err == nil {
			return verified, nil
		}
	}
	return nil, refused("no key of the issuer matches the signature of the token")
}

// discover reads the metadata below a URL.
func discover(ctx context.Context, client *http.Client, base string) (*issuerInfo, error) {
	info := &issuerInfo{}
	address := strings.TrimRight(base, "/") + "/.well-known/openid-configuration"
	return info, getJSON(ctx, client, address, &info.ProviderConfig)
}

// readKeys reads a JSON Web Key Set. It skips keys of unknown types, as RFC
// 7517 asks.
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
