package consul

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer/httpstore"
	"github.com/leadership-journal/journald/internal/observer/keys"
)

// Options configure a [Store].
type Options struct {
	Servers []string      // URLs of servers or agents
	Token   func() string // returns the present ACL token, which may read keys and sessions
	TLS     *tls.Config   // if nil, the system's CAs are trusted
}

// Store reports the keys below a prefix. It implements [keys.Store].
type Store struct {
	client *httpstore.Client
	token  func() string // may be nil
	prefix string

	// These are kept from one report to the next.
	locks    map[string]*keys.Key // by Consul's name of the key
	sessions map[string]session   // of the held ones

	resumedAt time.Time // of the watch's first answer, unless it is the very first watch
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
	return &Store{client: client, token: opts.Token, prefix: prefix}, nil
}

// keyValue is a key in Consul's JSON.
type keyValue struct {
	Key         string
	Value       []byte
	Session     string
	Flags       uint64
	CreateIndex uint64
	ModifyIndex uint64
	LockIndex   uint64 // number of acquisitions since the creation
}

// Watch implements [keys.Store] with blocking queries: Consul holds a request
// until the keys have changed since the given index, or the wait time is over.
// It then returns all keys. Consul keeps no history, so a watch can't resume at
// an earlier revision.
func (s *Store) Watch(ctx context.Context, since string, report func(*keys.Report) error) error {
	index := ""
	for {
		query := url.Values{
			"recurse": {""},
			"index":   {index},
			"wait":    {keys.ReportInterval.String()},
		}
		// A server that has just started replays its log, and meanwhile answers other reads with past states.
		query.Set("consistent", "")
		var all []keyValue
		next, err := s.get(ctx, "kv/"+s.prefix, query, &all)
		if err != nil {
			return fmt.Errorf("list the keys: %w", err)
		}
		if since != "" && index == "" {
			s.resumedAt = time.Now()
		}

		// If the index is unchanged, the empty report serves as a heartbeat.
		r := &keys.Report{Revision: next, Changed: map[string]*keys.Key{}}
		if next != index {
			if err := s.fill(ctx, r, all, index != ""); err != nil {
				return err
			}
		}
		if err := report(r); err != nil {
			return err
		}
		index = next
	}
}

// semaphoreFlags marks the keys of a semaphore, as in Consul's package api. Each
// contender holds one, so they name no leader.
const semaphoreFlags = 0xe0f69a2baa414de0

// session is a session in Consul's JSON. It is zero if it is gone, or may not be read.
type session struct{ Node, Behavior, TTL string }

// fill makes a complete report of all keys. isLive tells that the previous
// report was the last state before it.
func (s *Store) fill(ctx context.Context, r *keys.Report, all []keyValue, isLive bool) error {
	r.Complete, r.Losses = true, map[string]keys.Loss{}
	locks, sessions, byName := map[string]*keys.Key{}, map[string]session{}, map[string]*keyValue{}
	for i := range all {
		if k := &all[i]; k.Flags != semaphoreFlags {
			key := s.key(ctx, k, sessions)
			r.Changed[strings.TrimPrefix(k.Key, s.prefix)], byName[k.Key] = key, k
			if key.Acquired != 0 {
				locks[k.Key] = key
			}
		}
	}

	for name, was := range s.locks {
		k := byName[name]
		if k == nil {
			if err := s.checkRight(ctx, name); err != nil {
				return err
			}
		}
		if isLive && was.Owner != "" && (k == nil || k.Session != was.Owner) {
			r.Losses[was.Owner] = s.loss(ctx, was.Owner, k, r.Revision)
		}
		if k == nil && (was.Owner == "" || r.Losses[was.Owner].IsOrderly) {
			r.Removed = append(r.Removed, strings.TrimPrefix(name, s.prefix))
		}
	}
	if len(all) == 0 {
		if err := s.checkRight(ctx, cmp.Or(s.prefix, "any")); err != nil {
			return err
		}
	}
	s.locks, s.sessions = locks, sessions
	return nil
}

