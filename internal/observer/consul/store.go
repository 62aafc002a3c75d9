package consul

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/leadership-journal/journald/internal/observer/httpstore"
	"github.com/leadership-journal/journald/internal/observer/keys"
)

// Options configure a [Store].
type Options struct {
	Servers []string    // URLs of servers or agents
	Token   string      // for the access to keys and sessions
	TLS     *tls.Config // nil: the CAs of the system are trusted
}

// Store reports the keys below a prefix. It implements [keys.Store].
type Store struct {
	client *httpstore.Client
	header http.Header
	prefix string
	nodes  map[string]string // nodes of the sessions that hold a key without a value
}

// NewStore returns the store of the keys below a prefix. If the prefix is
// empty, it has all keys.
func NewStore(opts Options, prefix string) (*Store, error) {
	client, err := httpstore.New("Consul", opts.Servers, opts.TLS)
	if err != nil {
		return nil, err
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	s := &Store{client: client, header: http.Header{}, prefix: prefix, nodes: map[string]string{}}
	if opts.Token != "" {
		s.header.Set("X-Consul-Token", opts.Token)
	}
	return s, nil
}

// keyValue is a key in Consul's JSON.
type keyValue struct {
	Key         string
	Value       []byte
	Session     string
	CreateIndex uint64
	LockIndex   uint64 // number of acquisitions since the creation
}

// Watch implements [keys.Store]. Consul has no changes of the past. Each report
// is complete.
func (s *Store) Watch(ctx context.Context, _ string, report func(*keys.Report) error) error {
	for index := ""; ; {
		var all []keyValue
		next, err := s.get(ctx, "kv/"+s.prefix, url.Values{"recurse": {""}, "index": {index}, "wait": {keys.ReportInterval.String()}}, &all)
		if err != nil {
			return fmt.Errorf("list the keys: %w", err)
		}
		r := &keys.Report{Revision: next, Changed: map[string]*keys.Key{}}
		if next != index {
			r.Complete = true
			for i := range all {
				r.Changed[strings.TrimPrefix(all[i].Key, s.prefix)] = s.key(ctx, &all[i])
			}
		}
		if err := report(r); err != nil {
			return err
		}
		index = next
	}
}

func (s *Store) key(ctx context.Context, k *keyValue) *keys.Key {
	value := k.Value
	if len(value) == 0 && k.Session != "" {
		value = []byte(s.node(ctx, k.Session))
	}
	// Patroni deletes its key and keeps its session, so LockIndex repeats.
	// The sum rises with each acquisition.
	return &keys.Key{Value: value, Owner: k.Session, Acquired: k.CreateIndex + k.LockIndex}
}

// node returns the node of a session. If it is not known, the result is empty.
func (s *Store) node(ctx context.Context, session string) string {
	if node, known := s.nodes[session]; known {
		return node
	}
	var found []struct{ Node string }
	if _, err := s.get(ctx, "session/info/"+session, nil, &found); err != nil || len(found) == 0 {
		return "" // the token may not have the right
	}
	s.nodes[session] = found[0].Node
	return found[0].Node
}

// get decodes a response, and returns its index. Without any key, Consul
// responds with 404.
func (s *Store) get(ctx context.Context, path string, query url.Values, target any) (index string, err error) {
	ctx, cancel := s.client.WithTimeout(ctx)
	defer cancel()
	response, err := s.client.Do(ctx, http.MethodGet, "v1/"+path+"?"+query.Encode(), s.header.Clone(), http.NoBody)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	index = response.Header.Get("X-Consul-Index")
	switch {
	case response.StatusCode == http.StatusNotFound && index != "":
		return index, nil
	case response.StatusCode != http.StatusOK:
		status, text := httpstore.ErrorText(response)
		return "", fmt.Errorf("%s: %s", status, text)
	}
	if err := json.NewDecoder(response.Body).Decode(target); err != nil {
		return "", fmt.Errorf("read the response: %w", errors.Join(err, context.Cause(ctx)))
	}
	return index, nil
}
