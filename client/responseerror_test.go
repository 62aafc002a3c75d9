package client

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHTTPToATLSPort(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	response, err := http.Get("http://" + server.Listener.Addr().String())
	require.NoError(t, err)
	defer response.Body.Close()
	require.EqualError(t, readError("journald", response), "journald has TLS; use https:// in the server's URL")
}
