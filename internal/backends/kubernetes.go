package backends

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	_ "k8s.io/client-go/plugin/pkg/client/auth" // auth-provider in a kubeconfig, as in kubectl
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/observer/kubernetes"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/projector"
)

// KubernetesConfig locates the Kubernetes API server. In a pod, and if k is
// empty, it uses the in-cluster configuration. Otherwise it follows kubectl's
// rules for finding a kubeconfig. Its clients follow replaced credentials.
func KubernetesConfig(k config.Kubernetes) (*rest.Config, error) {
	return kubeclient.Renewing(func() (*rest.Config, error) { return loadKubernetesConfig(k) })
}

func loadKubernetesConfig(k config.Kubernetes) (*rest.Config, error) {
	if k == (config.Kubernetes{}) {
		cluster, err := rest.InClusterConfig()
		if err == nil || !errors.Is(err, rest.ErrNotInCluster) {
			return cluster, err
		}
	}

	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = k.Kubeconfig
	overrides := &clientcmd.ConfigOverrides{CurrentContext: k.Context}
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides)
	cluster, err := loader.ClientConfig()
	switch {
	case err == nil:
		return cluster, nil
	case clientcmd.IsEmptyConfig(err) && k.Kubeconfig != "":
		return nil, fmt.Errorf(
			"kubernetes.kubeconfig: %s has no current context; set kubernetes.context", k.Kubeconfig)
	case clientcmd.IsEmptyConfig(err):
		return nil, errors.New(
			"there is no Kubernetes cluster: " +
				"this is not a pod, and neither kubernetes.kubeconfig, KUBECONFIG nor " +
				"~/.kube/config names a cluster")
	case k.Kubeconfig != "" && errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("kubernetes.kubeconfig: there is no file %s", k.Kubeconfig)
	}
	return nil, fmt.Errorf("find the Kubernetes cluster: %w", err)
}

func checkObservedKubernetes(o *config.Observe) error {
	selection := kubernetes.Selection(o.Kubernetes)
	return selection.Validate()
}

func observeKubernetes(c *config.Config, logger *slog.Logger) (projector.Observer, error) {
	cluster, err := KubernetesConfig(c.Kubernetes)
	if err != nil {
		return nil, err
	}
	return kubernetes.New(cluster, kubernetes.Selection(c.Observe.Kubernetes), logger)
}

func connectKubernetes(_ context.Context, c *config.Config, logger *slog.Logger) (*client, error) {
	cluster, err := KubernetesConfig(c.Kubernetes)
	if err != nil {
		return nil, err
	}
	k, err := k8s.NewClient(cluster, k8s.Options{Now: time.Now, Logger: logger})
	if err != nil {
		return nil, err
	}
	return &client{connect: k.Connect, close: func() {}}, nil
}
