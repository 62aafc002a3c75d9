package k8s

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Annotations by which a Service follows a leader.
const (
	LeaderAnnotation = "leadership-journal.io/leader" // the component
	GroupAnnotation  = "leadership-journal.io/group"  // the default is the Service's namespace
)

const (
	// maxServices is the limit for a group. All its targets are in one record.
	maxServices = 200

	minDiscoveryPause = time.Second // bounds the records that edits of Services cause
	sweepInterval     = time.Minute
)

// ServiceScope selects the Services that may follow a leader.
type ServiceScope struct {
	Namespaces []string // empty: all
	Allows     func(namespace, group string) bool

	// IsKnown reports whether the journal has, or had, a leader of a component.
	IsKnown func(group, component string) bool

	// IsObserved reports whether only an observer tells of a component's terms. It may be nil.
	IsObserved func(group, component string) bool
	// Recorded returns the Services that the journal has as targets, by group. Those
	// in a namespace that can't be read stay as they are. It may be nil.
	Recorded func() map[string][]journal.Target

	// Owner returns the journal's [projector.Document.Owner]. It may be nil.
	Owner func() string
}

// Services finds the Services with [LeaderAnnotation], and makes each a target
// that writes its EndpointSlices. It is safe for concurrent use.
type Services struct {
	client                        *Client
	scope                         ServiceScope
	core, discovery, coordination *rest.RESTClient

	mu         sync.Mutex
	warned     map[string]time.Time // by the Service's UID and the message
	unreadable map[string]bool      // by namespace
}

// NewServices sends no request yet.
func NewServices(config *rest.Config, opts Options, scope ServiceScope) (*Services, error) {
	c, err := NewClient(config, opts)
	if err != nil {
		return nil, err
	}
	clients, err := kubeclient.New(c.timeouts.Configure(config),
		corev1.SchemeGroupVersion, discoveryv1.SchemeGroupVersion, coordinationv1.SchemeGroupVersion)
	if err != nil {
		return nil, err
	}
	if scope.Namespaces = slices.Compact(slices.Sorted(slices.Values(scope.Namespaces))); len(scope.Namespaces) == 0 {
		scope.Namespaces = []string{metav1.NamespaceAll}
	}
	return &Services{
		client: c, scope: scope, core: clients[0], discovery: clients[1], coordination: clients[2],
		warned: map[string]time.Time{}, unreadable: map[string]bool{},
	}, nil
}

func (s *Services) services(namespace string) collection[corev1.Service] {
	return collection[corev1.Service]{client: s.client, api: s.core, resource: "services", namespace: namespace}
}

func (s *Services) pods(namespace string) collection[corev1.Pod] {
	return collection[corev1.Pod]{client: s.client, api: s.core, resource: "pods", namespace: namespace}
}

func (s *Services) slices(namespace string) collection[discoveryv1.EndpointSlice] {
	return collection[discoveryv1.EndpointSlice]{client: s.client, api: s.discovery, resource: "endpointslices", namespace: namespace}
}

// Connect is a [projector.Connect] for the results of Discover. A target from
// elsewhere gains nothing, since each push checks the Service's annotations.
func (s *Services) Connect(group string, spec journal.Target) (projector.Target, error) {
	isInScope := s.scope.Namespaces[0] == metav1.NamespaceAll || slices.Contains(s.scope.Namespaces, spec.Namespace)
	isValid := len(validation.IsDNS1123Label(spec.Namespace))+len(validation.IsDNS1123Label(spec.Object)) == 0
	if !isInScope || !isValid || len(spec.Components) != 1 || spec.Guarded || spec.Observe {
		return nil, fmt.Errorf("target %s is no Service that journald has found by the annotation %s", spec.Name, LeaderAnnotation)
	}
	return &serviceTarget{Services: s, namespace: spec.Namespace, name: spec.Object, subject: subject{group, spec.Components[0]}}, nil
}

// subject is the election that a Service follows.
type subject struct{ group, component string }

// String returns GROUP/COMPONENT.
func (s subject) String() string { return s.group + "/" + s.component }

