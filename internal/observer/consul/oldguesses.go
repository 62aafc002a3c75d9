package consul

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// This file has the [keys.Guesses] for a journal with older rules.

// seemsReleased guesses how a session that is gone has lost a key, which is nil if it was deleted.
//
// Consul frees the keys of a session in the same step in which it invalidates it, whereas a client that lets
// go takes two steps. After a restart of Consul, sessions that nobody renews expire together, which looks the same.
func (s *Store) seemsReleased(ctx context.Context, was session, name string, k *keyValue, sessionsIndex uint64) bool {
	switch ttl, _ := time.ParseDuration(was.TTL); {
	case was == (session{}), sessionsIndex == 0:
		return false
	case k == nil && was.Behavior != "delete":
		return true
	case time.Since(s.resumedAt) <= 2*ttl+keys.ReportInterval:
		return false
	case k != nil:
		return k.Session == "" && k.ModifyIndex != sessionsIndex
	}
	deleted, err := s.client.call(ctx, keyPath(name), url.Values{"keys": {""}, "separator": {"/"}}, nil, new([]string))
	return err == nil && deleted != sessionsIndex
}

// guessRemoval takes the deletion of a lock for the end of its election, unless its holder has lapsed.
func guessRemoval(r *keys.Report, name, holder string) {
	if holder == "" || r.Losses[holder].IsOrderly || slices.Contains(r.Guesses.Orderly, holder) {
		r.Guesses.Removed = append(r.Guesses.Removed, name)
	}
}
