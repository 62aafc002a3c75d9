package jwtauth

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/access"
)

// ServiceAccounts is an [access.Authenticator] for Kubernetes service account tokens.
// It submits each token to the API server in a TokenReview, and caches the
// result. Unlike [ClusterKeys] it notices that a token's pod has been deleted,
// but it can't verify tokens while the API server is down.
type ServiceAccounts struct {
	// Server is the URL of the API server, and Client sends requests with
	// journald's own credentials.
	Server string
	Client *http.Client

	// Audience is the audience for which a token must have been issued. It
	// keeps tokens that were meant for other services from being used here.
	Audience string

	cache       tokenCache
	initOnce    sync.Once
	reviewSlots chan struct{} // semaphore of size maxReviews, created by initOnce
}

// maxReviews limits the concurrent TokenReviews. It protects the API server,
// since any unauthenticated client can trigger one.
const maxReviews = 32

// Authenticate implements [access.Authenticator].
func (k *ServiceAccounts) Authenticate(r *http.Request) (*access.Identity, error) {
	token := access.BearerToken(r)
	if !isJWT(token) {
		return nil, nil
	}
	return k.cache.get(r.Context(), token, k.verify)
}

func (k *ServiceAccounts) verify(ctx context.Context, token string) (*access.Identity, error) {
	// Malformed and expired tokens are refused without a call to the API
	// server.
	claims, err := unverifiedClaims(token)
	if err == nil && claims.Expiry != nil {
		err = access.CheckExpiry("token", claims.Expiry.Time())
	}
	if err != nil {
		return nil, err
	}

	answer, err := k.review(ctx, token)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("the API server has not answered a TokenReview within %s", callTimeout)
	}
	if err != nil {
		return nil, fmt.Errorf("verify a token of a service account: %w", err)
	}

	// Authenticated alone is not enough. An authenticator in the API server
	// that ignores audiences accepts a token for any service, and then lists no
	// audience in the status.
	status := &answer.Status
	if !status.Authenticated || !slices.Contains(status.Audiences, k.Audience) {
		return nil, access.Refusef("Kubernetes does not accept the token for the audience %s", k.Audience)
	}
	pod := cmp.Or(status.User.Extra["authentication.kubernetes.io/pod-name"]...)
	return accountIdentity(status.User.Username, pod, claims.Expiry.Time())
}

// tokenReview is an object of the API authentication.k8s.io/v1.
type tokenReview struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Spec       struct {
		Token     string   `json:"token"`
		Audiences []string `json:"audiences"`
	} `json:"spec"`
	Status struct {
		Authenticated bool     `json:"authenticated"`
		Audiences     []string `json:"audiences"`
		User          struct {
			Username string              `json:"username"`
			Extra    map[string][]string `json:"extra"`
		} `json:"user"`
	} `json:"status,omitzero"`
}

// review asks the API server for the owner of a token.
func (k *ServiceAccounts) review(ctx context.Context, token string) (*tokenReview, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	k.initOnce.Do(func() { k.reviewSlots = make(chan struct{}, maxReviews) })
	select {
	case k.reviewSlots <- struct{}{}:
		defer func() { <-k.reviewSlots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	review := tokenReview{APIVersion: "authentication.k8s.io/v1", Kind: "TokenReview"}
	review.Spec.Token = token
	review.Spec.Audiences = []string{k.Audience}
	body, err := json.Marshal(&review)
	if err != nil {
		return nil, err
	}

	endpoint := strings.TrimRight(k.Server, "/") + "/apis/authentication.k8s.io/v1/tokenreviews"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := k.Client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusCreated {
		return nil, fmt.Errorf("the API server answered %s; "+
			"journald needs the right to create tokenreviews", response.Status)
	}
	var answer tokenReview
	err = json.UnmarshalRead(io.LimitReader(response.Body, maxResponseSize), &answer)
	if err != nil {
		return nil, fmt.Errorf("read the answer of the API server: %w", err)
	}
	return &answer, nil
}

// accountIdentity maps the user system:serviceaccount:NAMESPACE:ACCOUNT to the
// identity kubernetes:NAMESPACE/ACCOUNT. It may run in elections under the name
// of the account and, if the token is bound to a pod, under the pod's name.
func accountIdentity(user, pod string, expires time.Time) (*access.Identity, error) {
	name, ok := strings.CutPrefix(user, "system:serviceaccount:")
	if !ok {
		return nil, access.Refusef("the token is not that of a service account")
	}

	namespace, account, _ := strings.Cut(name, ":")
	id := &access.Identity{
		Name:       "kubernetes:" + namespace + "/" + account,
		Candidates: []string{account},
		Expires:    expires,
	}
	if pod != "" {
		id.Candidates = append(id.Candidates, pod)
	}
	return id, nil
}
