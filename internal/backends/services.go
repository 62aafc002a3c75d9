package backends

import (
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// FollowServices returns the discovery of Kubernetes Services that follow a leader,
// or nil if the configuration does not enable it. Call it before Connect.
// Without the discovery nothing removes the EndpointSlices of an earlier run, which then keep their last endpoint.
func (t *Targets) FollowServices(read func(func(*view.View))) (projector.Discover, error) {
	settings := &t.config.Services
	if !settings.Enabled {
		return nil, nil
	}
	scope := k8s.ServiceScope{Namespaces: settings.Namespaces, Allows: settings.Allows}
	scope.IsKnown = func(group, component string) (isKnown bool) {
		read(func(v *view.View) {
			g := v.Group(group)
			isKnown = g != nil && g.Components[component] != nil && g.Components[component].Granted != 0
		})
		return isKnown
	}
	scope.IsObserved = func(group, component string) (isObserved bool) {
		read(func(v *view.View) {
			c := v.Component(group, component)
			isObserved = c != nil && c.FromObserver()
		})
		return isObserved
	}
	scope.Owner = func() (owner string) {
		read(func(v *view.View) { owner = v.Owner() })
		return owner
	}
	scope.Recorded = func() map[string][]journal.Target {
		services := map[string][]journal.Target{}
		read(func(v *view.View) {
			for name, g := range v.Groups() {
				services[name] = slices.DeleteFunc(slices.Clone(g.Targets), func(t journal.Target) bool { return t.Kind != projector.ServiceKind })
			}
		})
		return services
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

// ServiceConcerns warns of namespaces whose Services can't be read. It only counts them, since anybody may read a check.
func (t *Targets) ServiceConcerns() []api.Concern {
	if t == nil || t.services == nil || len(t.services.Unreadable()) == 0 {
		return nil
	}
	scope := "the cluster"
	if all := len(t.config.Services.Namespaces); all > 0 {
		scope = fmt.Sprintf("%d of %d namespaces", len(t.services.Unreadable()), all)
	}
	detail := "the Services of " + scope + " can't be read, so their changes are not noticed; this instance's log has the cause"
	return []api.Concern{{Name: api.FindingServices, Severity: api.Warning, Instance: t.config.Instance, Detail: detail}}
}
