package blob_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
)

// One server plays both the store and the metadata service of a container.
func TestMetadataServiceIsAskedOnlyIfConfigured(t *testing.T) {
	var isAsked atomic.Bool
	var signature atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metadata" {
			isAsked.Store(true)
			_, _ = io.WriteString(w, `{"AccessKeyID":"cloud","SecretAccessKey":"s","Expiration":"2100-01-01T00:00:00Z"}`)
			return
		}
		signature.Store(r.Header.Get("Authorization"))
		w.WriteHeader(http.StatusNoContent)
	}))
	defer server.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", server.URL+"/metadata")
	for _, name := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		t.Setenv(name, "") // these would take precedence
	}
	use := func(o blob.S3Options) error {
		o.Endpoint, o.Region = server.URL, "test"
		store, err := blob.Open("s3://backups/journald", o)
		if err != nil {
			return err
		}
		return store.Delete(t.Context(), "tails/1")
	}

	file := filepath.Join(t.TempDir(), "credentials")
	require.ErrorContains(t, use(blob.S3Options{}), "there are no credentials")
	require.ErrorContains(t, use(blob.S3Options{Credentials: file}), file)
	require.NoError(t, os.WriteFile(file, []byte("[default]\naws_access_key_id = file\naws_secret_access_key = s\n"), 0o600))
	require.NoError(t, use(blob.S3Options{Credentials: file}))
	require.Contains(t, signature.Load(), "Credential=file/")
	variables := map[string]string{"AWS_ACCESS_KEY_ID": "variable", "AWS_SECRET_ACCESS_KEY": "s"}
	require.NoError(t, use(blob.S3Options{Environment: func(name string) string { return variables[name] }}))
	require.Contains(t, signature.Load(), "Credential=variable/")
	require.False(t, isAsked.Load())

	require.NoError(t, use(blob.S3Options{CloudIdentity: true}))
	require.Contains(t, signature.Load(), "Credential=cloud/")
}
