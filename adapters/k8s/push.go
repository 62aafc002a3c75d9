package k8s

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/leadership-journal/journald/projector"
)

// Push records in journals contain these texts.
var (
	errFlinkObject = errors.New("it is missing, and only Flink may create it: made without its lock, it would keep Flink from ever electing")

	errElectionLock = errors.New("a live election is under way there: name another object, or observe it with kind: k8s/election")
)

// push makes the object show the leaders in doc, with at most one write to an existing object.
//
// It compares doc with the newest known version, and writes only if they
// differ, on condition that this version is still current. After a conflict the
// caller retries. A component that can't be stored is listed in the receipt as
// rejected, and does not hold up the others.
func (o *object) push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	if doc.Guarded || o.target.spec.Guarded {
		// The entries belong to another system. Only its lock may be taken.
		return o.reelect(ctx, doc)
	}

	components := slices.Collect(maps.Keys(doc.Entries))
	o.expect(components...)
	o.refused.Store(nil)
	receipt, err := o.publish(ctx, doc)
	if errors.Is(err, projector.ErrPermanent) && len(components) > 0 {
		o.refused.Store(&components[0])
	}
	for component := range receipt.Rejected { // the text in its way may go, which changes no leader
		o.refused.Store(&component)
	}
	return receipt, err
}

func (o *object) publish(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	base, err := o.latest(ctx, doc.Fresh)
	if err != nil {
		return projector.Receipt{}, err
	}
	// Once journald has removed an entry, others are free to use it, or to delete the object.
	if doc = doc.For(base.owner(), base.fence()); len(doc.Entries) == 0 {
		return projector.Receipt{Revision: base.revision}, nil
	}

	p := plan{object: o, doc: doc, base: base}
	if err := p.compare(); err != nil {
		return projector.Receipt{Revision: base.revision}, fmt.Errorf("%s: %w", &o.resource, err)
	}
	if !p.needsWrite {
		return projector.Receipt{Revision: base.revision, Rejected: p.rejected}, nil
	}

	if err := p.standInForFence(ctx); err != nil {
		return projector.Receipt{}, err
	}
	written, err := o.replace(ctx, p.base, p.nextObject())
	if err != nil {
		return projector.Receipt{}, err
	}
	if err := p.checkStored(written); err != nil {
		return projector.Receipt{Revision: written.revision}, fmt.Errorf("%s: %w", &o.resource, err)
	}
	return projector.Receipt{
		Revision: written.revision,
		Changed:  p.changed,
		Wrote:    true,
		Rejected: p.rejected,
	}, nil
}

// plan describes the changes that make an object show a document.
type plan struct {
	object     *object
	doc        *projector.Document
	base       *objectVersion   // version to update; base.whole is nil if the object is missing
	changed    []string         // components with entries that will change, sorted
	rejected   map[string]error // components that the layout can't store, with the reasons
	needsWrite bool
}

// compare compares the object with the document, and sets the fields changed,
// rejected and needsWrite. It returns an error if journald must not write the
// object.
func (p *plan) compare() error {
	if err := p.checkWritable(); err != nil {
		return err
	}

	for _, component := range slices.Sorted(maps.Keys(p.doc.Entries)) {
		e := p.doc.Entries[component]
		if err := cmp.Or(p.object.layout.check(component, &e), p.checkText(component)); err != nil {
			p.reject(component, err)
		} else if !p.isShown(component, &e) {
			p.changed = append(p.changed, component)
		}
	}
	if l, ok := p.object.layout.(configMap); ok && len(p.changed) > 0 {
		p.rejectExcess(l)
	}

	// Even if no entry changes, a new sequence must be written: it is the fence
	// that stops late writes with an older one.
	differs := len(p.changed) > 0 || p.base.whole == nil || p.base.fence() != p.doc.Sequence || p.base.owner() != p.doc.Owner
	p.needsWrite = differs && len(p.accepted()) > 0
	return nil
}

// standInForFence makes the write to an object without a fence depend on a version
// that is older than a look at the journal. It creates a missing object for that.
func (p *plan) standInForFence(ctx context.Context) (err error) {
	if p.doc.Recheck == nil || p.base.fence() != 0 {
		return nil
	}
	if o := p.object; p.base.whole == nil {
		if p.base, err = o.replace(ctx, p.base, o.newManagedObject()); err != nil {
			return err
		}
		if err := p.base.decodeWhole(o.kind); err != nil {
			return err
		}
	}
	return p.doc.Recheck(ctx)
}

