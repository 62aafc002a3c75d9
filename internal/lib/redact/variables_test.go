package redact_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

func TestVariables(t *testing.T) {
	environment := []string{
		"PGPASSWORD=hunter2", "API_TOKEN=hunter2222", "DB_PASS=password", "A_SECRET=open, sesame",
		"PWD=/home/Shop", "TLS_KEY=/etc/tls.key", "B_PASS=no", "USER=postgres",
	}
	for text, want := range map[string]string{
		"'hunter2' and hunter2222":                    "'***' and ***",
		"password=other":                              "***=***",
		"secret=open, sesame":                         "secret=***",
		"postgres has no /etc/tls.key nor /home/Shop": "postgres has no /etc/tls.key nor /home/Shop",
	} {
		require.Equal(t, want, redact.Variables(text, environment))
	}
}
