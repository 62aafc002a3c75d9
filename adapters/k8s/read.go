package k8s

import (
	"context"

	"github.com/leadership-journal/journald/projector"
)

// Read implements [projector.Target]. It asks the API server for the leader of
// each component, bypassing the cache. Components that share an object cause
// only one request.
func (t *target) Read(ctx context.Context, components []string) ([]projector.Observation, error) {
	fetched := map[string]leadership{} // by object.component
	observations := make([]projector.Observation, 0, len(components))
	for _, component := range components {
		o := t.uncachedObject(component)
		l, ok := fetched[o.component]
		if !ok {
			// Unlike a get, a list returns a revision even for a missing
			// object.
			v, _, err := o.list(ctx)
			if err != nil {
				return nil, classifyRead(err)
			}
			l = o.leadershipIn(v)
			fetched[o.component] = l
		}
		observations = append(observations, o.observationWithWriter(&l, component))
	}
	return observations, nil
}

// uncachedObject returns a temporary object for a component. It is not added to
// the target, so reading it does not start a watch.
func (t *target) uncachedObject(component string) *object {
	if !t.PerComponent() {
		component = allComponents
	}
	return newObject(t, component)
}
