package projector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Lease decides which instance may try to take over. Without it, two instances
// could take over from each other again and again. Decisions don't depend on it.
//
// If it also has a method IsCertain() bool, writes to targets wait while that
// is false.
type Lease interface {
	// Acquire waits until this instance holds the lease. The returned
	// context ends when the lease is lost.
	Acquire(ctx context.Context) (held context.Context, err error)

	// Release lets another instance acquire the lease at once.
	Release(ctx context.Context) error
}

// Meter counts events for metrics. Its methods must return quickly, and must
// not call the projector.
type Meter interface {
	Applied(r *journal.Record, result view.Result)
	Pushed(o Object, err error, receipt Receipt, took time.Duration)
}

// Config configures a [Projector].
type Config struct {
	// Instance is the name of this instance. It must be unique among the
	// instances with the same journal.
	Instance string

	Log   journal.Log
	Lease Lease

	// Connect returns the targets that the policies describe.
	Connect Connect

	// Discover finds further targets while this instance acts. It may be nil.
	Discover Discover

	// Leaders is the built-in key-value bucket that shows all leaders. If nil,
	// no bucket is written.
	Leaders Leaders

	// ScanLeaders reads that bucket after a takeover or a reload, and if a key is wrong.
	// If it is nil, each key is read by itself.
	ScanLeaders ScanLeaders

	// ForgetAfter returns the time of rule Forget. It must be nil or return 0 while a client
	// may fold its group by older rules. A change brings another takeover.
	ForgetAfter func() time.Duration

	// Origin is stored in each takeover. It may be nil.
	Origin *journal.Origin

	// DropLeader removes forgotten components from the built-in bucket. It may be nil.
	DropLeader DropLeader

	// Alive gives access to the candidates' heartbeats. If it is nil, no
	// candidate becomes silent and no lease expires.
	Alive Heartbeats

	Settings Settings

	// WithoutFile states that no configuration file was given. A group that has had targets
	// or a managed election from one then keeps its policy, and its targets fail.
	WithoutFile bool

	// CompareEvery is the shortest time between two comparisons of an object with the view.
	// The default is 20 s. At most 40 objects are read in that time, and 40 keys of the bucket.
	CompareEvery time.Duration

	// Observers find elections of other systems. They run while this
	// instance acts.
	Observers []Observer

	// Positions stores the time up to which each observer has watched its
	// backend, and managed leaders have run. If nil, the downtime of a restart is
	// not recorded as an interruption.
	Positions *Positions

	// View is the initial view, such as a restored snapshot. The projector
	// changes it. If it is nil, the projector reads the journal from the
	// first record on.
	View *view.View

	// Known is a sequence that the journal is known to have reached, because a
	// target or a seal refers to it, or 0. Run returns an error if the journal
	// ends before it.
	Known uint64

	// CommonRules returns the newest version of the rules that all instances
	// know. If it is nil, that is [view.Rules].
	CommonRules func() int

	// Redirect makes released clients that connect to NATS ask journald from then on. It is
	// called once a group needs batches of decisions. If it is nil, only groups with the
	// policy balance get them.
	Redirect func(context.Context) error

	Meter  Meter // if nil, no metrics are recorded
	Logger *slog.Logger
	Seed   uint64 // seeds the jitter of retries
}

func (c *Config) validate() error {
	switch {
	case c.Instance == "":
		return errors.New("projector: an instance needs a name")
	case c.Log == nil, c.Lease == nil, c.Connect == nil, c.Logger == nil:
		return errors.New("projector: a log, a lease, a connector and a logger are needed")
	}
	return nil
}

// Status is the state of a projector.
type Status struct {
	Instance string
	Active   bool      // this instance acts
	Epoch    uint64    // sequence of the newest takeover by any instance
	Newest   bool      // the newest takeover was by this instance: it acts, or was the last to act
	Applied  uint64    // sequence of the newest record in the view
	CaughtUp bool      // all records that were stored before Run began are applied
	Ticked   time.Time // time of the last call of Poll

	// TakeoverError is the reason for which this instance does not act,
	// although it holds the lease. It is nil if the instance acts, or
	// doesn't hold the lease.
	TakeoverError error

	// Hindered is the old name of TakeoverError.
	//
	// Deprecated: use TakeoverError.
	Hindered error
}

