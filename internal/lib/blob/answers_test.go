package blob_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
)

func storeAnswering(t *testing.T, status int, body string) blob.Store {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	variables := map[string]string{"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "s"}
	store, err := blob.Open("s3://backups/j", blob.S3Options{
		Endpoint: server.URL, Region: "test", Environment: func(name string) string { return variables[name] },
	})
	require.NoError(t, err)
	return store
}

func TestOnlyContentMayBeLarge(t *testing.T) {
	body := "<ListBucketResult>" + strings.Repeat(" ", 5<<20) + "</ListBucketResult>"
	store := storeAnswering(t, http.StatusOK, body)
	_, err := store.List(t.Context(), "tails")
	require.ErrorContains(t, err, "more than 2 MiB")
	content, err := store.Get(t.Context(), "tails/1", 0, 6<<20)
	require.NoError(t, err)
	require.Len(t, content, len(body))
}

func TestColdIsNotDenied(t *testing.T) {
	for code, isCold := range map[string]bool{"InvalidObjectState": true, "AccessDenied": false} {
		_, err := storeAnswering(t, http.StatusForbidden, "<Error><Code>"+code+"</Code></Error>").Get(t.Context(), "tails/1", 0, 1)
		require.Equal(t, isCold, errors.Is(err, blob.ErrCold), err)
	}
}