// checkWritable returns an error if the object belongs to another system,
// journal or group, or has a higher sequence.
func (p *plan) checkWritable() error {
	o := p.object
	if p.base.whole == nil {
		if o.target.spec.Layout == Flink && strings.HasSuffix(o.name, flinkObjectSuffix) {
			return errFlinkObject
		}
		return nil
	}

	if isElectionLock(p.base.whole) {
		return fmt.Errorf("%w: %w", projector.ErrPermanent, errElectionLock)
	}
	if err := p.doc.Admit(p.base.owner(), p.base.fence()); err != nil {
		return err
	}
	subject := p.base.Metadata.Annotations[SubjectAnnotation]
	if subject != "" && subject != o.subject {
		return fmt.Errorf("%w: it shows %s already, and can't show %s too",
			projector.ErrPermanent, subject, o.subject)
	}
	return nil
}

// checkText returns an error if a component's key may hold another program's data. The fence
// of a common object says nothing about a single key, since any component may have set it.
func (p *plan) checkText(component string) error {
	l, isConfigMap := p.object.layout.(configMap)
	isFenced := p.object.component != allComponents && p.base.fence() != 0
	if !isConfigMap || p.base.whole == nil || isFenced {
		return nil
	}
	text, _ := dataOf(p.base.whole)[l.key(component)].(string)
	if err := p.doc.CheckText(component, text); err != nil && !l.recognizes(text) {
		return fmt.Errorf("%s, key %s: %w", &p.object.resource, l.key(component), err)
	}
	return nil
}

// alteredError names the part of a write that admission has changed. The write has
// had an effect, and another one would fare the same.
type alteredError string

func (e alteredError) Error() string {
	return "a mutating webhook or policy alters " + string(e) + " on each write: exempt this object from it"
}

func (alteredError) Unwrap() []error {
	return []error{projector.ErrPermanent, projector.ErrUnknownOutcome}
}

// checkStored compares the API server's answer to a write with what was sent.
func (p *plan) checkStored(written *objectVersion) error {
	if written.fence() != p.doc.Sequence {
		return alteredError("the annotation " + SequenceAnnotation)
	}
	if written.owner() != p.doc.Owner {
		return alteredError("the annotation " + OwnerAnnotation)
	}
	if err := written.decodeWhole(p.object.kind); err != nil {
		return fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, err)
	}
	for _, component := range p.changed {
		if e := p.doc.Entries[component]; !p.object.layout.shows(written.whole, component, &e) {
			return alteredError("the entry of " + component)
		}
	}
	return nil
}

// isShown reports whether the object already has this entry.
func (p *plan) isShown(component string, e *projector.Entry) bool {
	if p.base.whole == nil {
		return e.Leader == nil
	}
	return p.object.layout.shows(p.base.whole, component, e)
}

func (p *plan) reject(component string, err error) {
	if p.rejected == nil {
		p.rejected = map[string]error{}
	}
	p.rejected[component] = err
}

// nextObject returns a copy of the object with the entries of the document. It
// also sets entries that have not changed, because a Lease has the times of its
// last write.
func (p *plan) nextObject() *unstructured.Unstructured {
	o := p.object
	next := o.newManagedObject()
	if p.base.whole != nil {
		next = p.base.whole.DeepCopy()
	}

	for _, component := range p.accepted() {
		e := p.doc.Entries[component]
		o.layout.set(next, component, &e, o.client.opts.Now())
	}
	setFence(next, p.doc, o.subject)
	return next
}

// accepted returns the components that the layout can store.
func (p *plan) accepted() []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(p.doc.Entries)), func(component string) bool {
		return p.rejected[component] != nil
	})
}

// newManagedObject returns an empty object with journald's labels.
func (o *object) newManagedObject() *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{}}
	u.SetAPIVersion(o.kind.version.String())
	u.SetKind(o.kind.objectKind)
	u.SetNamespace(o.namespace)
	u.SetName(o.name)
	u.SetLabels(map[string]string{managedByLabel: managedBy})
	return u
}
