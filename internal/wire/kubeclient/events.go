package kubeclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// Event is one event of a watch.
type Event[T any] struct {
	Type     watch.EventType `json:"type"`
	Object   T               `json:"object"`
	Revision uint64          `json:"-"`
}

// Decoder waits for the next event, and sets its type and object. It returns the object's
// metadata or, for an error of the server, its status. After the last event the error is io.EOF.
type Decoder[T any] func(*Event[T]) (*kubewire.Object, error)

// Events yields the events in the response to a watch, and closes it. An error is the last value.
func Events[T any](body io.ReadCloser, decode func(io.Reader) Decoder[T]) iter.Seq2[*Event[T], error] {
	return func(yield func(*Event[T], error) bool) {
		defer body.Close()
		for next := decode(body); ; {
			e, err := next.read()
			if errors.Is(err, io.EOF) || !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// Decoded returns the Open of a [listwatch.Loop]. open starts a watch, see [Timeouts.OpenWatch].
func Decoded[T any](
	open func(context.Context, uint64) (io.ReadCloser, error), decode func(io.Reader) Decoder[T],
) func(context.Context, uint64) (listwatch.Watch[*Event[T]], error) {
	return func(ctx context.Context, revision uint64) (w listwatch.Watch[*Event[T]], _ error) {
		body, err := open(ctx, revision)
		if err != nil {
			return w, err
		}
		next := decode(body)
		w.Close, w.Next = body.Close, func() (*Event[T], uint64, error) {
			e, err := next.read()
			if err != nil {
				return nil, 0, err
			}
			return e, e.Revision, nil
		}
		return w, nil
	}
}

// IsRevisionGone reports whether the API server has discarded a revision, or has gone back to before it.
// Its answer "Too large resource version" proves neither, since a server whose cache lags gives it too.
func IsRevisionGone(err error) bool {
	return apierrors.IsResourceExpired(err) || apierrors.IsGone(err) || errors.Is(err, listwatch.ErrWentBack)
}

func (next Decoder[T]) read() (*Event[T], error) {
	e := new(Event[T])
	head, err := next(e)
	if err != nil {
		return nil, err
	} else if e.Type == watch.Error {
		return nil, head.Err()
	}
	if e.Revision, err = strconv.ParseUint(head.Metadata.ResourceVersion, 10, 64); err != nil || e.Revision == 0 {
		return nil, fmt.Errorf("the resourceVersion %q is not a number", head.Metadata.ResourceVersion)
	}
	return e, nil
}

// JSON decodes whole objects of any type.
func JSON[T any](body io.Reader) Decoder[T] {
	decoder := json.NewDecoder(body)
	return func(e *Event[T]) (*kubewire.Object, error) {
		var raw Event[json.RawMessage]
		if err := decoder.Decode(&raw); err != nil {
			return nil, err
		}
		head := new(kubewire.Object)
		if e.Type = raw.Type; e.Type == watch.Error {
			return head, json.Unmarshal(raw.Object, &head.Status)
		}
		var version struct {
			Metadata struct {
				ResourceVersion *string `json:"resourceVersion"`
			} `json:"metadata"`
		}
		version.Metadata.ResourceVersion = &head.Metadata.ResourceVersion
		return head, errors.Join(json.Unmarshal(raw.Object, &version), json.Unmarshal(raw.Object, &e.Object))
	}
}

// Wire decodes only the fields that concern leaders and locks, into the part of a T that fields returns.
func Wire[T any](decoder *kubewire.Decoder, fields func(*T) *kubewire.Object) Decoder[T] {
	var decoded kubewire.Event
	return func(e *Event[T]) (*kubewire.Object, error) {
		decoded = kubewire.Event{}
		err := decoder.Next(&decoded)
		head := fields(&e.Object)
		e.Type, *head = watch.EventType(decoded.Type), decoded.Object
		return head, err
	}
}
