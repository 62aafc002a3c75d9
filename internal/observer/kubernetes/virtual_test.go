package kubernetes_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/leadership-journal/journald/internal/observer/kubernetes"
)

// virtualServer is an API server with Leases, Endpoints and pods for a virtual
// clock. It is the transport of its clients. test/integrations/observe runs the same elections
// on a real one.
type virtualServer struct {
	mu       sync.Mutex
	changed  *sync.Cond
	versions []version      // the revision of each is its index + 2
	newest   map[string]int // index in versions, by name
	oldest   int            // a watch can't begin before this revision
	network  networkState
	cuts     int            // each cut ends all watches
	restores int            // so does each restore, but without an error
	refusal  int            // the status of all responses, unless it is 0
	refusals map[string]int // the same for the single objects of a resource
	reads    int            // of single objects that exist

	selection   kubernetes.Selection // of its observers
	offset      time.Duration        // of its clock
	isLagging   bool                 // its cache has reached no revision that a list asks for
	isUnstamped bool                 // objects have no managedFields
}

type version struct {
	resource, name string
	text           json.RawMessage
}

type networkState int

const (
	connected networkState = iota
	frozen                 // data waits
	cut                    // connections fail
)

var errCut = errors.New("connection refused")

func newVirtualServer() *virtualServer {
	s := &virtualServer{newest: map[string]int{}}
	s.changed = sync.NewCond(&s.mu)
	return s
}

func (s *virtualServer) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
	s.changed.Broadcast()
}

func (s *virtualServer) revision() int { return len(s.versions) + 1 }

func (s *virtualServer) write(name string, spec *coordinationv1.LeaseSpec) {
	s.put("leases", name, func(meta metav1.ObjectMeta) any { return &coordinationv1.Lease{ObjectMeta: meta, Spec: *spec} })
}

// annotate writes an object that has only annotations.
func (s *virtualServer) annotate(resource, name string, annotations map[string]string) {
	s.put(resource, name, func(meta metav1.ObjectMeta) any {
		meta.Annotations = annotations
		return &metav1.PartialObjectMetadata{ObjectMeta: meta}
	})
}

// put writes an object. Objects of different resources need different names.
func (s *virtualServer) put(resource, name string, object func(metav1.ObjectMeta) any) {
	s.change(func() {
		meta := metav1.ObjectMeta{Name: name, Namespace: "default", ResourceVersion: strconv.Itoa(s.revision() + 1)}
		if !s.isUnstamped {
			meta.ManagedFields = []metav1.ManagedFieldsEntry{{Time: new(metav1.NewTime(time.Now().Add(s.offset)))}}
		}
		s.newest[name] = len(s.versions)
		s.versions = append(s.versions, version{resource, name, mustJSON(object(meta))})
	})
}

// refuse answers the reads of a resource's objects with a status or, if that is 0, stops doing so.
func (s *virtualServer) refuse(resource string, status int) {
	s.change(func() { s.refusals = map[string]int{resource: status} })
}

func (s *virtualServer) setNetwork(state networkState) {
	s.change(func() {
		if s.network = state; state == cut {
			s.cuts++
		}
	})
}

// dropWatchCache has the effect of a restart. Lists of the past still work.
func (s *virtualServer) dropWatchCache() { s.change(func() { s.oldest = s.revision() }) }

// await waits for a condition while the network is connected. The caller must
// hold mu.
func (s *virtualServer) await(ctx context.Context, cuts int, isReady func() bool) error {
	for ctx.Err() == nil {
		if s.network == cut || s.cuts != cuts {
			return errCut
		}
		if s.network == connected && isReady() {
			return nil
		}
		s.changed.Wait()
	}
	return ctx.Err()
}

