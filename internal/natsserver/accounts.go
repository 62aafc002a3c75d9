package natsserver

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/natsgateway"
)

const (
	accountPrefix = "journald-client-"

	// reuseDelay is the time in which the gateway has read the last message
	// of an account without connections.
	reuseDelay = time.Minute
)

// accounts are the NATS accounts of clients, one for each identity.
//
// nats-server can't remove an account, and each pod of a service account is
// another identity. So unused accounts pass to identities with the same name.
type accounts struct {
	realm string

	mu     sync.Mutex
	byKey  map[string]*account
	byName map[string][]*account
}

type account struct {
	*server.Account
	identity    *access.Identity
	connections int
	releasedAt  time.Time
}

func newAccounts(realm string) *accounts {
	return &accounts{realm: realm, byKey: map[string]*account{}, byName: map[string][]*account{}}
}

// Realm implements [natsgateway.Senders].
func (all *accounts) Realm() string { return all.realm }

// Identity implements [natsgateway.Senders].
func (all *accounts) Identity(key string) *access.Identity {
	all.mu.Lock()
	defer all.mu.Unlock()
	if a := all.byKey[key]; a != nil {
		return a.identity
	}
	return nil
}

// acquire returns the account for a new connection.
func (all *accounts) acquire(srv *server.Server, id *access.Identity, now time.Time) (*account, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	a := all.find(id, now)
	if a == nil {
		key := strconv.Itoa(len(all.byKey))
		a = &account{}
		all.byKey[key] = a
		var err error
		if a.Account, err = all.register(srv, key, id.Name); err != nil {
			return nil, fmt.Errorf("create the NATS account of %s: %w", id.Name, err)
		}
		all.byName[id.Name] = append(all.byName[id.Name], a)
	}
	// The account outlives the credentials of any one connection.
	a.identity = &access.Identity{Name: id.Name, Aliases: id.Aliases, Candidates: id.Candidates}
	a.connections++
	return a, nil
}

// find returns the account of an identity, or an unused one, or nil.
func (all *accounts) find(id *access.Identity, now time.Time) (unused *account) {
	for _, a := range all.byName[id.Name] {
		if isSameIdentity(a.identity, id) {
			return a
		}
		if a.connections == 0 && now.Sub(a.releasedAt) > reuseDelay {
			unused = a
		}
	}
	return unused
}

func (all *accounts) release(a *account, now time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	a.connections--
	a.releasedAt = now
}

func (all *accounts) register(srv *server.Server, key, identity string) (*server.Account, error) {
	a, err := srv.RegisterAccount(accountPrefix + all.realm + "-" + key)
	if err != nil {
		return nil, err
	}
	journal := srv.GlobalAccount()
	err = a.AddStreamImport(journal, natsgateway.Inbox(identity)+".>", "")
	for _, subject := range natsgateway.Services() {
		to := natsgateway.ServiceSubject(all.realm, key, subject)
		err = errors.Join(err, a.AddServiceImport(journal, subject, to))
	}
	return a, err
}

// exportGateway lets the accounts of clients import the gateway's subjects.
func exportGateway(srv *server.Server) error {
	journal := srv.GlobalAccount()
	return errors.Join(
		journal.AddServiceExport(natsgateway.ServiceExport, nil),
		journal.AddStreamExport(natsgateway.StreamExport, nil))
}

func isSameIdentity(a, b *access.Identity) bool {
	return a.Name == b.Name && slices.Equal(a.Aliases, b.Aliases) && slices.Equal(a.Candidates, b.Candidates)
}
