package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
)

func TestAuthProblems(t *testing.T) {
	const rules = `auth: {rules: [{role: admin, to: ["oidc-group:sre"]}], `
	for text, want := range map[string]string{
		rules + `oidc: {issuer: "https://idp.invalid"}}`:                                             "auth.oidc.audience: is missing",
		rules + `oidc: {audience: j}}`:                                                               "auth.oidc.issuer: is missing",
		rules + `oidc: {issuer: "http://idp.invalid", audience: j}}`:                                 "must begin with https://",
		rules + `oidc: {issuer: "https://a:hunter2@idp.invalid", audience: j}}`:                      "is not a URL",
		rules + `oidc: {issuer: "https://idp.invalid", audience: j, redirect: "https://j.invalid"}}`: "does not end with /auth/callback",
		rules + `kubernetes: {audience: j, verify: jwks}}`:                                           "is none of review, keys",
		rules + `tokens: t, limits: [{to: ["*"], events: -1}]}`:                                      "negative",
		rules + `tokens: t, limits: [{events: 1}]}`:                                                  "to is missing",
		`auth: {limits: [{to: ["*"], events: 1}]}`:                                                   "needs identities",
		`defaults: {policy: {approvals: {orders: [force]}}}`:                                         `approvals.orders: "force" is none of`,
	} {
		file := filepath.Join(t.TempDir(), "journald.yaml")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := config.Load(config.Sources{File: file})
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestNamesWithoutQuotes(t *testing.T) {
	load := func(names string) (*config.Effective, error) {
		file := filepath.Join(t.TempDir(), "journald.yaml")
		require.NoError(t, os.WriteFile(file, []byte("auth: {tokens: t, rules: [{role: admin, to: ["+names+"]}]}"), 0o600))
		return config.Load(config.Sources{File: file})
	}
	names := []string{"token:root", "token:007", "oidc:a@example.org", "kubernetes:shop/*", "certificate:spiffe://shop/web"}
	c, err := load(strings.Join(names, ", "))
	require.NoError(t, err)
	require.Equal(t, names, c.Auth.Rules[0].To)
	for _, text := range []string{"token: root", "{token: root}", "token:", "token:*"} {
		_, err = load(text)
		require.Error(t, err, text)
	}
}
