package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
)

func TestVariableKeepsAcronyms(t *testing.T) {
	require.Equal(t, "JOURNALD_TLS_CLIENT_CA", config.Variable("tls.clientCA"))
	require.Equal(t, "JOURNALD_AUTH_OIDC_CLIENT_SECRET_FILE", config.Variable("auth.oidc.clientSecretFile"))
}
