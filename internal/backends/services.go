package backends

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// FollowServices returns the discovery of Kubernetes Services that follow a leader,
// or nil if the configuration does not enable it. Call it before Connect.
func (t *Targets) FollowServices(read func(func(*view.View))) (projector.Discover, error) {
	settings := &t.config.Services
	if !settings.Enabled {
		return nil, nil
	}
	scope := k8s.ServiceScope{Namespaces: settings.Namespaces, Allows: settings.Allows}
	scope.IsKnown = func(group, component string) (isKnown bool) {
		read(func(v *view.View) {
			g := v.Group(group)
			isKnown = g != nil && g.Components[component] != nil && g.Components[component].Epoch != 0
		})
		return isKnown
	}

	cluster, err := KubernetesConfig(t.config.Kubernetes)
	if err == nil {
		t.services, err = k8s.NewServices(cluster, k8s.Options{Now: time.Now, Logger: t.logger}, scope)
	}
	if err != nil {
		return nil, fmt.Errorf("services.enabled: %w", err)
	}
	return t.services.Discover, nil
}