func isAnnotated(service *corev1.Service) bool {
	return service != nil && metav1.HasAnnotation(service.ObjectMeta, LeaderAnnotation)
}

func (s *Services) subjectOf(service *corev1.Service) (subject, *fault) {
	of := subject{cmp.Or(service.Annotations[GroupAnnotation], service.Namespace), service.Annotations[LeaderAnnotation]}
	probe := journal.Event{
		ID: "1", Source: "observer/kubernetes", Group: of.group, Component: of.component, Data: &journal.Ready{Session: "1"},
	}
	switch {
	case probe.Validate() != nil:
		return of, faultf("InvalidAnnotation", "%s must name a component, such as leases/NAME, and %s a group",
			LeaderAnnotation, GroupAnnotation)
	case !s.scope.Allows(service.Namespace, of.group):
		return of, faultf("GroupNotAllowed", "services.allow in journald's configuration does not give the group %s to this namespace", of.group)
	case len(service.Spec.Selector) > 0:
		return of, faultf("HasSelector", "a Service with a selector reaches all of its pods; remove spec.selector")
	case service.Spec.Type == corev1.ServiceTypeExternalName:
		return of, faultf("ExternalName", "a Service of the type ExternalName has no endpoints")
	}
	return of, nil
}

// follows reports whether a Service, which may be nil, validly follows a subject.
func (s *Services) follows(service *corev1.Service, name string) bool {
	if !isAnnotated(service) || service.DeletionTimestamp != nil {
		return false
	}
	of, fault := s.subjectOf(service)
	return fault == nil && of.String() == name
}

// Discover is a [projector.Discover]. It also removes the slices of Services that
// no longer follow a leader.
func (s *Services) Discover(ctx context.Context, found func(map[string][]journal.Target)) {
	var mu sync.Mutex
	var watches sync.WaitGroup
	defer watches.Wait()
	annotated, changes := map[string][]*corev1.Service{}, make(chan struct{}, 1)
	for _, namespace := range s.scope.Namespaces {
		watches.Go(func() {
			defer s.setUnreadable(namespace, false)
			s.services(namespace).mirror(ctx, isAnnotated, func(services map[string]*corev1.Service) {
				mu.Lock()
				defer mu.Unlock()
				if services != nil {
					annotated[namespace] = slices.Collect(maps.Values(services))
				}
				if s.setUnreadable(namespace, services == nil) || services != nil {
					wake(changes)
				}
			})
		})
	}

	var last map[string][]journal.Target
	for ctx.Err() == nil {
		select {
		case <-changes:
		case <-time.After(sweepInterval):
		case <-ctx.Done():
			return
		}
		mu.Lock()
		lists, unreadable := maps.Clone(annotated), s.Unreadable()
		mu.Unlock()
		c := s.surveyNamespaces(lists, unreadable)
		if c == nil {
			continue
		}
		if !reflect.DeepEqual(c.targets, last) {
			last = c.targets
			found(last)
		}
		if err := s.sweep(ctx, c); err != nil && ctx.Err() == nil {
			s.client.opts.Logger.WarnContext(ctx, "failed to remove the EndpointSlices of former followers", "error", err)
		}
		for service, fault := range c.faults {
			s.warn(ctx, service, fault)
		}
		sleep.For(ctx, minDiscoveryPause)
	}
}

func (s *Services) setUnreadable(namespace string, is bool) (isNews bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isNews = s.unreadable[namespace] != is
	if delete(s.unreadable, namespace); is {
		s.unreadable[namespace] = true
	}
	return isNews
}

// Unreadable returns the namespaces whose Services Discover can't read now. An empty name stands for all.
func (s *Services) Unreadable() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.unreadable))
}

