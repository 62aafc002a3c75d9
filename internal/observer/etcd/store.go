package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// Store reports the keys below a prefix. It implements [keys.Store].
type Store struct {
	client     *client
	prefix     string
	start, end []byte // the range of the keys
}

// NewStore returns the store of the keys below a prefix. If the prefix is
// empty, it has all keys.
func NewStore(opts Options, prefix string) (*Store, error) {
	c, err := newClient(opts)
	if err != nil {
		return nil, err
	}

	// etcd selects keys by a half-open range. A zero byte at both ends means
	// all keys, and the range for a prefix ends at that prefix with its last
	// byte incremented.
	s := &Store{client: c, start: []byte{0}, end: []byte{0}}
	if prefix != "" {
		s.prefix = strings.TrimSuffix(prefix, "/") + "/"
		s.start = []byte(s.prefix)
		s.end = []byte(s.prefix[:len(s.prefix)-1] + string(rune('/'+1)))
	}
	return s, nil
}

// keyValue is a key in etcd's JSON.
type keyValue struct {
	Key      []byte `json:"key"`
	Value    []byte `json:"value"`
	Created  int64  `json:"create_revision,string"`
	Modified int64  `json:"mod_revision,string"`
	Lease    int64  `json:"lease,string"`
}

type header struct {
	Cluster  string `json:"cluster_id"`
	Revision int64  `json:"revision,string"`
}

type rangeRequest struct {
	Key         []byte `json:"key"`
	RangeEnd    []byte `json:"range_end"`
	Revision    int64  `json:"revision,omitzero"`
	MinModified int64  `json:"min_mod_revision,omitzero"`
	KeysOnly    bool   `json:"keys_only,omitzero"`
}

type rangeResponse struct {
	Header header     `json:"header"`
	Keys   []keyValue `json:"kvs"`
	Count  int        `json:"count,string"` // without the restriction by MinModified
}

// watchResponse is one message in the stream of a watch.
type watchResponse struct {
	Error  *statusError `json:"error"`
	Result struct {
		Created        bool   `json:"created"`
		Canceled       bool   `json:"canceled"`
		CancelReason   string `json:"cancel_reason"`
		CompactedUntil int64  `json:"compact_revision,string"`
		Events         []struct {
			Type string   `json:"type"` // DELETE, or nothing
			Key  keyValue `json:"kv"`
		} `json:"events"`
	} `json:"result"`
}

// watch is the state of one call of [Store.Watch]. It lists the keys, and then
// follows etcd's stream of changes.
//
// A silent stream may mean that nothing has changed, or that it hangs. To tell
// these apart, the watch regularly probes for changes with a separate request.
// If the stream fails to deliver them, the watch ends with errBehind.
type watch struct {
	*Store
	report   func(*keys.Report) error
	cluster  string           // id of the cluster to which the revisions belong
	revision int64            // all changes up to this revision were reported
	names    map[string]int64 // keys that exist at that revision, with their leases
	leases   leases

	// awaitedRevision is the revision that the stream must reach to catch up
	// with a probe. It is 0 if the stream is not known to be behind.
	awaitedRevision int64
	// A probe shows deletions only by its count of keys. They have arrived when no more keys
	// are left than that, or when the stream has reached the revision of the probe itself.
	probedCount    int
	probedRevision int64

	// progressAt is the time of the last event, or of the probe that set
	// awaitedRevision.
	progressAt time.Time
}

// Watch implements [keys.Store]. etcd has all changes of the past, until it
// compacts them.
func (s *Store) Watch(ctx context.Context, since string, report func(*keys.Report) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	w := &watch{Store: s, report: report, names: map[string]int64{}, leases: leases{client: s.client, byID: map[int64]*lease{}}}
	if err := w.list(ctx, since); err != nil {
		return err
	}

	stream, err := s.client.open(ctx, "watch", map[string]any{"create_request": map[string]any{
		"key":            s.start,
		"range_end":      s.end,
		"start_revision": strconv.FormatInt(w.revision+1, 10),
	}})
	if err != nil {
		return fmt.Errorf("watch the keys: %w", err)
	}
	responses, ended := make(chan *watchResponse), make(chan error, 1)
	go func() {
		defer func() { _ = stream.Close() }()
		ended <- readStream(ctx, stream, responses)
	}()

	probe := time.NewTicker(keys.ReportInterval / 2)
	defer probe.Stop()
	for err == nil {
		select {
		case r := <-responses:
			err = w.handle(ctx, r)
		case <-probe.C:
			err = w.probe(ctx)
			w.leases.refresh(ctx)
		case err = <-ended:
		}
	}
	return err
}