// checkRight returns an error if a key may not be read. A list just leaves such a
// key out, as if it did not exist.
func (s *Store) checkRight(ctx context.Context, name string) error {
	if _, err := s.get(ctx, "kv/"+name, nil, new([]keyValue)); err != nil {
		return fmt.Errorf("read a key: %w", err)
	}
	return nil
}

// key converts a Consul key, and adds its session to sessions. A held key without
// a value gets the name of its session's node.
func (s *Store) key(ctx context.Context, k *keyValue, sessions map[string]session) *keys.Key {
	was := s.locks[k.Key]
	if k.LockIndex == 0 && k.Session == "" && was == nil {
		return &keys.Key{Value: k.Value} // not a lock
	}

	// LockIndex alone does not identify an acquisition. Patroni deletes its key
	// and creates it again with the same session, which resets LockIndex.
	key := &keys.Key{Value: k.Value, Owner: k.Session, Acquired: k.CreateIndex + k.LockIndex}
	if k.Session == "" {
		return key
	}
	// A plain write resets it too, although the key stays held.
	key.IsRecounted = k.LockIndex == 0
	if was != nil && was.Owner == k.Session && key.IsRecounted && key.Acquired < was.Acquired {
		key.Acquired = was.Acquired
	}
	if sessions[k.Session] = s.sessions[k.Session]; sessions[k.Session] == (session{}) {
		sessions[k.Session], _ = s.session(ctx, k.Session)
	}
	key.OwnerName = sessions[k.Session].Node
	return key
}

// session returns a session, and the index of the last change of any session.
func (s *Store) session(ctx context.Context, id string) (_ session, index string) {
	var found []session
	index, err := s.get(ctx, "session/info/"+id, nil, &found)
	if err != nil || len(found) == 0 {
		return session{}, index // the token may not have the right
	}
	return found[0], index
}

// loss tells how a session has lost a key, which is nil if it was deleted.
//
// Consul releases or deletes the keys of a session in the same step in which it
// invalidates it, twice its TTL after the last renewal. A client that lets go
// does these in two steps. After a restart of Consul, sessions that nobody renews
// expire together, which looks the same.
func (s *Store) loss(ctx context.Context, id string, k *keyValue, index string) keys.Loss {
	was := s.sessions[id]
	now, sessionsIndex := s.session(ctx, id)
	if k != nil {
		index = strconv.FormatUint(k.ModifyIndex, 10)
	}
	ttl, _ := time.ParseDuration(was.TTL)
	switch {
	case was == (session{}) || sessionsIndex == "":
	case now != (session{}), k == nil && was.Behavior != "delete":
		return keys.Loss{IsOrderly: true}
	case k != nil && k.Session != "": // the next holder has come in between
	case sessionsIndex != index && time.Since(s.resumedAt) > 2*ttl+keys.ReportInterval:
		return keys.Loss{IsOrderly: true}
	case ttl > 0:
		return keys.Loss{Renewed: time.Now().Add(-2 * ttl)}
	}
	return keys.Loss{}
}

// get decodes the response to a GET request into target, and returns its index.
// A 404 with an index means that no key matches, and leaves target unchanged.
func (s *Store) get(
	ctx context.Context, path string, query url.Values, target any,
) (index string, err error) {
	ctx, cancel := s.client.WithTimeout(ctx)
	defer cancel()

	header := http.Header{}
	if s.token != nil {
		header.Set("X-Consul-Token", s.token())
	}
	response, err := s.client.Do(ctx, http.MethodGet, "v1/"+path+"?"+query.Encode(), header, http.NoBody)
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
		return "", &httpstore.ResponseError{Status: status, Text: text}
	}

	if err := json.NewDecoder(response.Body).Decode(target); err != nil {
		return "", fmt.Errorf("read the response: %w", errors.Join(err, context.Cause(ctx)))
	}
	return index, nil
}
