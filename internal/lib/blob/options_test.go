package blob_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
)

func TestUploadsAreSignedAndNameTheirKey(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") != "k" {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credentials")
	store, err := blob.Open("s3://bucket/prefix", blob.S3Options{Endpoint: server.URL, Region: "r", Credentials: file, KMSKey: "k"})
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(file, []byte("[default]\nrole_arn = a\n"), 0o600))
	require.ErrorContains(t, store.Put(t.Context(), "a/b", nil), "no aws_access_key_id")
	require.NoError(t, os.WriteFile(file, []byte("[default]\naws_access_key_id = a\naws_secret_access_key = b\n"), 0o600))
	require.NoError(t, store.Put(t.Context(), "a/b", nil))
}

func TestNothingIsCreatedBelowABareMountPoint(t *testing.T) {
	mountPoint := t.TempDir()
	for _, below := range []string{"archive", "archive/", "journald/archive"} {
		store := blob.Dir(mountPoint + "/" + below)
		require.ErrorContains(t, store.Create(t.Context()), "not mounted")
		require.Error(t, store.Put(t.Context(), "a/b", nil))
	}
	require.NoError(t, os.Remove(mountPoint), "it is still empty")
}
