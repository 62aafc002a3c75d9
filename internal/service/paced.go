package service

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// leastReadBytes is the charge for the start of a range. NATS sends about as much
// ahead, however few records are wanted.
const leastReadBytes = 1 << 20

// recordsPerPart divides a batch, because a read can give way only between two parts.
const recordsPerPart = 64

// pacedJournal reads the journal for the sender in the context, no faster than
// its limit readBytes allows. A short request can cause a long read, so the
// limit of requests bounds neither the processor's time nor NATS's cache.
// A long read also gives way to events and renewals, and keeps little in transit.
type pacedJournal struct {
	history.Log
	reader  history.Reader
	service *Service
}

// Read implements [history.Log].
func (p *pacedJournal) Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error) {
	found, err := p.Log.Read(ctx, from, limit)
	if err != nil {
		return found, err
	}
	return found, p.newPace(ctx).charge(ctx, sizeOf(found))
}

// Follow implements [history.Log].
func (p *pacedJournal) Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	pace := p.newPace(ctx)
	if err := pace.payInAdvance(ctx); err != nil {
		return err
	}
	return cmp.Or(p.service.opts.SparingLog, p.Log).Follow(ctx, from, func(batch []journal.Record) error {
		for part := range slices.Chunk(batch, recordsPerPart) {
			if err := pace.pay(ctx, sizeOf(part)); err != nil {
				return err
			}
			if err := fn(part); err != nil {
				return err
			}
		}
		return nil
	})
}

// Each implements [history.Reader].
func (p *pacedJournal) Each(ctx context.Context, q records.Query, yield func(*journal.Record) bool) error {
	pace := p.newPace(ctx)
	waitErr := pace.payInAdvance(ctx)
	if waitErr != nil {
		return waitErr
	}
	err := p.reader.Each(ctx, q, func(r *journal.Record) bool {
		waitErr = pace.pay(ctx, len(r.Raw))
		return waitErr == nil && yield(r)
	})
	return cmp.Or(err, waitErr)
}

func sizeOf(batch []journal.Record) (size int) {
	for i := range batch {
		size += len(batch[i].Raw)
	}
	return size
}

// pace is the account of one read.
type pace struct {
	limiter        *access.Limiter
	sender         *access.Identity
	bytesPerSecond int // 0: no limit
	credit         int // bytes that are paid and not read yet
	courtesy       courtesy
}

func (p *pacedJournal) newPace(ctx context.Context) *pace {
	account := &pace{limiter: &p.service.limiter, sender: access.FromContext(ctx)}
	account.courtesy = courtesy{way: &p.service.rightOfWay, workedSince: time.Now()}
	if control := p.service.opts.Access(); control != nil && account.sender != nil {
		account.bytesPerSecond = int(control.Limits.For(account.sender).ReadBytes)
	}
	return account
}

func (p *pace) payInAdvance(ctx context.Context) error {
	err := p.charge(ctx, leastReadBytes)
	p.credit = leastReadBytes
	return err
}

// pay is called for the bytes that were read.
func (p *pace) pay(ctx context.Context, bytes int) error {
	p.courtesy.giveWay(ctx, bytes)
	return p.charge(ctx, bytes)
}

// charge waits while the sender is in debt.
func (p *pace) charge(ctx context.Context, bytes int) error {
	paid := min(bytes, p.credit)
	p.credit -= paid
	wait := p.limiter.Borrow(p.sender, access.Demand{Resource: "read bytes", Amount: bytes - paid, PerSecond: p.bytesPerSecond})
	if wait > 0 && !sleep.For(ctx, wait) {
		return context.Cause(ctx)
	}
	return nil
}
