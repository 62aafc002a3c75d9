package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	_ "k8s.io/client-go/plugin/pkg/client/auth" // auth-provider in a kubeconfig, as in kubectl
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

func targetKinds() []string { return []string{k8s.ConfigMap, k8s.Lease, k8s.Election, zk.Kind} }

// checkTarget returns an error for an invalid target. It does not connect to
// the backend.
func checkTarget(group string, spec journal.Target) error {
	switch {
	case strings.HasPrefix(spec.Kind, "k8s/"):
		return k8s.Validate(group, spec)
	case spec.Kind == zk.Kind:
		return zk.Validate(group, spec)
	}
	return fmt.Errorf("target %s: unknown kind %q; this version has %s%s", spec.Name, spec.Kind,
		strings.Join(targetKinds(), ", "), nearest.Hint(spec.Kind, targetKinds()))
}

// writtenObjects returns the objects that a target writes. No other target may
// write them.
func writtenObjects(spec journal.Target) []string {
	return slices.Concat(k8s.Writes(spec), zk.WrittenPaths(spec))
}

// targetConnector opens targets, the objects in Kubernetes or ZooKeeper to
// which leaders are published. All targets of a backend share one client. It is
// created on first use, so a backend without targets needs no configuration. If
// creating it fails, the next call tries again.
//
// It is safe for concurrent use.
type targetConnector struct {
	ctx        context.Context // passed to the ZooKeeper client
	kubernetes config.Kubernetes
	zookeeper  config.ZooKeeper
	logger     *slog.Logger

	mu  sync.Mutex // guards the clients
	k8s *k8s.Client
	zk  *zk.Client
}

func (c *targetConnector) connect(group string, spec journal.Target) (projector.Target, error) {
	if err := checkTarget(group, spec); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if spec.Kind == zk.Kind {
		return c.connectZooKeeper(group, spec)
	}
	return c.connectKubernetes(group, spec)
}

// connectKubernetes opens a target in Kubernetes. The caller must hold c.mu.
func (c *targetConnector) connectKubernetes(
	group string, spec journal.Target,
) (projector.Target, error) {
	if c.k8s == nil {
		cluster, err := kubernetesConfig(c.kubernetes)
		if err != nil {
			return nil, err
		}
		if c.k8s, err = k8s.NewClient(cluster, k8s.Options{Now: time.Now, Logger: c.logger}); err != nil {
			return nil, err
		}
	}
	return c.k8s.Connect(group, spec)
}

// connectZooKeeper opens a target in ZooKeeper. The caller must hold c.mu.
func (c *targetConnector) connectZooKeeper(
	group string, spec journal.Target,
) (projector.Target, error) {
	if c.zk == nil {
		options, err := zookeeperOptions(&c.zookeeper, c.logger)
		if err != nil {
			return nil, err
		}
		if c.zk, err = zk.NewClient(c.ctx, options); err != nil {
			return nil, err
		}
	}
	return c.zk.Connect(group, spec)
}

// close closes the connections that the targets share.
func (c *targetConnector) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.zk != nil {
		c.zk.Close()
	}
}

// kubernetesConfig locates the Kubernetes API server. In a pod, and if k is
// empty, it uses the in-cluster configuration. Otherwise it follows kubectl's
// rules for finding a kubeconfig.
func kubernetesConfig(k config.Kubernetes) (*rest.Config, error) {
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
