package k8s

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// watchStream reads the response of one watch request as a series of versions
// of an object. It keeps track of the revision, so that the next watch can
// resume where this one ends. It does not reconnect, and is not safe for
// concurrent use.
type watchStream struct {
	resource *resource
	body     io.ReadCloser
	events   eventDecoder
	openedAt time.Time
	revision uint64 // revision of the last event or bookmark
}

// openWatch starts a watch of the changes after a revision.
func (r *resource) openWatch(ctx context.Context, revision uint64) (*watchStream, error) {
	clients := r.client.rest
	if r.observeOnly {
		// These connections are read only periodically to save CPU time. Have
		// them read without delay until the watch is open.
		clients = r.client.observers
		r.client.openingWatches.Add()
		defer r.client.openingWatches.Done()
	}

	request := r.requestBy(clients, http.MethodGet).
		SetHeader("Accept", r.acceptHeader()).
		Param("fieldSelector", r.fieldSelector())
	body, err := r.client.timeouts.OpenWatch(r.client.withLogger(ctx), request, revision)
	if err != nil {
		return nil, fmt.Errorf("watch %s: %w", r, err)
	}
	return &watchStream{
		resource: r,
		body:     body,
		events:   r.newEventDecoder(body),
		openedAt: time.Now(),
		revision: revision,
	}, nil
}

// acceptHeader returns the format for the response. If journald may write the
// object, it is JSON, because protobuf drops fields that this version of the
// API doesn't know.
func (r *resource) acceptHeader() string {
	if r.observeOnly {
		return kubewire.Accept
	}
	return runtime.ContentTypeJSON
}

// next waits for the next version of the object. It returns nil when the API
// server ends the watch normally.
//
// A deletion yields an empty version. A bookmark only advances the revision.
func (w *watchStream) next() (*objectVersion, error) {
	for {
		var e watchEvent
		err := w.events.next(&e)
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if err == nil {
			err = w.setRevision(&e)
		}
		if err != nil {
			return nil, fmt.Errorf("watch %s: %w", w.resource, err)
		}

		switch watch.EventType(e.Type) {
		case watch.Added, watch.Modified:
			return &e.Object, nil
		case watch.Deleted:
			return &objectVersion{revision: w.revision}, nil
		}
	}
}

// setRevision stores the revision of an event, at which a new watch can
// continue. If the event has the type ERROR, it returns the error.
func (w *watchStream) setRevision(e *watchEvent) error {
	if e.Type == string(watch.Error) {
		return e.Object.Err()
	}

	revision, err := parseRevision(e.Object.Metadata.ResourceVersion)
	if err != nil {
		return err
	}
	if revision < w.revision {
		return fmt.Errorf("the revision fell from %d to %d", w.revision, revision)
	}

	w.revision = revision
	e.Object.revision = revision
	return nil
}

func (w *watchStream) close() error { return w.body.Close() }

// watchEvent is one event of a watch.
type watchEvent struct {
	Type   string        `json:"type"`
	Object objectVersion `json:"object"`
}

// eventDecoder decodes the events of a watch.
type eventDecoder interface {
	// next waits for the next event. If the response has ended after a
	// complete event, it returns io.EOF.
	next(e *watchEvent) error
}

func (r *resource) newEventDecoder(body io.Reader) eventDecoder {
	if r.observeOnly {
		return partialDecoder{kubewire.NewDecoder(r.kind.wire, body, &r.client.eventBuffers)}
	}
	return wholeDecoder{jsontext.NewDecoder(body, kubewire.FromAPIServer())}
}

// wholeDecoder decodes whole objects, on which a write can be based.
type wholeDecoder struct{ json *jsontext.Decoder }

func (d wholeDecoder) next(e *watchEvent) error { return json.UnmarshalDecode(d.json, e) }

// partialDecoder decodes only the fields that concern leaders and locks.
type partialDecoder struct{ wire *kubewire.Decoder }

func (d partialDecoder) next(e *watchEvent) error {
	var decoded kubewire.Event
	if err := d.wire.Next(&decoded); err != nil {
		return err
	}
	e.Type = decoded.Type
	e.Object = objectVersion{Object: decoded.Object, partial: true}
	return nil
}
