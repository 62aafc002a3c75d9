package k8s

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/projector"
)

// collection is a selection of objects whose Go type is T.
type collection[T any] struct {
	client         *Client
	api            *rest.RESTClient
	resource       string
	namespace      string // empty: all
	labels, fields string // selectors
}

func (c collection[T]) named(name string) collection[T] {
	c.fields = "metadata.name=" + name
	return c
}

func (c collection[T]) labeled(key, value string) collection[T] {
	c.labels = key + "=" + value
	return c
}

func (c collection[T]) request(verb string) *rest.Request {
	return c.api.Verb(verb).Namespace(c.namespace).Resource(c.resource).MaxRetries(0)
}

func (c collection[T]) query() *rest.Request {
	return c.request(http.MethodGet).Param("labelSelector", c.labels).Param("fieldSelector", c.fields)
}

// write is like do, but waits for as long as admission may take.
func (c collection[T]) write(ctx context.Context, request *rest.Request, body, answer any) error {
	projector.BeginWrite(ctx)
	ctx, cancel := context.WithTimeout(ctx, projector.RequestTimeout)
	defer cancel()
	return c.send(ctx, request, body, answer)
}

// do sends a request with a body, unless that is nil.
func (c collection[T]) do(ctx context.Context, request *rest.Request, body, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, c.client.timeouts.Response)
	defer cancel()
	return c.send(ctx, request, body, answer)
}

func (c collection[T]) send(ctx context.Context, request *rest.Request, body, answer any) error {
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		request.SetHeader("Content-Type", "application/json").Body(text)
	}
	result := request.Do(c.client.withLogger(ctx))
	text, err := result.Raw()
	if err != nil {
		return result.Error() // it has the server's words
	}
	return json.Unmarshal(text, answer)
}

// get returns nil if there is no such object.
func (c collection[T]) get(ctx context.Context, name string) (object *T, _ error) {
	err := c.do(ctx, c.request(http.MethodGet).Name(name), nil, &object)
	if err != nil && statusCode(err) != http.StatusNotFound {
		return nil, classifyRead(fmt.Errorf("get %s %s/%s: %w", c.resource, c.namespace, name, err))
	}
	return object, nil
}

// list visits all objects, and returns the revision at which they were read.
func (c collection[T]) list(ctx context.Context, visit func(*T)) (revision string, _ error) {
	for next := ""; ; {
		var page struct {
			Metadata metav1.ListMeta `json:"metadata"`
			Items    []*T            `json:"items"`
		}
		if err := c.do(ctx, c.query().Param("limit", "500").Param("continue", next), nil, &page); err != nil {
			return "", classifyRead(fmt.Errorf("list %s: %w", c.resource, err))
		}
		for _, object := range page.Items {
			visit(object)
		}
		if next = page.Metadata.Continue; next == "" {
			return page.Metadata.ResourceVersion, nil
		}
	}
}

// mirror calls changed with all objects that keep selects, by namespace/name, and
// again after each change of one, until ctx ends. The map is only valid in the call.
// After a failure it passes nil.
func (c collection[T]) mirror(ctx context.Context, keep func(*T) bool, changed func(map[string]*T)) {
	m := &mirror[T]{collection: c, keep: keep, changed: changed}
	loop := listwatch.Loop[*kubeclient.Event[T]]{
		Name: c.resource, StableAfter: healthyWatch, Verify: m.verify,
		List: m.load, Open: kubeclient.Decoded(m.watch, kubeclient.JSON[T]), Handle: m.handle, Failed: m.noteFailure,
	}
	loop.Run(ctx)
}

// signal tells of the start of a watch, and of each change.
func (c collection[T]) signal(ctx context.Context, changes chan<- struct{}) {
	c.mirror(ctx, func(*T) bool { return true }, func(objects map[string]*T) {
		if objects != nil {
			wake(changes)
		}
	})
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// mirror is the state of [collection.mirror].
type mirror[T any] struct {
	collection[T]
	keep      func(*T) bool
	changed   func(map[string]*T)
	kept      map[string]*T
	hasWarned bool
}

func (m *mirror[T]) update(object *T, exists bool) (isNews bool) {
	meta := any(object).(metav1.Object)
	key := meta.GetNamespace() + "/" + meta.GetName()
	wasKept := m.kept[key] != nil
	if delete(m.kept, key); exists && m.keep(object) {
		m.kept[key] = object
	}
	return wasKept || m.kept[key] != nil
}

func (m *mirror[T]) load(ctx context.Context) (uint64, error) {
	release, err := m.client.acquireWatchSlot(ctx)
	if err != nil {
		return 0, err
	}
	m.kept = map[string]*T{}
	revision, err := m.list(ctx, func(object *T) { m.update(object, true) })
	if release(); err != nil {
		return 0, err
	}
	m.changed(m.kept)
	return parseRevision(revision)
}

func (m *mirror[T]) verify(ctx context.Context, revision uint64) error {
	var page metav1.PartialObjectMetadataList
	if err := m.do(ctx, m.query().Param("limit", "1"), nil, &page); err != nil {
		return err
	}
	newest, err := parseRevision(page.ResourceVersion)
	if err != nil {
		return err
	}
	return listwatch.CheckReached(revision, newest)
}

func (m *mirror[T]) watch(ctx context.Context, revision uint64) (io.ReadCloser, error) {
	return m.client.timeouts.OpenWatch(m.client.withLogger(ctx), m.query(), revision)
}

func (m *mirror[T]) handle(e *kubeclient.Event[T]) {
	if e.Type != watch.Bookmark && m.update(&e.Object, e.Type != watch.Deleted) {
		m.changed(m.kept)
	}
}

// noteFailure lets the end of a stable watch pass, since the next list tells more.
// In an outage it waits for the API server's return, which a backoff would miss by seconds.
func (m *mirror[T]) noteFailure(ctx context.Context, err error, wasStable bool, backoff time.Duration) time.Duration {
	if !wasStable && !m.hasWarned {
		m.client.opts.Logger.WarnContext(ctx, "failed to watch for Services that follow a leader", "namespace", m.namespace, "error", err)
	}
	if m.hasWarned = !wasStable; !wasStable {
		m.changed(nil)
	}
	if isUnavailable(statusCode(err)) {
		if _, waited := m.client.recovery.wait(ctx, m.client.probe); waited {
			return rand.N(recoveryJitter)
		}
	}
	return backoff
}
