package k8s

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/leadership-journal/journald/projector"
)

// serviceTarget shows the leader of one component in the EndpointSlices of a
// Service, one for each IP family. Each slice has its own fence.
//
// The annotations of a slice name the last leader, as other targets do. Its
// endpoint is there only while that leader's term is open. So it stays while the leader is
// not known, and after a managed lease has expired without a successor. Nothing is cached.
type serviceTarget struct {
	*Services
	namespace, name string
	subject         subject

	mu      sync.Mutex
	last    pushState
	changes chan struct{} // wakes the watch
}

// pushState is what a watch knows of the pushes.
type pushState struct {
	steps uint64 // odd while a push runs
	doc   *projector.Document
	err   error
	basis string                 // of its plan
	shown *projector.Observation // as the journal knows it; nil if it may not
}

var errNotFollowing = errors.New("the Service no longer follows this leader")

// serviceState is a Service with its slices.
type serviceState struct {
	service  *corev1.Service
	own      map[corev1.IPFamily]*discoveryv1.EndpointSlice
	foreign  []string // other slices with endpoints
	revision uint64
}

// PerComponent reports true, since a Service follows one component.
func (t *serviceTarget) PerComponent() bool { return true }

func (t *serviceTarget) load(ctx context.Context) (_ *serviceState, err error) {
	s := &serviceState{own: map[corev1.IPFamily]*discoveryv1.EndpointSlice{}}
	if s.service, err = t.services(t.namespace).get(ctx, t.name); err != nil {
		return nil, err
	}
	if !t.follows(s.service, t.subject.String()) {
		return nil, errNotFollowing
	}
	add := func(slice *discoveryv1.EndpointSlice) {
		if family := corev1.IPFamily(slice.AddressType); slice.Name == sliceName(t.name, family) {
			s.own[family] = slice
		} else if len(slice.Endpoints) > 0 {
			s.foreign = append(s.foreign, slice.Name)
		}
	}
	revision, err := t.slices(t.namespace).labeled(discoveryv1.LabelServiceName, t.name).list(ctx, add)
	for _, family := range s.service.Spec.IPFamilies {
		if err == nil && s.own[family] == nil { // it may only have lost its label
			_, err = t.slices(t.namespace).named(sliceName(t.name, family)).list(ctx, add)
		}
	}
	if err != nil {
		return nil, err
	}
	s.revision, err = parseRevision(revision)
	return s, err
}

// observation has an entry only if all families agree on it.
func (s *serviceState) observation(component string) projector.Observation {
	o := projector.Observation{Component: component, Revision: s.revision}
	for i, family := range s.service.Spec.IPFamilies {
		entry, fence := sliceEntry(s.own[family]), sliceFence(s.own[family])
		if i == 0 {
			o.Entry, o.Sequence = entry, fence
		}
		if o.Sequence = min(o.Sequence, fence); !entry.Equal(o.Entry) {
			o.Entry = nil
		}
		if slice := s.own[family]; slice != nil {
			o.Owner = cmp.Or(o.Owner, slice.Annotations[OwnerAnnotation])
			o.Writer = cmp.Or(o.Writer, otherManager(slice.ManagedFields, "endpoints", "ports", SessionAnnotation, AddressAnnotation))
		}
	}
	return o
}

func (s *serviceState) admit(doc *projector.Document) error {
	for _, slice := range s.own {
		if err := doc.Admit(slice.Annotations[OwnerAnnotation], sliceFence(slice)); err != nil {
			return fmt.Errorf("service %s/%s: %w", s.service.Namespace, s.service.Name, err)
		}
	}
	return nil
}

// Read returns the leader to which the Service routes.
func (t *serviceTarget) Read(ctx context.Context, components []string) (all []projector.Observation, _ error) {
	s, err := t.load(ctx)
	if err != nil {
		return nil, err
	}
	for _, component := range components {
		all = append(all, s.observation(component))
	}
	return all, nil
}

// slicePlan is the difference between a Service's slices and a document.
type slicePlan struct {
	route
	podName         string // of the leader, while its term is open
	writes, deletes []*discoveryv1.EndpointSlice
	rejection       *fault
	hasNamesake     bool // a newer pod has the name of the leader's
}

// basis names the versions of the Service and the pod that p was made for. p may be nil.
func (p *slicePlan) basis() string {
	switch {
	case p == nil:
		return ""
	case p.pod == nil:
		return p.service.ResourceVersion
	}
	return p.service.ResourceVersion + " " + p.pod.ResourceVersion
}

