package consul

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/internal/observer/httpstore"
)

// client calls Consul's HTTP API. It is safe for concurrent use.
type client struct {
	*httpstore.Client
	token func() string // may be nil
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

	isUnreadable bool // nothing else is known
}

// session is a session in Consul's JSON. It is zero if it is gone, or may not be read.
type session struct{ Node string }

// key returns a key, or nil if there is none. The index is then that of the last change of any key.
func (c client) key(ctx context.Context, name string) (k *keyValue, index uint64, err error) {
	var found []keyValue
	if index, err = c.call(ctx, keyPath(name), url.Values{}, nil, &found); len(found) > 0 {
		k = &found[0]
	}
	return k, index, err
}

func keyPath(name string) string { return (&url.URL{Path: "kv/" + name}).EscapedPath() }

// trees returns the readable keys that begin with one of the names. The verb for a single key would fail if one is missing.
func (c client) trees(ctx context.Context, names []string) (map[string]*keyValue, error) {
	const maxOperations = 64 // in a transaction
	found := map[string]*keyValue{}
	for batch := range slices.Chunk(names, maxOperations) {
		var operations []any
		for _, name := range batch {
			operations = append(operations, map[string]any{"KV": map[string]string{"Verb": "get-tree", "Key": name}})
		}
		body, err := json.Marshal(operations)
		if err != nil {
			return nil, err
		}
		var answer struct{ Results []struct{ KV keyValue } }
		if _, err := c.call(ctx, "txn", url.Values{}, body, &answer); err != nil {
			return nil, err
		}
		for i := range answer.Results {
			found[answer.Results[i].KV.Key] = &answer.Results[i].KV
		}
	}
	return found, nil
}

func (c client) session(ctx context.Context, id string) session {
	var found []session
	if _, err := c.call(ctx, "session/info/"+id, url.Values{}, nil, &found); err != nil || len(found) == 0 {
		return session{} // the token may not have the right
	}
	return found[0]
}

// call decodes the response to a read into target, and returns its index.
// A 404 with an index means that no key matches, and leaves target unchanged.
func (c client) call(ctx context.Context, path string, query url.Values, body []byte, target any) (index uint64, err error) {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()

	method, header := http.MethodGet, http.Header{}
	if body != nil {
		method = http.MethodPut
	}
	if c.token != nil {
		header.Set("X-Consul-Token", c.token())
	}
	// A server that has just started replays its log, and meanwhile answers other reads with past states.
	query.Set("consistent", "")
	response, err := c.Do(ctx, method, "v1/"+path+"?"+query.Encode(), header, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()

	switch index, err = strconv.ParseUint(response.Header.Get("X-Consul-Index"), 10, 64); {
	case response.StatusCode == http.StatusNotFound && err == nil:
		return index, nil
	case response.StatusCode != http.StatusOK:
		status, text := httpstore.ErrorText(response)
		return 0, &httpstore.ResponseError{Status: status, Text: text}
	}

	if err := json.NewDecoder(response.Body).Decode(target); err != nil {
		return 0, fmt.Errorf("read the response: %w", errors.Join(err, context.Cause(ctx)))
	}
	return index, nil
}

func isForbidden(err error) bool {
	refusal, ok := errors.AsType[*httpstore.ResponseError](err)
	return ok && strings.HasPrefix(refusal.Status, strconv.Itoa(http.StatusForbidden))
}