func (s *virtualServer) RoundTrip(r *http.Request) (*http.Response, error) {
	context.AfterFunc(r.Context(), func() { s.change(func() {}) })
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.await(r.Context(), s.cuts, func() bool { return true }); err != nil {
		return nil, err
	}
	name, resource := path.Base(r.URL.Path), path.Base(path.Dir(r.URL.Path))
	revision, err := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	if err != nil {
		revision = s.revision()
	}
	status, body := http.StatusOK, io.Reader(http.NoBody)
	switch index, exists := s.newest[name]; {
	case s.refusal != 0:
		status = s.refusal
	case s.refusals[resource] != 0:
		status = s.refusals[resource]
	case r.URL.Query().Has("watch") && revision < s.oldest:
		body = bytes.NewBufferString(`{"type":"ERROR","object":{"kind":"Status","status":"Failure","reason":"Expired","code":410}}`)
	case r.URL.Query().Has("watch"):
		seconds, _ := strconv.Atoi(r.URL.Query().Get("timeoutSeconds"))
		timeout := time.Duration(seconds) * time.Second
		time.AfterFunc(timeout, func() { s.change(func() {}) })
		body = &virtualWatch{
			server: s, request: r, revision: revision, cuts: s.cuts, restores: s.restores, resource: name, end: time.Now().Add(timeout),
		}
	case r.URL.Query().Has("resourceVersionMatch") && (s.isLagging || revision > s.revision()):
		status, body = http.StatusGatewayTimeout, bytes.NewBufferString(`{"kind":"Status","apiVersion":"v1","status":"Failure",
			"reason":"Timeout","code":504,"details":{"causes":[{"reason":"ResourceVersionTooLarge"}]}}`)
	case r.URL.Query().Has("limit"):
		body = bytes.NewReader(s.list(name, revision))
	case name == "pods":
		body = bytes.NewReader(s.selectPods(r.URL.Query().Get("fieldSelector")))
	case exists:
		s.reads++
		body = bytes.NewReader(s.versions[index].text)
	default:
		missing := apierrors.NewNotFound(schema.GroupResource{Resource: resource}, name).Status()
		missing.Kind, missing.APIVersion = "Status", "v1"
		status, body = http.StatusNotFound, bytes.NewReader(mustJSON(missing))
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(body)}, nil
}

func (s *virtualServer) list(resource string, revision int) []byte {
	items := map[string]json.RawMessage{}
	for i := revision - 2; i >= 0 && len(items) < len(s.newest); i-- {
		v := s.versions[i]
		if _, exists := s.newest[v.name]; exists && v.resource == resource && items[v.name] == nil {
			items[v.name] = v.text
		}
	}
	return mustJSON(map[string]any{"metadata": metav1.ListMeta{ResourceVersion: strconv.Itoa(revision)}, "items": slices.Collect(maps.Values(items))})
}

func (s *virtualServer) selectPods(selector string) []byte {
	var list corev1.PodList
	for _, index := range s.newest {
		var pod corev1.Pod
		isPod := s.versions[index].resource == "pods" && json.Unmarshal(s.versions[index].text, &pod) == nil
		if isPod && (selector == "metadata.name="+pod.Name || selector == "spec.nodeName="+pod.Spec.NodeName) {
			list.Items = append(list.Items, pod)
		}
	}
	return mustJSON(list)
}

// virtualWatch is the response to a watch.
type virtualWatch struct {
	server         *virtualServer
	request        *http.Request
	revision, cuts int
	restores       int
	resource       string
	end            time.Time
	pending        bytes.Buffer
}

func (w *virtualWatch) Read(p []byte) (int, error) {
	if s := w.server; w.pending.Len() == 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		hasNext := func() bool {
			for w.revision < s.revision() && s.versions[w.revision-1].resource != w.resource {
				w.revision++
			}
			return w.revision < s.revision()
		}
		isOver := func() bool { return s.restores != w.restores || !time.Now().Before(w.end) }
		if err := s.await(w.request.Context(), w.cuts, func() bool { return hasNext() || isOver() }); err != nil {
			return 0, err
		}
		if !hasNext() {
			return 0, io.EOF
		}
		w.pending.WriteString(`{"type":"MODIFIED","object":` + string(s.versions[w.revision-1].text) + "}\n")
		w.revision++
	}
	return w.pending.Read(p)
}

func mustJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}
