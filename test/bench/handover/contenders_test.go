//go:build servers

package handover_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
)

// contender is a process that competes for a lease.
type contender interface {
	crash()   // stops without releasing the lease
	release() // shuts down gracefully
}

// timing holds client-go's LeaseDuration, RenewDeadline and RetryPeriod.
type timing struct{ duration, deadline, retry time.Duration }

// elector is a contender that uses client-go.
type elector struct{ kill, stop context.CancelFunc }

func (e elector) crash()   { e.kill() }
func (e elector) release() { e.stop() }

// startElector starts an elector that releases its lease only on a graceful
// stop.
func (h *harness) startElector(namespace, lease, name string) elector {
	b := h.B
	ctx, kill := context.WithCancel(b.Context())
	var graceful atomic.Bool
	lock := &resourcelock.LeaseLock{
		LeaseMeta:  metav1.ObjectMeta{Namespace: namespace, Name: lease},
		Client:     h.client.CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: name},
	}
	le, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock:            crashableLock{lock, &graceful},
		LeaseDuration:   h.timing.duration,
		RenewDeadline:   h.timing.deadline,
		RetryPeriod:     h.timing.retry,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) { <-ctx.Done() },
			OnStoppedLeading: func() {},
		},
	})
	require.NoError(b, err)
	ended := make(chan struct{})
	go func() { defer close(ended); le.Run(ctx) }()
	b.Cleanup(func() { kill(); <-ended })
	return elector{kill, func() { graceful.Store(true); kill() }}
}

// crashableLock simulates a crash by rejecting the write that releases it.
type crashableLock struct {
	resourcelock.Interface
	graceful *atomic.Bool
}

var errCrashed = errors.New("the process is gone")

func (l crashableLock) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	if r.HolderIdentity == "" && !l.graceful.Load() {
		return errCrashed
	}
	return l.Interface.Update(ctx, r)
}

// member is a contender that uses package candidate.
type member struct {
	conn      *crashableClient
	stop      context.CancelFunc
	unhealthy atomic.Bool
}

func (m *member) crash()   { m.conn.crash() }
func (m *member) release() { m.stop() }

// startCandidate starts a member with a health check that fails on demand.
func (h *harness) startCandidate(group, name string) *member {
	b := h.B
	c, err := client.Open(b.Context(), client.Options{
		Server:   h.server,
		Group:    group,
		Instance: name,
		Logger:   slog.New(slog.DiscardHandler),
	})
	require.NoError(b, err)
	ctx, stop := context.WithCancel(b.Context())
	m := &member{conn: newCrashableClient(c), stop: stop}
	ended := make(chan error, 1)
	go func() {
		ended <- candidate.Run(ctx, candidate.Config{
			Client:     m.conn,
			Name:       name,
			Components: []string{"leader"},
			Address:    "http://" + name,
			StopWithin: time.Second,
			Logger:     slog.New(slog.DiscardHandler),
			Checks: []health.Check{{
				Name:     "ill",
				Period:   100 * time.Millisecond,
				Deadline: 50 * time.Millisecond,
				Probe: func(context.Context) error {
					if m.unhealthy.Load() {
						return errors.New("injected failure")
					}
					return nil
				},
			}},
		}, candidate.Callbacks{OnGranted: func(ctx context.Context, _ *candidate.Term) error {
			<-ctx.Done()
			return nil
		}})
	}()
	b.Cleanup(func() {
		stop()
		if err := errors.Join(<-ended, c.Close()); err != nil {
			b.Log(err)
		}
	})
	return m
}

// crashableClient simulates a crash: afterwards, calls hang until canceled.
type crashableClient struct {
	client.Client
	crashed context.Context
	crash   context.CancelFunc
}

func newCrashableClient(c client.Client) *crashableClient {
	m := &crashableClient{Client: c}
	m.crashed, m.crash = context.WithCancel(context.Background())
	return m
}

// untilCrash derives a context that the crash cancels.
func (m *crashableClient) untilCrash(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	if m.crashed.Err() != nil {
		cancel()
	}
	stop := context.AfterFunc(m.crashed, cancel)
	return ctx, func() { stop(); cancel() }
}

func (m *crashableClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	callCtx, end := m.untilCrash(ctx)
	defer end()
	acks, err := m.Client.Append(callCtx, events...)
	if m.crashed.Err() != nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return acks, err
}

func (m *crashableClient) Renew(
	ctx context.Context, key alive.Key, beat alive.Heartbeat, revision uint64,
) (uint64, error) {
	callCtx, end := m.untilCrash(ctx)
	defer end()
	newer, err := m.Client.Renew(callCtx, key, beat, revision)
	if m.crashed.Err() != nil {
		<-ctx.Done()
		return 0, ctx.Err()
	}
	return newer, err
}

func (m *crashableClient) Follow(ctx context.Context, name string, notify func(client.Standing) error) error {
	callCtx, end := m.untilCrash(ctx)
	defer end()
	err := m.Client.Follow(callCtx, name, notify)
	if m.crashed.Err() != nil {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func groupName(n int) string { return fmt.Sprintf("g%02d", n) }
