package k8s

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/retry"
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

// do sends a request with a body, unless that is nil.
func (c collection[T]) do(ctx context.Context, request *rest.Request, body, answer any) error {
	ctx, cancel := context.WithTimeout(c.client.withLogger(ctx), c.client.timeouts.Response)
	defer cancel()
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		request.SetHeader("Content-Type", "application/json").Body(text)
	}
	result := request.Do(ctx)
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
func (c collection[T]) mirror(ctx context.Context, keep func(*T) bool, changed func(map[string]*T)) {
	const minWait, maxWait = 250 * time.Millisecond, 10 * time.Second
	for ctx.Err() == nil {
		hasWarned := false
		for range retry.Backoff(ctx, minWait, maxWait) {
			start := time.Now()
			err := c.listAndWatch(ctx, keep, changed)
			if err != nil && ctx.Err() == nil && !hasWarned {
				c.client.opts.Logger.WarnContext(ctx, "failed to watch for Services that follow a leader", "namespace", c.namespace, "error", err)
				hasWarned = true
			}
			if time.Since(start) > 2*maxWait {
				break
			}
		}
	}
}

// signal tells of the start of a watch, and of each change.
func (c collection[T]) signal(ctx context.Context, changes chan<- struct{}) {
	c.mirror(ctx, func(*T) bool { return true }, func(map[string]*T) { wake(changes) })
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (c collection[T]) listAndWatch(ctx context.Context, keep func(*T) bool, changed func(map[string]*T)) error {
	kept := map[string]*T{}
	update := func(object *T, exists bool) (isNews bool) {
		meta := any(object).(metav1.Object)
		key := meta.GetNamespace() + "/" + meta.GetName()
		wasKept := kept[key] != nil
		if delete(kept, key); exists && keep(object) {
			kept[key] = object
		}
		return wasKept || kept[key] != nil
	}
	release, err := c.client.acquireWatchSlot(ctx)
	if err != nil {
		return err
	}
	revision, err := c.list(ctx, func(object *T) { update(object, true) })
	if release(); err != nil {
		return err
	}
	changed(kept)

	stream, err := c.query().Param("watch", "true").Param("resourceVersion", revision).Stream(c.client.withLogger(ctx))
	if err != nil {
		return fmt.Errorf("watch %s: %w", c.resource, err)
	}
	defer stream.Close()
	for events := json.NewDecoder(stream); ; {
		var event struct {
			Type   string `json:"type"`
			Object T      `json:"object"`
		}
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF), event.Type == "ERROR": // it has timed out, or its revision is too old
			return nil
		case err != nil:
			return fmt.Errorf("watch %s: %w", c.resource, err)
		case update(&event.Object, event.Type != "DELETED"):
			changed(kept)
		}
	}
}