func (t *serviceTarget) plan(ctx context.Context, s *serviceState, doc *projector.Document) (_ *slicePlan, err error) {
	entry := doc.Entries[t.subject.component]
	p := &slicePlan{route: route{service: s.service, doc: doc, subject: t.subject, leader: entry.Leader}}
	if entry.Settled && len(s.own) == 0 {
		return p, nil // deleted slices stay away until the next leader
	}
	if entry.Leader != nil && entry.Phase == "confirmed" {
		if p.podName = podName(entry.Leader); p.podName != "" {
			if p.pod, err = t.pods(t.namespace).get(ctx, p.podName); err != nil {
				return nil, err
			}
		}
		// A pod that was there may go before its lease ends. That is a failover, not a mistake.
		if shown := s.observation("").Entry; p.pod == nil && (shown == nil || shown.Session != entry.Leader.Session) {
			p.leader = nil
			p.rejection = faultf("NoPod", "the leader %s is no pod of the namespace %s; name the candidate, or its property pod, after its pod",
				entry.Leader.Candidate, t.namespace)
		}
		t.bindPod(ctx, s, p, entry)
	}

	for _, family := range s.service.Spec.IPFamilies {
		if want := p.slice(family, s.own[family]); !isSameSlice(s.own[family], want) {
			p.writes = append(p.writes, want)
		}
	}
	for family, slice := range s.own {
		if !slices.Contains(s.service.Spec.IPFamilies, family) {
			p.deletes = append(p.deletes, slice)
		}
	}
	return p, nil
}

// Push makes the EndpointSlices of the Service show the leader of doc.
func (t *serviceTarget) Push(ctx context.Context, doc *projector.Document) (receipt projector.Receipt, err error) {
	t.mu.Lock()
	t.last.steps++
	t.mu.Unlock()

	s, err := t.load(ctx)
	var p *slicePlan
	if err == nil {
		receipt.Revision, err = s.revision, s.admit(doc)
	}
	if err == nil {
		if p, err = t.plan(ctx, s, doc); err == nil {
			receipt, err = t.push(ctx, s, p)
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.last.steps, t.last.doc, t.last.err, t.last.basis = t.last.steps+1, doc, err, p.basis()
	if err == nil && t.last.shown != nil {
		t.last.shown = new(s.observation(t.subject.component))
	}
	wake(t.changes)
	return receipt, err
}

// push updates s with what it writes.
func (t *serviceTarget) push(ctx context.Context, s *serviceState, p *slicePlan) (projector.Receipt, error) {
	before := s.observation("").Entry
	for _, slice := range p.writes {
		if err := t.standInForFence(ctx, s, p, slice); err != nil {
			return projector.Receipt{}, err
		}
		if err := t.write(ctx, s, slice); err != nil {
			return projector.Receipt{}, err
		}
	}
	for _, slice := range p.deletes {
		if err := t.deleteSlice(ctx, slice); err != nil {
			return projector.Receipt{}, err
		}
	}

	receipt := projector.Receipt{Revision: s.revision, Wrote: len(p.writes)+len(p.deletes) > 0}
	if p.rejection != nil {
		receipt.Rejected = map[string]error{t.subject.component: p.rejection}
	} else if !before.Equal(s.observation("").Entry) {
		receipt.Changed = []string{t.subject.component}
	}
	return receipt, nil
}

// standInForFence is like [plan.standInForFence]. It gives want the version of a slice that it has created.
func (t *serviceTarget) standInForFence(ctx context.Context, s *serviceState, p *slicePlan, want *discoveryv1.EndpointSlice) error {
	family := corev1.IPFamily(want.AddressType)
	if p.doc.Recheck == nil || sliceFence(s.own[family]) != 0 {
		return nil
	}
	if s.own[family] == nil {
		empty := route{service: p.service, doc: &projector.Document{}, subject: p.subject}
		if err := t.write(ctx, s, empty.slice(family, nil)); err != nil {
			return err
		}
		*want = *p.slice(family, s.own[family])
	}
	return p.doc.Recheck(ctx)
}

func (t *serviceTarget) write(ctx context.Context, s *serviceState, slice *discoveryv1.EndpointSlice) (err error) {
	c, creating := t.slices(t.namespace), slice.ResourceVersion == ""
	request := c.request(http.MethodPost)
	if !creating {
		request = c.request(http.MethodPut).Name(slice.Name)
	}
	written := &discoveryv1.EndpointSlice{}
	if err := c.write(ctx, request.Param("fieldManager", fieldManager), slice, written); err != nil {
		return classifyWrite(fmt.Errorf("write endpointslices %s/%s: %w", t.namespace, slice.Name, err), true, creating)
	}
	if !isSameSlice(written, slice) {
		return fmt.Errorf("%w: a webhook alters endpointslices %s/%s", projector.ErrUnknownOutcome, t.namespace, slice.Name)
	}
	s.own[corev1.IPFamily(slice.AddressType)] = written
	s.revision, err = parseRevision(written.ResourceVersion)
	return err
}
