package node

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/access/jwtauth"
	"github.com/leadership-journal/journald/internal/access/keyfile"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backends"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/reread"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/nats/sessionkey"
	"github.com/leadership-journal/journald/internal/server"
)

// enableTLS wraps the listener of the HTTP API in TLS. It does nothing if no
// certificate is configured.
func (n *Node) enableTLS() error {
	if err := n.openTLS(); err != nil || n.tls == nil {
		return err
	}
	n.listener = server.NewTLSListener(n.listener.(*net.TCPListener), n.tls.Config())
	return nil
}

// openTLS sets n.tls, if a certificate is configured and it is not set yet.
func (n *Node) openTLS() (err error) {
	settings := &n.effective.TLS
	if settings.Cert == "" || n.tls != nil {
		return nil
	}

	files := tlsfile.ServerFiles{
		Certificate: settings.Cert,
		Key:         settings.Key,
		ClientCA:    settings.ClientCA,
	}
	if n.tls, err = files.Open(n.logger); err != nil {
		return misconfigured(fmt.Errorf("tls: %w", err))
	}
	n.credentials["tls"] = n.tls.Err
	return nil
}

// watchClientTLS adds the files with which journald connects to others to
// n.credentials.
func (n *Node) watchClientTLS() {
	clients := backendTLS(&n.effective.Config)
	clients["auth.oidc.ca"] = config.TLS{CA: n.effective.Auth.OIDC.CA}
	for key, t := range clients {
		if t != (config.TLS{}) {
			n.credentials[key] = tlsfile.Files{CA: t.CA, Certificate: t.Cert, Key: t.Key}.Watch(n.logger)
		}
	}
}

// checkCredentials returns an error if a file with credentials can't be read.
func (n *Node) checkCredentials() error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(n.credentials)) {
		if err := n.credentials[key](); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
	}
	if len(errs) > 0 {
		return fmt.Errorf("%w: %w", api.ErrCredentialFiles, errors.Join(errs...))
	}
	return nil
}

// openAuthenticators sets up access control for the server. It creates an
// authenticator for each configured kind of credentials: client certificates,
// static tokens, OIDC and Kubernetes service accounts. If none is configured,
// access control stays off and every request is allowed.
//
// The order matters. A request is offered to the authenticators in turn, and
// the first one that recognizes its credentials accepts or rejects it.
func (n *Node) openAuthenticators() error {
	if !n.effective.HasIdentities() {
		return nil
	}
	n.authenticators = slices.Clone(n.config.Authenticators)
	if n.effective.TLS.ClientCA != "" {
		n.authenticators = append(n.authenticators, access.Certificates{Verify: n.tls.VerifyClient})
	}
	if path := n.effective.Auth.Tokens; path != "" {
		tokens, err := access.OpenTokens(path, n.logger)
		if err != nil {
			return misconfigured(fmt.Errorf("auth.tokens: %w", err))
		}
		n.authenticators = append(n.authenticators, tokens)
		n.credentials["auth.tokens"] = tokens.Err
	}

	// OIDC must precede Kubernetes. Otherwise the token of a person could be
	// sent to the Kubernetes API server for review.
	if c := &n.effective.Auth.OIDC; c.Issuer != "" {
		provider, err := n.openOIDC(c)
		if err != nil {
			return misconfigured(fmt.Errorf("auth.oidc: %w", err))
		}
		n.authenticators = append(n.authenticators, provider)
	}

	if n.effective.Auth.Kubernetes.Audience != "" {
		accounts, err := openServiceAccounts(n.effective, n.logger)
		if err != nil {
			return misconfigured(fmt.Errorf("auth.kubernetes: %w", err))
		}
		n.authenticators = append(n.authenticators, accounts)
	}
	n.setRules(n.effective)
	return nil
}

// openOIDC returns the authenticator for tokens of an OpenID Connect provider.
func (n *Node) openOIDC(c *config.OIDCAuth) (*jwtauth.OIDC, error) {
	tlsConfig, err := tlsfile.Files{CA: c.CA}.Load()
	if err != nil {
		return nil, err
	}

	transport := tlsfile.NewTransport(http.DefaultTransport.(*http.Transport), tlsConfig)
	opts := jwtauth.OIDCOptions{
		Issuer:      c.Issuer,
		Audience:    c.Audience,
		NameClaim:   c.NameClaim,
		TrustsName:  !n.effective.IsDefault("auth.oidc.nameClaim"),
		GroupsClaim: c.GroupsClaim,
		Clients:     c.Clients,
		Redirect:    c.Redirect,
		Scopes:      c.Scopes,
		Client:      &http.Client{Transport: transport},
		Logger:      n.logger,
	}
	if c.Redirect != "" {
		n.sessionKey = sessionkey.New()
		opts.SessionKey = n.sessionKey.Get
	}
	if path := c.ClientSecretFile; path != "" {
		secret := reread.New(n.logger, func(previous string) (string, error) {
			text, err := keyfile.ReadText(path)
			return cmp.Or(text, previous), err
		}, path)
		if err := secret.Err(); err != nil {
			return nil, fmt.Errorf("read the client's secret: %w", err)
		}
		opts.ClientSecret = secret.Get
		n.credentials["auth.oidc.clientSecretFile"] = secret.Err
	}
	return jwtauth.NewOIDC(opts), nil
}

// openServiceAccounts returns the authenticator for Kubernetes service account
// tokens. Depending on auth.kubernetes.verify, it checks their signatures
// against the cluster's public keys, or asks the API server to review them.
func openServiceAccounts(c *config.Effective, logger *slog.Logger) (access.Authenticator, error) {
	cluster, err := backends.KubernetesConfig(c.Kubernetes)
	if err != nil {
		return nil, err
	}

	client, err := rest.HTTPClientFor(cluster)
	if err != nil {
		return nil, err
	}

	apiServer, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return nil, err
	}
	if c.Auth.Kubernetes.Verify == config.VerifyByKeys {
		issuers := strings.Fields(strings.ReplaceAll(c.Auth.Kubernetes.Issuers, ",", " "))
		return jwtauth.NewClusterKeys(apiServer.String(), client, c.Auth.Kubernetes.Audience, issuers, logger), nil
	}
	return &jwtauth.ServiceAccounts{
		Server:   apiServer.String(),
		Client:   client,
		Audience: c.Auth.Kubernetes.Audience,
	}, nil
}

// setRules atomically replaces the access rules and limits with those of c. It
// is called at startup and on each reload. The authenticators are kept, so
// enabling another kind of credentials requires a restart.
func (n *Node) setRules(c *config.Effective) {
	if len(n.authenticators) > 0 {
		n.access.Store(&access.Control{
			Authenticators: n.authenticators,
			Rules:          c.Auth.Rules,
			Limits:         c.Auth.Limits,
		})
	}
}