// Projector keeps a view of the journal up to date and, on the active instance,
// makes decisions and publishes the leaders. The logic is in [Core]. Projector
// supplies the clock, the goroutines and the I/O.
//
// A single goroutine, the loop, changes the core. Work that can block runs on
// other goroutines, which send their results to the loop:
//
//	followLog         records of the journal
//	followHeartbeats  heartbeats of the candidates
//	contendForLease   start and end of this instance's active period
//	startWork         results of the appends and writes that the core asked for
//
// An instance is active while it holds the [Lease] and its takeover record is
// the newest in the journal. The view can be read at any time and from any
// goroutine, also on a standby.
type Projector struct {
	cfg          Config
	targets      *targetCache
	pushFailures *pushFailureLog
	anomalies    *anomalyLog
	unstored     unstoredBatches
	drops        keyDrops

	runningWatches sync.Map    // targetKey to the *context.CancelFunc that makes its watch start again
	isBucketWrong  atomic.Bool // see [Projector.IsBucketWrong]

	// mu protects the fields up to logEndAtStart. Only the loop changes the
	// core.
	mu                 sync.RWMutex
	core               *Core
	status             Status
	takeoverErrorEpoch uint64 // epoch at which status.TakeoverError was set
	verdicts           verdictLog
	recordListeners    []func(*journal.Record, view.Result)
	viewChanged        chan struct{} // closed and replaced after each batch of records
	renewals           renewalLog
	allProvenUntil     time.Time // all holders ran until then, see shareProofs
	lateStops          []lateStop
	lastActive         time.Time // see shareActivity
	logEndAtStart      uint64    // newest sequence in the log when Run began

	firstSequence        uint64    // sequence of the first record to read from the log
	startedAt            time.Time // start of this instance's own clock
	lastRecordReceivedAt time.Time // time at which the newest record arrived
	targetsChanged       bool      // a policy has changed the targets, so their watches must be updated

	settings       chan Settings
	loopCallbacks  chan func() // see postToLoop
	heartbeats     chan heartbeatUpdate
	heartbeatWatch heartbeatWatch // used only by the loop
	tasks          sync.WaitGroup
}

// New returns a projector, if the configuration is valid. [Projector.Run]
// starts it.
func New(cfg Config) (*Projector, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}

	cfg.CompareEvery = cmp.Or(cfg.CompareEvery, defaultCompareEvery)
	targets := newTargetCache(cfg.Connect)
	core := NewCore(Options{
		Instance: cfg.Instance,
		Settings: cfg.Settings,
		View:     cfg.View,
		Leaders:  cfg.Leaders != nil,
		Random:   rand.New(rand.NewPCG(cfg.Seed, 0)),
	})
	core.withoutFile = cfg.WithoutFile
	core.opts.PerComponent = func(group string, spec journal.Target) bool {
		return !core.isSuspended(group, spec) && targets.perComponent(group, spec)
	}

	p := &Projector{
		cfg:           cfg,
		targets:       targets,
		pushFailures:  newPushFailureLog(cfg.Logger),
		anomalies:     newAnomalyLog(cfg.Logger),
		drops:         keyDrops{added: make(chan struct{}, 1)},
		core:          core,
		status:        Status{Instance: cfg.Instance},
		renewals:      renewalLog{},
		viewChanged:   make(chan struct{}),
		firstSequence: core.View().Sequence() + 1,
		startedAt:     time.Now(),
		settings:      make(chan Settings),
		loopCallbacks: make(chan func(), 256),
		heartbeats:    make(chan heartbeatUpdate),
	}
	core.discovers, core.postponed = cfg.Discover != nil, core.View().Postponed
	core.proven, core.scansBucket = p.provenUntil, cfg.ScanLeaders != nil
	return p, nil
}

// Read calls a function with the current view. The function must not keep the
// view. It runs under the projector's lock, so it must not call the projector.
func (p *Projector) Read(read func(*view.View)) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	read(p.core.View())
}

// Status returns the current state of the projector.
func (p *Projector) Status() Status {
	p.mu.RLock()
	defer p.mu.RUnlock()

	s := p.status
	s.Active = p.core.Active()
	s.Applied = p.core.View().Sequence()
	s.CaughtUp = !s.Ticked.IsZero() && s.Applied >= p.logEndAtStart

	epoch, instance := p.core.View().Projector()
	s.Epoch = epoch
	s.Newest = instance == p.cfg.Instance
	if epoch != p.takeoverErrorEpoch {
		// A takeover has succeeded since, so the error is obsolete.
		s.TakeoverError = nil
	}
	s.Hindered = s.TakeoverError
	return s
}

