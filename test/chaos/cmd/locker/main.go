// Command locker is a worker of TestTruth that elects with the client library of
// etcd or of Consul. It is a module of its own, so that journald does not depend
// on these libraries. It prints its work in the format of the command worker.
//
//	locker election|mutex|consul SERVER KEY NAME TTL
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	consul "github.com/hashicorp/consul/api"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	workEvery  = 100 * time.Millisecond
	retryEvery = 250 * time.Millisecond
)

type locker struct {
	kind, server, key, name string
	ttl                     time.Duration
}

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	if len(os.Args) != 6 {
		log.Fatal("usage: locker election|mutex|consul SERVER KEY NAME TTL")
	}
	ttl, err := time.ParseDuration(os.Args[5])
	if err != nil {
		log.Fatal(err)
	}
	l := locker{kind: os.Args[1], server: os.Args[2], key: os.Args[3], name: os.Args[4], ttl: ttl}
	contend := l.inEtcd
	if l.kind == "consul" {
		contend = l.inConsul
	}

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		if err := contend(ctx); err != nil {
			log.Print(l.name, ": ", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(retryEvery):
		}
	}
}

// inEtcd lasts for one session.
func (l locker) inEtcd(ctx context.Context) error {
	client, err := etcd.New(etcd.Config{Endpoints: []string{l.server}})
	if err != nil {
		return err
	}
	defer client.Close()

	// The session outlives ctx, since it has to release the key.
	granting, cancel := context.WithTimeout(ctx, l.ttl)
	defer cancel()
	seconds := int(l.ttl / time.Second)
	lease, err := client.Grant(granting, int64(seconds))
	if err != nil {
		return err
	}
	session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(seconds))
	if err != nil {
		return err
	}
	defer session.Close()
	ctx, lose := context.WithCancel(ctx)
	defer lose()
	defer context.AfterFunc(session.Ctx(), lose)()

	election := concurrency.NewElection(session, l.key)
	name, release := l.name, election.Resign
	if l.kind == "mutex" {
		mutex := concurrency.NewMutex(session, l.key)
		name, release = fmt.Sprintf("%x", lease.ID), mutex.Unlock // its key has no value
		err = mutex.Lock(ctx)
	} else {
		err = election.Campaign(ctx, l.name)
	}
	if err != nil {
		return err
	}
	l.work(ctx, name, session.Done())
	return release(session.Ctx())
}

// inConsul lasts for one session.
func (l locker) inConsul(ctx context.Context) (err error) {
	client, err := consul.NewClient(&consul.Config{Address: l.server})
	if err != nil {
		return err
	}
	session, _, err := client.Session().Create(&consul.SessionEntry{TTL: l.ttl.String(), LockDelay: time.Millisecond}, nil)
	if err != nil {
		return err
	}
	// Lock would end its own session in the background, perhaps after the process.
	done, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- client.Session().RenewPeriodic(l.ttl.String(), session, nil, done) }()
	defer func() {
		close(done)
		err = errors.Join(err, <-ended)
	}()

	lock, err := client.LockOpts(&consul.LockOptions{Key: l.key, Value: []byte(l.name), Session: session, LockWaitTime: time.Second})
	if err != nil {
		return err
	}
	lost, err := lock.Lock(ctx.Done())
	if lost == nil {
		return errors.Join(err, ctx.Err())
	}
	l.work(ctx, l.name, lost)
	return lock.Unlock()
}

func (l locker) work(ctx context.Context, shownAs string, lost <-chan struct{}) {
	began := time.Now().UnixNano()
	for ctx.Err() == nil {
		fmt.Println(time.Now().UnixNano(), began, l.name, shownAs)
		select {
		case <-ctx.Done():
		case <-lost:
			return
		case <-time.After(workEvery):
		}
	}
}
