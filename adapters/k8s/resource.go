package k8s

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

	"encoding/json/jsontext"
	"encoding/json/v2"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/projector"
)

// fieldManager is journald's name in the managedFields of an object.
const fieldManager = "journald"

// resource addresses one ConfigMap or Lease, and sends the REST requests for
// it. It holds no state, and is used as a map key to share watches.
//
// It passes raw JSON rather than typed objects, so that a write preserves
// fields that this version of the API does not know.
type resource struct {
	client      *Client
	kind        kind
	namespace   string
	name        string
	observeOnly bool // the watch stores only the leaders, not the whole object
}

// String returns the resource's name for error messages.
func (r *resource) String() string { return r.kind.resource + " " + r.namespace + "/" + r.name }

// request returns a request that client-go never repeats. Only the caller knows
// whether this would be safe.
func (r *resource) request(verb string) *rest.Request { return r.requestBy(r.client.rest, verb) }

func (r *resource) requestBy(clients map[string]*rest.RESTClient, verb string) *rest.Request {
	return clients[r.kind.name].Verb(verb).Namespace(r.namespace).Resource(r.kind.resource).MaxRetries(0)
}

// sendRequest returns the body of the response. A refusal by the API server is
// returned as an error that package apierrors can inspect.
func (r *resource) sendRequest(ctx context.Context, request *rest.Request) ([]byte, error) {
	result := request.Do(r.client.withLogger(ctx))
	if err := result.Error(); err != nil {
		return nil, err
	}
	return result.Raw()
}

// get reads the object. If it is missing, the result is a version with revision
// 0.
func (r *resource) get(ctx context.Context) (*objectVersion, error) {
	body, err := r.sendRequest(ctx, r.request(http.MethodGet).Name(r.name))
	if apierrors.IsNotFound(err) {
		return &objectVersion{}, nil
	}
	if err != nil {
		return nil, classifyRead(fmt.Errorf("get %s: %w", r, err))
	}
	return newObjectVersion(body)
}

// list reads the object with a list request, because that also returns a
// revision for a watch. If the object is missing, the result is a version with
// this revision.
func (r *resource) list(ctx context.Context) (v *objectVersion, revision uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.client.timeouts.Response)
	defer cancel()

	request := r.request(http.MethodGet).Param("fieldSelector", r.fieldSelector())
	body, err := r.sendRequest(ctx, request)
	if err != nil {
		return nil, 0, fmt.Errorf("list %s: %w", r, err)
	}
	if v, revision, err = decodeList(body); err != nil {
		return nil, 0, fmt.Errorf("list %s: %w", r, err)
	}
	return v, revision, nil
}

// decodeList decodes a list that is selected by name, and so has at most one
// item.
func decodeList(body []byte) (v *objectVersion, revision uint64, err error) {
	var list struct {
		Metadata struct {
			ResourceVersion string `json:"resourceVersion"`
		} `json:"metadata"`
		Items []jsontext.Value `json:"items"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return nil, 0, fmt.Errorf("decode: %w", err)
	}
	if revision, err = parseRevision(list.Metadata.ResourceVersion); err != nil {
		return nil, 0, err
	}

	if len(list.Items) == 0 {
		return &objectVersion{revision: revision}, revision, nil
	}
	v, err = newObjectVersion(list.Items[0])
	return v, revision, err
}

func (r *resource) fieldSelector() string {
	return fields.OneTermEqualSelector("metadata.name", r.name).String()
}

// write creates the object, or replaces the version that is stated as
// resourceVersion in the body.
func (r *resource) write(ctx context.Context, body []byte, creating bool) (*objectVersion, error) {
	request, verb := r.request(http.MethodPut).Name(r.name), "update"
	if creating {
		request, verb = r.request(http.MethodPost), "create"
	}

	projector.BeginWrite(ctx)

	// A request that never got a connection has certainly written nothing.
	// After that point, a failure may leave the outcome unknown.
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { sent.Store(true) },
	})

	request.Param("fieldManager", fieldManager).
		SetHeader("Content-Type", runtime.ContentTypeJSON).
		Body(body)
	response, err := r.sendRequest(ctx, request)
	if err != nil {
		return nil, classifyWrite(fmt.Errorf("%s %s: %w", verb, r, err), sent.Load(), creating)
	}

	v, err := newObjectVersion(response)
	if err != nil {
		// The request was sent, but its response is unreadable.
		const wasSent = true
		return nil, classifyWrite(fmt.Errorf("%s %s: %w", verb, r, err), wasSent, creating)
	}
	return v, nil
}
