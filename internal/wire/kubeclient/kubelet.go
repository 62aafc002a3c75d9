package kubeclient

import (
	"context"
	"io"
	"log/slog"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/witness"
)

// Kubelet returns the witness that reads pods with a client of any API group.
func Kubelet(api *rest.RESTClient, logger *slog.Logger) witness.Kubelet {
	return witness.Kubelet{
		Get: func(ctx context.Context, path string, query map[string]string) (io.ReadCloser, error) {
			request := api.Get().AbsPath(path)
			for name, value := range query {
				request.Param(name, value)
			}
			return request.Stream(ctx)
		},
		Failed: func(err error) {
			logger.Info("the leader's pod can't be watched, so a failover after its crash waits for the lease", "error", err)
		},
	}
}