// Tap makes the projector call f with each new record and the result of
// applying it. The call comes before readers can see the new view.
//
// The view is locked during the call. So f must return quickly, and must not
// call the projector. The calls end when Run ends.
func (p *Projector) Tap(f func(*journal.Record, view.Result)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recordListeners = append(p.recordListeners, f)
}

// Changed returns a channel that is closed when the next records are applied.
func (p *Projector) Changed() <-chan struct{} {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.viewChanged
}

// Wait waits until the record with this sequence is applied.
func (p *Projector) Wait(ctx context.Context, sequence uint64) error {
	for {
		// Get the channel first, so that a change after the check is not
		// missed.
		changed := p.Changed()
		if p.Status().Applied >= sequence {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("wait for record %d to be folded: %w", sequence, context.Cause(ctx))
		}
	}
}

// InitialSequence returns the sequence of [Config.View]. This instance has
// applied the records after it. The result is 0 if it started with an empty
// view.
func (p *Projector) InitialSequence() uint64 { return p.firstSequence - 1 }

// Verdict returns the verdict on a record, with its reason if that is still
// known. If the record is not among the last million that this instance has
// applied, ok is false.
func (p *Projector) Verdict(sequence uint64) (v view.Verdict, reason string, ok bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.verdicts.get(sequence)
}

// Configure replaces the configuration of the groups.
func (p *Projector) Configure(ctx context.Context, s Settings) error {
	select {
	case p.settings <- s:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("hand settings to the projector: %w", context.Cause(ctx))
	}
}

// Run follows the log until ctx ends, and acts while it can.
//
// After the end of ctx it returns nil. It returns an error if the log can't be
// used, for example [journal.ErrHole]. Before it returns, it waits for its
// goroutines and releases the lease.
func (p *Projector) Run(ctx context.Context) error {
	logEnd, err := p.checkLogEnd(ctx)
	if ctx.Err() != nil {
		return nil // a normal end is not an error
	}
	if err != nil {
		return err
	}
	p.mu.Lock()
	p.logEndAtStart = logEnd
	p.mu.Unlock()

	ctx, cancel := context.WithCancelCause(ctx)
	defer p.tasks.Wait()
	defer cancel(nil)

	records := make(chan []journal.Record)
	p.spawn(func() { cancel(p.followLog(ctx, records)) })
	p.spawn(func() { p.contendForLease(ctx, logEnd) })
	p.spawn(func() { p.dropKeys(ctx) })
	if p.HasBuiltIn() {
		p.spawn(func() { p.reconcileBucket(ctx) })
	}
	if p.cfg.Alive != nil {
		p.spawn(func() { p.followHeartbeats(ctx) })
		p.spawn(func() { p.recordLapses(ctx) })
	}
	if p.cfg.Alive != nil && p.cfg.Positions != nil {
		p.spawn(func() { p.shareProofs(ctx, logEnd) })
		p.spawn(func() { p.shareActivity(ctx) })
	}

	p.loop(ctx, records)
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		return cause
	}
	return nil
}

// logEndTimeout is the time that a new leader of the log may need until it has
// all stored records.
const logEndTimeout = 5 * time.Second

// CheckLog returns an error if the log ends before a sequence that is known to
// have existed. Run checks that too. Call CheckLog before the log accepts
// events from others.
func (p *Projector) CheckLog(ctx context.Context) error {
	_, err := p.checkLogEnd(ctx)
	return err
}

// checkLogEnd returns the newest sequence of the log.
//
// It returns an error if the log ends before a sequence that is known to have
// existed. Then the log has lost its newest records or was restored from an old
// backup. It would use sequences a second time, which targets have already
// seen.
func (p *Projector) checkLogEnd(ctx context.Context) (last uint64, err error) {
	known := max(p.core.View().Sequence(), p.cfg.Known)
	for start := time.Now(); ; {
		if last, err = p.cfg.Log.Last(ctx); err != nil {
			return 0, fmt.Errorf("ask the log for its newest record: %w", err)
		}
		if last >= known {
			return last, nil
		}

		if time.Since(start) > logEndTimeout {
			return 0, fmt.Errorf("%w: its newest record is %d, and %d was there: "+
				"it lost its end, or was restored from something older; keep all data directories, "+
				"and start from the newest copy of it, or run `journald restore` with new ones", journal.ErrHole, last, known)
		}
		if !sleep.For(ctx, logEndTimeout/20) {
			return 0, fmt.Errorf("ask the log for its newest record: %w", context.Cause(ctx))
		}
	}
}