// readStream passes on the messages of a watch until it ends.
func readStream(ctx context.Context, stream io.Reader, responses chan<- *watchResponse) error {
	for d := json.NewDecoder(stream); ; {
		r := &watchResponse{}
		if err := d.Decode(r); err != nil {
			return fmt.Errorf("the watch has ended: %w", errors.Join(err, context.Cause(ctx)))
		}
		select {
		case responses <- r:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// list reports all keys as of since, which has the form "<revision>@<cluster>".
// It falls back to the current keys if since is empty, was compacted, or comes
// from a different cluster.
func (w *watch) list(ctx context.Context, since string) error {
	revision, cluster, _ := strings.Cut(since, "@")
	request := &rangeRequest{Key: w.start, RangeEnd: w.end}
	request.Revision, _ = strconv.ParseInt(revision, 10, 64)
	response := &rangeResponse{}
	err := w.client.call(ctx, "kv/range", request, response)

	isOtherCluster := err == nil && response.Header.Cluster != cluster
	if request.Revision != 0 && (hasCode(err, codeOutOfRange) || isOtherCluster) {
		request.Revision = 0
		response = &rangeResponse{}
		err = w.client.call(ctx, "kv/range", request, response)
	}
	if err != nil {
		return fmt.Errorf("list the keys: %w", err)
	}

	w.cluster = response.Header.Cluster
	w.revision = response.Header.Revision
	if request.Revision != 0 {
		w.revision = request.Revision
	}

	all := w.newReport()
	all.Complete = true
	for i := range response.Keys {
		w.put(all, &response.Keys[i])
	}
	return w.report(all)
}

func (w *watch) newReport() *keys.Report {
	return &keys.Report{
		Revision: fmt.Sprintf("%d@%s", w.revision, w.cluster),
		Changed:  map[string]*keys.Key{},
		Losses:   map[string]keys.Loss{},
	}
}

// put adds a created or modified key to a report.
func (w *watch) put(r *keys.Report, k *keyValue) {
	name := strings.TrimPrefix(string(k.Key), w.prefix)
	w.leases.add(k.Lease)
	w.leases.remove(w.names[name])
	w.names[name] = k.Lease
	key := &keys.Key{Value: k.Value, Acquired: uint64(k.Created)}
	if k.Lease != 0 {
		key.Owner = strconv.FormatInt(k.Lease, 16)
	}
	r.Changed[name] = key
}

// handle reports the changes in a message. Each revision has a report of its
// own, so that no leader is missed.
func (w *watch) handle(ctx context.Context, r *watchResponse) error {
	switch {
	case r.Error != nil:
		return fmt.Errorf("the watch has ended: %w", r.Error)
	case r.Result.Canceled:
		return fmt.Errorf("etcd has ended the watch: %s (compacted until revision %d)",
			r.Result.CancelReason, r.Result.CompactedUntil)
	}

	var next *keys.Report
	for i := range r.Result.Events {
		event := &r.Result.Events[i]
		if next == nil || event.Key.Modified != w.revision {
			if next != nil {
				if err := w.report(next); err != nil {
					return err
				}
			}
			w.revision = event.Key.Modified
			next = w.newReport()
		}

		if event.Type == "DELETE" {
			name := strings.TrimPrefix(string(event.Key.Key), w.prefix)
			if id := w.names[name]; id != 0 {
				next.Losses[strconv.FormatInt(id, 16)] = w.leases.loss(ctx, id)
				w.leases.remove(id)
			}
			delete(w.names, name)
			next.Changed[name] = nil
		} else {
			w.put(next, &event.Key)
		}
	}
	if next == nil {
		return nil
	}

	w.progressAt = time.Now()
	if err := w.report(next); err != nil {
		return err
	}
	hasDeletions := len(w.names) <= w.probedCount || w.revision >= w.probedRevision
	if w.awaitedRevision != 0 && w.revision >= w.awaitedRevision && hasDeletions {
		return w.reportCaughtUp()
	}
	return nil
}

// reportCaughtUp sends an empty report, which tells the receiver that it has
// all changes up to the last probe.
func (w *watch) reportCaughtUp() error {
	w.awaitedRevision, w.leases.isLive = 0, true
	return w.report(w.newReport())
}

// maxLag is the maximum time that a watch may take to report a change.
const maxLag = 5 * time.Second

var (
	errBehind   = errors.New("the watch does not report the latest changes")
	errWentBack = errors.New("etcd was restored or replaced")
)

// probe asks the server whether there are changes that the watch has not
// reported yet. Without it, a watch could hang unnoticed.
func (w *watch) probe(ctx context.Context) error {
	request := &rangeRequest{Key: w.start, RangeEnd: w.end, MinModified: w.revision + 1, KeysOnly: true}
	response := &rangeResponse{}
	if err := w.client.call(ctx, "kv/range", request, response); err != nil {
		return fmt.Errorf("look for changes: %w", err)
	}

	// A load balancer may send the probe to a restored cluster, and leave the stream with the former one.
	// The probe is linearizable, so a member that merely lags does not answer with a lower revision.
	if response.Header.Cluster != w.cluster || response.Header.Revision < w.revision {
		return errWentBack
	}

	// Deleted keys are not returned, so they show only in the count.
	if len(response.Keys) == 0 && response.Count == len(w.names) {
		return w.reportCaughtUp()
	}

	if w.awaitedRevision == 0 {
		w.awaitedRevision, w.probedCount, w.probedRevision = w.revision+1, response.Count, response.Header.Revision
		w.progressAt = time.Now()
		for i := range response.Keys {
			w.awaitedRevision = max(w.awaitedRevision, response.Keys[i].Modified)
		}
	}
	if time.Since(w.progressAt) > maxLag {
		return errBehind
	}
	return nil
}
