package main

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/keyfile"
	"github.com/leadership-journal/journald/internal/tlsfile"
	"github.com/leadership-journal/journald/server"
)

// enableTLS encrypts the HTTP API, if the configuration has a certificate.
func (n *node) enableTLS() error {
	t := &n.effective.TLS
	if t.Cert == "" {
		return nil
	}
	files := tlsfile.ServerFiles{Certificate: t.Cert, Key: t.Key, ClientCA: t.ClientCA}
	config, err := files.Load(n.logger)
	if err != nil {
		return usageError(fmt.Errorf("tls: %w", err))
	}
	n.listener = server.TLSListener{TCPListener: n.listener.(*net.TCPListener), Config: config}
	return nil
}

// openAuthenticators opens the verification of all identities in the
// configuration.
func (n *node) openAuthenticators() error {
	if !n.effective.HasIdentities() {
		return nil
	}
	if n.effective.TLS.ClientCA != "" {
		n.authenticators = append(n.authenticators, access.Certificates{})
	}
	if path := n.effective.Auth.Tokens; path != "" {
		tokens, err := access.OpenTokens(path, n.logger)
		if err != nil {
			return usageError(fmt.Errorf("auth.tokens: %w", err))
		}
		n.authenticators = append(n.authenticators, tokens)
	}
	// OIDC comes first, so that people's tokens never go to Kubernetes.
	if c := &n.effective.Auth.OIDC; c.Issuer != "" {
		provider, err := openOIDC(c, n.logger)
		if err != nil {
			return usageError(fmt.Errorf("auth.oidc: %w", err))
		}
		n.authenticators = append(n.authenticators, provider)
	}
	if n.effective.Auth.Kubernetes.Audience != "" {
		accounts, err := serviceAccounts(n.effective, n.logger)
		if err != nil {
			return usageError(fmt.Errorf("auth.kubernetes: %w", err))
		}
		n.authenticators = append(n.authenticators, accounts)
	}
	n.setRules(n.effective)
	return nil
}

func openOIDC(c *config.OIDCAuth, logger *slog.Logger) (*access.OIDC, error) {
	trust, err := tlsfile.Files{CA: c.CA}.Load()
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = trust
	opts := access.OIDCOptions{
		Issuer: c.Issuer, Audience: c.Audience, NameClaim: c.NameClaim, GroupsClaim: c.GroupsClaim,
		Redirect: c.Redirect, Scopes: c.Scopes, Client: &http.Client{Transport: transport}, Logger: logger,
	}
	if c.ClientSecretFile != "" {
		if opts.ClientSecret, err = keyfile.ReadText(c.ClientSecretFile); err != nil {
			return nil, fmt.Errorf("read the client's secret: %w", err)
		}
	}
	return access.NewOIDC(opts), nil
}

func serviceAccounts(c *config.Effective, logger *slog.Logger) (access.Authenticator, error) {
	cluster, err := kubernetesConfig(c.Kubernetes)
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(cluster)
	if err != nil {
		return nil, err
	}
	server, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return nil, err
	}
	if c.Auth.Kubernetes.Verify == config.VerifyByKeys {
		return access.NewClusterKeys(server.String(), client, c.Auth.Kubernetes.Audience, logger), nil
	}
	return &access.ServiceAccounts{Server: server.String(), Client: client, Audience: c.Auth.Kubernetes.Audience}, nil
}

// setRules sets the rights and limits of all identities. New kinds of identities
// need a restart.
func (n *node) setRules(c *config.Effective) {
	if len(n.authenticators) > 0 {
		n.access.Store(&access.Control{Authenticators: n.authenticators, Rules: c.Auth.Rules, Limits: c.Auth.Limits})
	}
}