// spawn runs f on a new goroutine. Run waits for it at the end.
func (p *Projector) spawn(f func()) {
	p.tasks.Add(1)
	go func() {
		defer p.tasks.Done()
		f()
	}()
}

// followLog passes the records of the log to the loop.
func (p *Projector) followLog(ctx context.Context, records chan<- []journal.Record) error {
	err := p.cfg.Log.Follow(ctx, p.firstSequence, func(batch []journal.Record) error {
		select {
		case records <- batch:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("follow the log: %w", err)
	}
	return err
}

// loop waits for an input, passes it to the core, and polls the core for work,
// until ctx ends. No other goroutine changes the core.
func (p *Projector) loop(ctx context.Context, records <-chan []journal.Record) {
	scope := newActiveScope(ctx)
	defer scope.stop()
	p.heartbeatWatch = newHeartbeatWatch(ctx)
	defer func() { p.heartbeatWatch.cancel() }()
	timer := time.NewTimer(maxPollInterval)
	defer timer.Stop()

	for {
		select {
		case batch := <-records:
			p.apply(scope.ctx, batch)
		case callback := <-p.loopCallbacks:
			p.withLock(callback)
			p.drainCallbacks()
		case update := <-p.heartbeats:
			needsPoll := p.applyHeartbeats(ctx, update)
			if !needsPoll {
				continue
			}
		case s := <-p.settings:
			p.withLock(func() { p.core.Configure(s) })
			if acting := scope.ctx; scope.active && p.cfg.ScanLeaders != nil {
				p.spawn(func() { p.scanBucket(acting) })
			}
		case <-timer.C:
		case <-ctx.Done():
			return
		}
		p.poll(scope, timer)
	}
}

func (p *Projector) withLock(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// drainCallbacks runs all waiting callbacks, so that a single call of Poll is
// enough for them.
func (p *Projector) drainCallbacks() {
	for {
		select {
		case callback := <-p.loopCallbacks:
			p.withLock(callback)
		default:
			return
		}
	}
}

// apply applies records to the core. After it has unlocked the view, it logs
// their anomalies, and what their policies have removed.
func (p *Projector) apply(acting context.Context, batch []journal.Record) {
	for _, log := range p.applyAndNotify(acting, batch) {
		log()
	}
}

// applyAndNotify applies a batch of records under p.mu and wakes the goroutines
// that wait for a change. It returns the log calls to make once the lock is
// released.
func (p *Projector) applyAndNotify(acting context.Context, batch []journal.Record) (logCalls []func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.lastRecordReceivedAt = time.Now()
	unreadableBefore := p.unreadableCount()
	defer p.logUnreadable(unreadableBefore)

	for i := range batch {
		r := &batch[i]
		_, isPolicy := r.Event.Data.(*journal.Policy)
		var duties []string
		if isPolicy {
			duties = p.duties(r.Event.Group)
		}
		superseded := p.openReportedTerm(r)
		result := p.core.Apply(r)
		if superseded != nil && result.Verdict == view.Applied {
			p.spawn(func() { p.dateKill(acting, superseded) })
		}
		if p.core.Active() {
			messages := p.anomalies.messagesFor(r, result, p.lastRecordReceivedAt)
			logCalls = append(logCalls, messages...)
			logCalls = append(logCalls, p.warnOfEndedDuties(r, duties)...)
		}
		p.verdicts.add(r.Sequence, result)
		p.noteLateStops(r, result)
		p.renewals.recordApplied(r, result, p.lastRecordReceivedAt)
		if d, ok := r.Event.Data.(*journal.Forget); ok && result.Verdict == view.Applied {
			p.forget(r, d)
		}
		if isPolicy {
			p.targetsChanged = true
		}
		if p.cfg.Meter != nil {
			p.cfg.Meter.Applied(r, result)
		}
		for _, tap := range p.recordListeners {
			tap(r, result)
		}
	}

	close(p.viewChanged)
	p.viewChanged = make(chan struct{})
	return logCalls
}

// isManaged reports whether journald elects in a group. The caller must hold
// p.mu.
func (p *Projector) isManaged(group string) bool {
	g := p.core.View().Group(group)
	return g != nil && g.Policy.Election == policy.Managed
}

// unreadableCount returns the number of records that this version of journald
// can't decode.
func (p *Projector) unreadableCount() uint64 {
	total, _ := p.core.View().Parked()
	return total
}

// logUnreadable logs the number of records in a batch that this version can't
// decode. The parameter before is the number of such records before the batch.
func (p *Projector) logUnreadable(before uint64) {
	total, newest := p.core.View().Parked()
	if total == before {
		return
	}
	last := newest[len(newest)-1]
	p.cfg.Logger.Error("unreadable records parked; they change nothing",
		"records", total-before, "newest", last.Sequence, "subject", last.Subject, "error", last.Reason)
}

// now estimates the time by the log's clock: the time of the newest record,
// plus the time since it arrived. The caller must hold p.mu.
func (p *Projector) now() time.Time {
	t := p.core.View().Time()
	if p.lastRecordReceivedAt.IsZero() {
		return t
	}
	return t.Add(time.Since(p.lastRecordReceivedAt))
}

// Limits for the time between two calls of Poll. There is a deadline for each
// candidate. All deadlines within minPollInterval are handled by one call. Each
// call updates [Status.Ticked], and journald's own health check expects this
// within maxPollInterval.
const (
	minPollInterval = 5 * time.Millisecond
	maxPollInterval = time.Second
	stallAfter      = 2 * maxPollInterval
)

// poll calls Poll, starts the returned work, and sets the timer for the next
// call.
func (p *Projector) poll(scope *activeScope, timer *time.Timer) {
	p.mu.Lock()
	now := p.now()
	if !scope.active || time.Since(p.status.Ticked) > stallAfter {
		p.core.resumedAt = now
	}
	work := p.core.Poll(now, time.Since(p.startedAt))
	active := p.core.Active()
	needsRedirect := active && !p.core.redirected && p.core.View().NeedsRedirect()
	p.status.Ticked = time.Now()
	p.mu.Unlock()

	ctx, tookOver := scope.update(active)
	if tookOver {
		p.pushFailures.reset()
		p.logMissingFile()
		p.runObservers(ctx)
		p.spawn(func() { p.reconcileTargets(ctx) })
		if p.cfg.Discover != nil {
			p.spawn(func() { p.discover(ctx) })
		}
		if p.cfg.ScanLeaders != nil {
			p.spawn(func() { p.scanBucket(ctx) })
		}
	}
	p.startWork(ctx, work)
	if needsRedirect && !scope.isRedirecting && p.cfg.Redirect != nil {
		scope.isRedirecting = true
		p.spawn(func() { p.redirect(ctx) })
	}
	if active && (p.targetsChanged || tookOver) {
		p.reconcileTargetWatches(ctx, scope)
		p.targetsChanged = false
	}

	wait := maxPollInterval
	if !work.Wake.IsZero() {
		wait = min(wait, max(work.Wake.Sub(now), 0))
	}
	if wait > 0 {
		wait = max(wait, minPollInterval)
	}
	timer.Reset(wait)
}

// startWork starts each piece of work on a goroutine of its own.
func (p *Projector) startWork(ctx context.Context, work Work) {
	for _, batch := range work.Batches {
		p.spawn(func() { p.appendBatch(ctx, batch) })
	}
	for _, push := range work.Pushes {
		p.spawn(func() { p.push(ctx, push) })
	}
	watch := p.heartbeatWatch.ctx
	for _, e := range work.Expiries {
		p.spawn(func() { p.writeTombstone(ctx, watch, e) })
	}
	if work.Barrier {
		p.spawn(func() { p.readLogEnd(ctx) })
	}
}

// postToLoop passes a function to the loop, which calls it with the core
// locked. It does nothing if ctx has ended.
func (p *Projector) postToLoop(ctx context.Context, f func()) {
	select {
	case p.loopCallbacks <- f:
	case <-ctx.Done():
	}
}

// Waits before a failed request to the log is repeated.
const (
	minLogRetry = 100 * time.Millisecond
	maxLogRetry = 5 * time.Second
)

// appendBatch appends a batch of events. It tries again until the batch is
// stored, or this instance stops acting.
func (p *Projector) appendBatch(ctx context.Context, b Batch) {
	b.Events = journal.JoinHandOvers(b.Events)
	p.unstored.note(b.ID, nil)
	defer p.unstored.remove(b.ID)
	for wait := range retry.Backoff(ctx, minLogRetry, maxLogRetry) {
		last, err := p.appendAll(ctx, b.Events)
		if err == nil {
			p.postToLoop(ctx, func() { p.core.Appended(b.ID, last) })
			return
		}
		if ctx.Err() != nil {
			return
		}
		p.unstored.note(b.ID, err)
		p.cfg.Logger.Error("failed to append the projector's records",
			"error", err, "events", len(b.Events), "retryIn", wait)
	}
}

// redirect calls [Config.Redirect] until it succeeds, or this instance stops acting.
func (p *Projector) redirect(ctx context.Context) {
	for wait := range retry.Backoff(ctx, minLogRetry, maxLogRetry) {
		err := p.cfg.Redirect(ctx)
		if err == nil {
			p.postToLoop(ctx, func() { p.core.redirected = true })
			return
		}
		if ctx.Err() == nil {
			p.cfg.Logger.Warn("failed to prepare batches of decisions", "error", err, "retryIn", wait)
		}
	}
}

// appendAll appends events, and returns the sequence of the last one. The log
// rejects an oversized batch as invalid, so after that error appendAll tries
// each half separately. A grant stays with the revoke before it, if possible.
func (p *Projector) appendAll(ctx context.Context, events []journal.Event) (last uint64, err error) {
	acks, err := p.cfg.Log.Append(ctx, events...)
	if err == nil {
		return acks[len(acks)-1].Sequence, nil
	}

	if half := len(events) / 2; half > 0 && errors.Is(err, journal.ErrInvalid) {
		if half+1 < len(events) && events[half].Component == events[half-1].Component {
			half++
		}
		if _, err := p.appendAll(ctx, events[:half]); err != nil {
			return 0, err
		}
		return p.appendAll(ctx, events[half:])
	}
	return 0, err
}

// writeTimeout is the timeout of a write to a target. After a timeout the
// outcome is unknown.
const writeTimeout = 10 * time.Second

// push writes a document to a target, and passes the result to the core.
func (p *Projector) push(ctx context.Context, push Push) {
	if push.Object.Target != "" && !p.awaitCertainLease(ctx) {
		return
	}
	start := time.Now()
	receipt, err := p.write(ctx, push)
	if ctx.Err() != nil {
		return
	}

	took := time.Since(start)
	p.pushFailures.log(ctx, push, receipt, err, time.Now())
	p.postToLoop(ctx, func() {
		if p.cfg.Meter != nil {
			p.cfg.Meter.Pushed(push.Object, err, receipt, took)
		}
		p.core.Pushed(push, receipt, err, p.now())
	})
}

// awaitCertainLease holds up an instance that may have a successor, and reports false
// if ctx ends first. A deleted object has no fence to stop its write. Nor does the end
// of the log tell it, since its own NATS server may have been frozen with it.
func (p *Projector) awaitCertainLease(ctx context.Context) bool {
	lease, ok := p.cfg.Lease.(interface{ IsCertain() bool })
	for ok && !lease.IsCertain() {
		if !sleep.For(ctx, minLogRetry) {
			return false
		}
	}
	return true
}

// write carries out a push within writeTimeout. An empty target name selects
// the built-in key-value bucket.
func (p *Projector) write(ctx context.Context, push Push) (Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	if push.Object.Target == "" {
		return p.cfg.Leaders(push.Object.Group).Push(ctx, push.Document)
	}
	target, err := p.connect(push.Object.Group, push.Spec)
	if err != nil {
		return Receipt{}, fmt.Errorf("%w: %w", ErrPermanent, err)
	}
	return target.Push(ctx, push.Document)
}

// readLogEnd reads the newest sequence of the log for the core. It is the
// answer to [Work.Barrier].
func (p *Projector) readLogEnd(ctx context.Context) {
	for range retry.Backoff(ctx, minLogRetry, maxLogRetry) {
		last, err := p.cfg.Log.Last(ctx)
		if err == nil {
			p.postToLoop(ctx, func() { p.core.Last(last) })
			return
		}
	}
}

// contendForLease acquires the lease and acts while it holds it, until ctx
// ends.
//
// It starts when the records up to logEnd are applied. Otherwise an
// instance that is far behind, or can't read the log, could prevent others from
// acting.
func (p *Projector) contendForLease(ctx context.Context, logEnd uint64) {
	if p.Wait(ctx, logEnd) != nil {
		return // ctx has ended
	}

	for ctx.Err() == nil {
		held, err := p.cfg.Lease.Acquire(ctx)
		if err != nil {
			if ctx.Err() == nil {
				p.cfg.Logger.Error("failed to acquire the projector's lease", "error", err)
			}
			sleep.For(ctx, time.Second)
			continue
		}
		for p.actUntilReplaced(ctx, held) {
			p.cfg.Logger.Info("all instances know newer rules, which begin with another takeover")
		}
		p.releaseLease(ctx)
	}
}

// actUntilReplaced makes this instance the active one by appending a takeover
// record. The sequence of that record is its epoch. It steps down and returns
// when held ends, which means that the lease is lost, or when another instance
// has taken over. It returns true if it should take over again, with newer rules.
func (p *Projector) actUntilReplaced(ctx, held context.Context) (hasNewerRules bool) {
	id, err := uuid.NewV7()
	if err != nil {
		p.cfg.Logger.Error("failed to make an id for the takeover", "error", err)
		return false
	}

	rules := p.rules()
	takeover := &journal.Takeover{Instance: p.cfg.Instance, Rules: rules, ForgetAfter: policy.Duration(p.forgetAfter(rules))}
	takeover.LastActive, takeover.Origin = p.outageStart(ctx), p.cfg.Origin
	acks, err := p.cfg.Log.Append(ctx, journal.Event{
		ID:     id.String(),
		Source: journal.RoleProjector.Source(p.cfg.Instance),
		Group:  "_",
		Time:   time.Now().UTC(),
		Data:   takeover,
	})
	p.setTakeoverError(err)
	if err != nil {
		p.cfg.Logger.Error("failed to append the takeover", "error", err)
		sleep.For(ctx, time.Second)
		return false
	}

	epoch := acks[0].Sequence
	p.cfg.Logger.Info("took over", "instance", p.cfg.Instance, "epoch", epoch)
	p.postToLoop(ctx, func() { p.core.Lead(epoch) })

	p.spawn(func() { p.syncActivity(held, true, writeTimeout) })
	hasNewerRules = p.waitUntilReplaced(held, epoch, takeover)
	if hasNewerRules || ctx.Err() != nil { // it has been active until now
		p.syncActivity(context.WithoutCancel(ctx), true, activityTimeout)
	}
	p.postToLoop(ctx, func() { p.core.Resign() })
	p.cfg.Logger.Info("stepped down", "instance", p.cfg.Instance, "epoch", epoch)
	return hasNewerRules
}

// rules returns the version of the rules for a takeover (rule RulesVersion). A
// journal never goes back because an instance is away, and a new one has no
// older instances.
func (p *Projector) rules() (rules int) {
	p.Read(func(v *view.View) {
		rules = v.Rules()
		if v.Sequence() == 0 {
			rules = view.Rules
		}
	})
	if p.cfg.CommonRules == nil || rules >= view.Rules {
		return view.Rules
	}
	return max(rules, p.cfg.CommonRules())
}

// setTakeoverError sets [Status.TakeoverError] after an attempt to take over.
// The error is obsolete after the next takeover of any instance.
func (p *Projector) setTakeoverError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status.TakeoverError = err
	p.takeoverErrorEpoch, _ = p.core.View().Projector()
}

// waitUntilReplaced waits until a takeover with a higher epoch is applied, or
// the context held ends. It returns true once newer rules can begin.
func (p *Projector) waitUntilReplaced(held context.Context, epoch uint64, own *journal.Takeover) (hasNewerRules bool) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		changed := p.Changed()
		if p.Status().Epoch > epoch {
			return false
		}
		select {
		case <-changed:
		case <-ticker.C:
			if (own.Rules < view.Rules && p.rules() > own.Rules) || p.forgetAfter(own.Rules) != time.Duration(own.ForgetAfter) {
				return true
			}
		case <-held.Done():
			return false
		}
	}
}

// releaseTimeout is the maximum time for releasing the lease at the end.
const releaseTimeout = 2 * time.Second

// releaseLease releases the lease even if ctx has ended, so that a standby need
// not wait for it to expire after a shutdown.
func (p *Projector) releaseLease(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := p.cfg.Lease.Release(ctx); err != nil {
		p.cfg.Logger.Warn("failed to release the projector's lease", "error", err)
	}
}
