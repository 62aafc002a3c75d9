package report

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

const minRetry, maxRetry = 100 * time.Millisecond, 10 * time.Second

// member is this process as a candidate of one group. It has one name and one
// heartbeat there, so the reporters of all its Leases share a member.
type member struct {
	config Config // of its first election
	client *client
	wake   chan struct{}

	// The other fields belong to the loop, or to the holder of mu after stopLoop.
	mu       sync.Mutex
	stopLoop func()

	name      string
	reporters []*Reporter
	known     membership
	policy    policy
	nextClaim time.Time
	patience  int // heartbeats for which the journal may disagree
}

// members is global, since the elections of a process are started independently of each other.
var members sync.Map //nolint:gochecknoglobals // see above

func memberOf(c Config) (*member, error) {
	client, err := newClient(c.Getenv)
	if err != nil {
		return nil, err
	}
	m, _ := members.LoadOrStore(c.Getenv("JOURNALD_SERVER")+pathOf(c.Group, c.Candidate), &member{
		config: c, client: client, name: c.Candidate, wake: make(chan struct{}, 1), stopLoop: func() {},
		known: membership{incarnation: newID()}, patience: minPatience,
	})
	return m.(*member), nil
}

func (m *member) signal() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// change makes a change to the list of elections, and joins for the new list.
func (m *member) change(ctx context.Context, change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stopLoop()
	change()
	if m.known.joined = 0; len(m.reporters) == 0 {
		m.client.http.CloseIdleConnections()
		return
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var loop wait.Group
	loop.StartWithContext(ctx, m.run)
	m.stopLoop = func() {
		cancel()
		loop.Wait()
	}
}

// add returns the prefix that keeps the reporter's checks apart from those of the others.
func (m *member) add(ctx context.Context, r *Reporter) (prefix string) {
	m.change(ctx, func() {
		if m.reporters = append(m.reporters, r); len(m.reporters) > 1 {
			prefix = r.config.Component + "/"
		}
	})
	return prefix
}

func (m *member) remove(ctx context.Context, r *Reporter, hasStopped bool, failure error) {
	m.change(ctx, func() {
		i := slices.Index(m.reporters, r)
		if i < 0 {
			return // it has never contended
		}
		m.reporters = slices.Delete(m.reporters, i, i+1)
		if m.policy.Election == external && ctx.Err() == nil { // else it has never tried to join, or has no time
			m.sayFarewell(ctx, r.farewell(hasStopped, failure))
		}
		if len(m.reporters) == 0 || len(r.config.Checks) > 0 { // only a new incarnation sheds a check
			m.beginIncarnation()
		}
	})
}

func (m *member) sayFarewell(ctx context.Context, events []object) {
	if len(events) == 0 {
		return
	}
	var err error
	for range m.client.servers {
		if _, err = m.send(ctx, events...); err == nil {
			return
		}
	}
	m.config.Logger.Error(err, "Failed to report the end to journald")
}

func (m *member) run(ctx context.Context) {
	for ctx.Err() == nil {
		m.runAt(ctx, m.path())
	}
}

// runAt returns when ctx ends, or the name changes.
func (m *member) runAt(ctx context.Context, path string) {
	var tasks wait.Group
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	standings := make(chan *standing)
	follow := sync.OnceFunc(func() { tasks.Start(func() { m.follow(ctx, path, standings) }) })

	for retry, wasRefused := time.Duration(0), false; ; {
		err := m.step(ctx)
		pause := time.Until(m.known.nextHeartbeat)
		switch {
		case ctx.Err() != nil, path != m.path():
			return
		case err != nil:
			if isRefused := errors.Is(err, errNotExternal); retry == 0 || isRefused != wasRefused {
				wasRefused = isRefused
				m.config.Logger.Error(err, "Failed to report to journald; the election goes on")
			}
			retry = min(max(2*retry, minRetry), maxRetry)
			pause = wait.Jitter(retry/2, 1)
		default:
			if retry != 0 {
				m.config.Logger.Info("Reporting to journald again")
			}
			retry = 0
			follow()
		}

		if m.policy.Election == managed {
			pause = min(pause, m.claimLeases(ctx))
		}
		select {
		case s := <-standings:
			m.apply(s)
		case <-m.wake:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// follow only makes orders faster, since each heartbeat brings the standing too.
func (m *member) follow(ctx context.Context, path string, standings chan<- *standing) {
	wait.JitterUntilWithContext(ctx, func(ctx context.Context) {
		err := m.client.stream(ctx, path+"/watch", standings)
		m.config.Logger.V(2).Info("The stream of orders has ended", "error", err)
	}, time.Second, 2, false)
}

// step reports the checks before the terms, so that no new leader is judged by an outdated result.
func (m *member) step(ctx context.Context) error {
	if err := m.leaveManagedGroup(ctx); err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	if m.known.joined == 0 {
		if err := m.join(ctx); err != nil {
			return fmt.Errorf("join: %w", err)
		}
	}
	for _, r := range m.reporters {
		if err := r.reportHealth(ctx); err != nil {
			return fmt.Errorf("report the checks: %w", err)
		}
		if r.term.Load() != nil && r.known.granted == 0 && r.config.IsHeld() {
			if err := r.grant(ctx); err != nil {
				return fmt.Errorf("report the term: %w", err)
			}
		}
	}
	if time.Now().Before(m.known.nextHeartbeat) {
		return nil
	}
	return m.heartbeat(ctx)
}
