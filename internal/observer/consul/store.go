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
	Token   string      // ACL token that may read keys and sessions
	TLS     *tls.Config // if nil, the system's CAs are trusted
}

// Store reports the keys below a prefix. It implements [keys.Store].
type Store struct {
	client *httpstore.Client
	header http.Header
	prefix string
	nodes  map[string]string // cache of node names, by session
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

// Watch implements [keys.Store] with blocking queries: Consul holds a request
// until the keys have changed since the given index, or the wait time is over.
// It then returns all keys. Consul keeps no history, so a watch can't resume at
// an earlier revision.
func (s *Store) Watch(ctx context.Context, _ string, report func(*keys.Report) error) error {
	index := ""
	for {
		query := url.Values{
			"recurse": {""},
			"index":   {index},
			"wait":    {keys.ReportInterval.String()},
		}
		var all []keyValue
		next, err := s.get(ctx, "kv/"+s.prefix, query, &all)
		if err != nil {
			return fmt.Errorf("list the keys: %w", err)
		}

		// If the index is unchanged, the empty report serves as a heartbeat.
		r := &keys.Report{Revision: next, Changed: map[string]*keys.Key{}}
		if next != index {
			r.Complete = true
			s.pruneNodes(all)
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

// key converts a Consul key. The value names the leader, so a held key without
// a value gets the name of its session's node.
func (s *Store) key(ctx context.Context, k *keyValue) *keys.Key {
	// A plain write can reset the LockIndex of a key that is still held.
	if k.LockIndex == 0 && k.Session == "" {
		return &keys.Key{Value: k.Value} // not a lock
	}

	value := k.Value
	if len(value) == 0 && k.Session != "" {
		value = []byte(s.node(ctx, k.Session))
	}

	// LockIndex alone does not identify an acquisition. Patroni deletes its key
	// and creates it again with the same session, which resets LockIndex.
	// Adding CreateIndex gives a number that keeps rising.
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

// pruneNodes drops the cached nodes of sessions that hold none of the keys.
func (s *Store) pruneNodes(all []keyValue) {
	kept := map[string]string{}
	for i := range all {
		if node, known := s.nodes[all[i].Session]; known {
			kept[all[i].Session] = node
		}
	}
	s.nodes = kept
}

// get decodes the response to a GET request into target, and returns its index.
// A 404 with an index means that no key matches, and leaves target unchanged.
func (s *Store) get(
	ctx context.Context, path string, query url.Values, target any,
) (index string, err error) {
	ctx, cancel := s.client.WithTimeout(ctx)
	defer cancel()

	response, err := s.client.Do(ctx, http.MethodGet, "v1/"+path+"?"+query.Encode(),
		s.header.Clone(), http.NoBody)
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
