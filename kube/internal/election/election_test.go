package election

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

func TestPauseResetsConnectionsAndEndsRequests(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close()) }()
	term := newTerm(time.Hour)
	term.extend(time.Now().Add(time.Hour))
	client, err := rest.HTTPClientFor(term.Gate(&rest.Config{}))
	require.NoError(t, err)
	post := func() error {
		_, err := client.Post("http://"+listener.Addr().String(), "", nil) //nolint:bodyclose // nobody answers
		return err
	}
	result := make(chan error)
	go func() { result <- post() }()
	server, err := listener.Accept()
	require.NoError(t, err)
	_, err = server.Read(make([]byte, 1))
	require.NoError(t, err)

	term.extend(time.Now())
	_, err = io.ReadAll(server)
	require.ErrorIs(t, err, syscall.ECONNRESET)
	require.Error(t, <-result)
	require.NoError(t, term.Err())

	term.extend(time.Now().Add(-time.Hour)) // the pause is over too
	require.ErrorIs(t, post(), ErrLost)
	term.extend(time.Now().Add(time.Hour))
	require.ErrorIs(t, term.AwaitHeld(context.Background()), ErrLost)
}

func TestClientsShareAConnectionDespiteThePause(t *testing.T) {
	peers := make(chan string, 2)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { peers <- r.RemoteAddr }))
	defer server.Close()
	config := newTerm(time.Hour).Gate(&rest.Config{TLSClientConfig: rest.TLSClientConfig{Insecure: true}})
	for range 2 {
		client, err := rest.HTTPClientFor(config)
		require.NoError(t, err)
		response, err := client.Post(server.URL, "", nil)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	first := <-peers
	require.Equal(t, first, <-peers)
}

func TestReviewsAreNoWrites(t *testing.T) {
	for path, want := range map[string]bool{
		"/apis/authentication.k8s.io/v1/tokenreviews":     false,
		"/apis/rbac.authorization.k8s.io/v1/clusterroles": true,
		"/apis/example.org/v1/reviews":                    true,
	} {
		request, err := http.NewRequest(http.MethodPost, path, http.NoBody)
		require.NoError(t, err)
		require.Equal(t, want, isWrite(request), path)
	}
}

func TestFormerLeaderCannotRunCommandsOverWebSockets(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	term := newTerm(0)
	term.extend(time.Now().Add(-time.Hour))
	client, err := rest.HTTPClientFor(term.Gate(&rest.Config{}))
	require.NoError(t, err)

	for _, action := range []string{"exec?command=promote", "attach", "portforward"} {
		_, err := client.Get(server.URL + "/api/v1/namespaces/shop/pods/db-0/" + action) //nolint:bodyclose // it is not sent
		require.ErrorIs(t, err, ErrLost, action)
	}
	for _, read := range []string{"db-0/log", "exec"} {
		response, err := client.Get(server.URL + "/api/v1/namespaces/shop/pods/" + read)
		require.NoError(t, err, read)
		require.NoError(t, response.Body.Close())
	}
}

func TestOnlyAPausingHolderIsCreditedWithAnOutage(t *testing.T) {
	for text, want := range map[string]int64{
		`{"renewed": 7, "pauses": true}`: 57,
		`{"renewed": 7}`:                 0,
		`{"renewed": 6, "pauses": true}`: 0, // a stock elector has written since
		`{`:                              0,
	} {
		lease := &coordination.Lease{Spec: coordination.LeaseSpec{RenewTime: &meta.MicroTime{Time: time.UnixMicro(7)}}}
		lease.Annotations = map[string]string{noteAnnotation: text}
		var s sighting
		s.update(lease, false, time.Unix(0, 0))
		s.update(lease, true, time.Unix(3, 0))
		s.isBlind = true
		s.update(lease, false, time.Unix(60, 0))
		require.Equal(t, want, s.since.Unix(), text)
	}
}

func TestMissingLeaseIsTakenOnlyAfterItsHolderHasStopped(t *testing.T) {
	e := &Elector{config: Config{LeaseDuration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second}}
	var s sighting
	s.update(nil, false, time.Now())
	wait, _ := e.waitFor(&s)
	require.Greater(t, wait, e.config.validity())
}
