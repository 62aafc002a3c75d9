package kubernetes

import (
	"context"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/leadership-journal/journald/internal/observer"
)

func (s *Selection) hasNamespace(namespace string) bool {
	return len(s.Namespaces) == 0 || slices.Contains(s.Namespaces, namespace)
}

// excludes reports whether a pattern matches NAME, RESOURCE/NAME or NAMESPACE/RESOURCE/NAME.
func (s *Selection) excludes(id objectID) bool {
	for _, name := range []string{id.name, id.resource + "/" + id.name, id.namespace + "/" + id.resource + "/" + id.name} {
		for _, pattern := range s.Exclude {
			if matched, err := path.Match(pattern, name); matched && err == nil {
				return true
			}
		}
	}
	return false
}

// isOutOfScope reports whether the lock of an election has left the selection. To a watch that looks like a deletion.
func (p *podFinder) isOutOfScope(ctx context.Context, key observer.Key) bool {
	resource, name, _ := strings.Cut(key.Component, "/")
	selection := &p.source.selection
	if !selection.hasNamespace(key.Group) || selection.excludes(objectID{resource, key.Group, name}) {
		return true
	}
	selector, err := labels.Parse(selection.Selector)
	if err != nil || selector.Empty() {
		return false
	}
	api := "/api/v1"
	if resource == "leases" {
		api = "/apis/" + coordinationAPIGroup().String()
	}
	var lock struct {
		Metadata objectMeta `json:"metadata"`
	}
	return p.get(ctx, p.request(api, key.Group, resource).Name(name), &lock) == nil && !selector.Matches(labels.Set(lock.Metadata.Labels))
}