// surveyNamespaces returns nil until each namespace has been listed or has failed.
func (s *Services) surveyNamespaces(lists map[string][]*corev1.Service, unreadable []string) *census {
	unlisted := slices.DeleteFunc(slices.Clone(s.scope.Namespaces), func(namespace string) bool { _, ok := lists[namespace]; return ok })
	isPending := func(namespace string) bool { return s.scope.Recorded == nil || !slices.Contains(unreadable, namespace) }
	if len(lists) == 0 || slices.ContainsFunc(unlisted, isPending) {
		return nil
	}
	c := s.survey(slices.Concat(slices.Collect(maps.Values(lists))...))
	if len(unlisted) == 0 {
		return c
	}
	for group, targets := range s.scope.Recorded() {
		for _, t := range targets {
			if slices.Contains(unlisted, t.Namespace) && len(c.targets[group]) < maxServices {
				c.targets[group] = append(c.targets[group], t)
			}
		}
	}
	return c
}

// census is the verdict on all annotated Services.
type census struct {
	targets  map[string][]journal.Target // by group
	subjects map[string]string           // of the targets, by namespace/name
	surplus  map[string]bool             // beyond maxServices
	faults   map[*corev1.Service]*fault
}

func (s *Services) survey(services []*corev1.Service) *census {
	// The oldest come first, so that a new Service displaces none.
	slices.SortFunc(services, func(a, b *corev1.Service) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	c := &census{map[string][]journal.Target{}, map[string]string{}, map[string]bool{}, map[*corev1.Service]*fault{}}
	for _, service := range services {
		key := service.Namespace + "/" + service.Name
		switch of, fault := s.subjectOf(service); {
		case service.DeletionTimestamp != nil:
		case fault != nil:
			c.faults[service] = fault
		case len(c.targets[of.group]) == maxServices:
			c.surplus[key] = true
			c.faults[service] = faultf("TooManyServices", "at most %d Services can follow the group %s", maxServices, of.group)
		default:
			c.subjects[key] = of.String()
			c.targets[of.group] = append(c.targets[of.group], journal.Target{
				Name: validname.Shorten("service."+service.Namespace+"."+service.Name, "-"), Kind: projector.ServiceKind,
				Namespace: service.Namespace, Object: service.Name, Components: []string{of.component},
			})
			if !s.scope.IsKnown(of.group, of.component) {
				c.faults[service] = faultf("UnknownElection", "journald has seen no leader of %s so far; see journald check", of)
			}
		}
	}
	return c
}

// sweep deletes the journal's slices that no target maintains. They would send
// traffic to one pod for good.
func (s *Services) sweep(ctx context.Context, c *census) error {
	var errs []error
	for _, namespace := range s.scope.Namespaces {
		if slices.Contains(s.Unreadable(), namespace) {
			continue
		}
		_, err := s.slices(namespace).labeled(discoveryv1.LabelManagedBy, sliceManager).list(ctx, func(slice *discoveryv1.EndpointSlice) {
			name, of := slice.Labels[discoveryv1.LabelServiceName], slice.Annotations[SubjectAnnotation]
			key := slice.Namespace + "/" + name
			if name == "" || of == "" || c.subjects[key] == of || !s.owns(slice) {
				return
			}
			service, err := s.services(slice.Namespace).get(ctx, name) // the census may be older than the slice
			if err == nil && (c.surplus[key] || !s.follows(service, of)) {
				err = s.deleteSlice(ctx, slice)
			}
			if !errors.Is(err, projector.ErrConflict) {
				errs = append(errs, err)
			}
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// owns takes a slice without an owner for this journal's if that knows its election.
func (s *Services) owns(slice *discoveryv1.EndpointSlice) bool {
	if owner := slice.Annotations[OwnerAnnotation]; owner != "" {
		return s.scope.Owner != nil && s.scope.Owner() == owner
	}
	group, component, _ := strings.Cut(slice.Annotations[SubjectAnnotation], "/")
	return s.scope.IsKnown(group, component)
}

func (s *Services) deleteSlice(ctx context.Context, slice *discoveryv1.EndpointSlice) error {
	c := s.slices(slice.Namespace)
	unchanged := metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &slice.ResourceVersion}}
	if err := c.write(ctx, c.request(http.MethodDelete).Name(slice.Name), unchanged, &struct{}{}); err != nil {
		return classifyWrite(fmt.Errorf("delete endpointslices %s/%s: %w", slice.Namespace, slice.Name, err), true, false)
	}
	return nil
}
