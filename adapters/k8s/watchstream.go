package k8s

import (
	"context"
	"io"
	"net/http"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// openWatch starts a watch of the changes after a revision.
func (r *resource) openWatch(ctx context.Context, revision uint64) (io.ReadCloser, error) {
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
	return r.client.timeouts.OpenWatch(r.client.withLogger(ctx), request, revision)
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

// newEventDecoder decodes whole objects, on which a write can be based, unless they are only observed.
func (r *resource) newEventDecoder(body io.Reader) kubeclient.Decoder[objectVersion] {
	if r.observeOnly {
		return kubeclient.Wire(kubewire.NewDecoder(r.kind.wire, body, &r.client.eventBuffers), func(v *objectVersion) *kubewire.Object {
			v.partial = true
			return &v.Object
		})
	}
	decoder := jsontext.NewDecoder(body, kubewire.FromAPIServer())
	return func(e *kubeclient.Event[objectVersion]) (*kubewire.Object, error) {
		return &e.Object.Object, json.UnmarshalDecode(decoder, e)
	}
}
