package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
)

// grow copies the journal of the single instance that this member was into the
// cluster, with the buckets beside it.
//
// It is an import, so each record goes through Raft under its own sequence, and
// a start after a crash goes on where it ended. The other members wait until
// the last record is stored. That is why the buckets are copied first.
func (m *Member) grow(ctx context.Context) (err error) {
	single, err := m.openSingle(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, single.Close(context.WithoutCancel(ctx))) }()
	info, err := single.Info(ctx)
	if err != nil {
		return err
	}
	if err := m.await(ctx, m.awaitedMajority); err != nil {
		return err
	}

	opts, last := m.opts.Log, info.Last
	if opts.MaxBytes == 0 { // that of the smallest member, unless the records need more
		store, _ := m.SmallestStore(ctx)
		opts.MaxBytes = max(storesize.DefaultJournal(store), int64(min(2*info.Bytes, info.MaxBytes))) //nolint:gosec // was an int64
	}
	opts.Server, opts.Importing, opts.Known = running{m.Server}, true, last > 0
	opts.Restoring, opts.Identity = single.HasRetention(), single.Identity()
	opts.Succeeds, opts.Skipped = false, single.Skipped()
	log, err := natslog.Open(ctx, opts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(context.WithoutCancel(ctx))) }()

	m.logger.InfoContext(ctx, "copying the single instance's journal into the cluster", "records", last)
	if err := m.copyJournal(ctx, single, log, last); err != nil {
		if errors.Is(err, journal.ErrOccupied) {
			err = fmt.Errorf("%w: it has the journal of a single instance, and the cluster has another one. "+
				"Start it without nats.cluster again, or move it aside to join that cluster: %w", datadir.ErrContradiction, err)
		}
		return err
	}

	m.logger.InfoContext(ctx, "the cluster's copies are verified, and the single instance's files may be removed",
		"records", last, "directory", m.dir.SinglePath())
	return errors.Join(m.dir.EndGrowth(), m.dir.ReleaseCopy())
}

// openSingle opens the single instance's journal, on a server without a port.
func (m *Member) openSingle(ctx context.Context) (*natslog.Log, error) {
	path := m.dir.SinglePath()
	srv, err := natsserver.New(natsserver.Options{
		Name: m.name, Dir: path, MaxStore: m.MaxStore(), Logger: m.logger,
		PrepareDataDir: func(ctx context.Context) ([]string, error) {
			return nil, journalfiles.Check(ctx, path, m.logger)
		},
	})
	if err != nil {
		return nil, err
	}
	return natslog.Open(ctx, natslog.Options{
		Server: srv, Known: true, Retention: m.opts.Log.Retention, MaxBytes: m.opts.Log.MaxBytes, Instance: m.name, Logger: m.logger,
	})
}

// running lends a server that is running to a log.
type running struct{ *natsserver.Server }

func (running) Start(context.Context) error    { return nil }
func (running) Shutdown(context.Context) error { return nil }

// copyJournal copies the part that the cluster lacks, and verifies the result.
func (m *Member) copyJournal(ctx context.Context, single, log *natslog.Log, last uint64) error {
	records := firstRecords{single, last}
	var stored uint64
	if !log.IsRestoring() {
		var err error
		if stored, err = log.Last(ctx); err != nil {
			return err
		}
	}

	if stored <= single.Skipped() {
		if err := m.dir.BeginCopy(); err != nil {
			return err
		}
		for _, bucket := range natsnames.DiskBuckets() {
			err := natsconn.Retry(ctx, func(ctx context.Context) error { return m.copyBucket(ctx, single.JetStream(), bucket) })
			if err != nil {
				return fmt.Errorf("copy %s into the cluster: %w", bucket, err)
			}
		}
	}
	if log.IsRestoring() {
		stored = single.LastCut()
		if err := log.BeginAfter(ctx, stored, last); err != nil {
			return err
		}
	}
	if stored < last {
		err := log.Import(ctx, records, last, func(_ bool, sequence uint64) {
			m.waitFor(fmt.Sprintf("the copy of the journal into the cluster, at record %d of %d", sequence, last))
		})
		if err != nil {
			return err
		}
	}

	if err := log.Compare(ctx, records, last); err != nil {
		return err
	}
	return m.awaitCopies(ctx, append(natsnames.DiskBuckets(), natslog.Name)...)
}

// firstRecords are the records of a log up to a sequence. It implements
// [natslog.Records].
type firstRecords struct {
	log  *natslog.Log
	last uint64
}

var errLastRecord = errors.New("the last record was read")

func (r firstRecords) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	if from > r.last {
		return nil
	}
	err := r.log.Follow(ctx, from, func(batch []journal.Record) error {
		if err := fn(batch); err != nil || batch[len(batch)-1].Sequence < r.last {
			return err
		}
		return errLastRecord
	})
	if errors.Is(err, errLastRecord) {
		return nil
	}
	return err
}

// copyBucket copies the messages of a stream that the cluster does not have yet.
func (m *Member) copyBucket(ctx context.Context, single jetstream.JetStream, name string) error {
	from, err := single.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	config, state := from.CachedInfo().Config, from.CachedInfo().State
	config.Replicas = m.opts.Log.Replicas
	to, err := m.js.CreateStream(ctx, config) // or finds it, with the same configuration
	if err != nil {
		return err
	}

	// Revisions go on above the old ones, or a client that watches the bucket
	// would skip changes.
	if to.CachedInfo().State.LastSeq == 0 && !config.DenyPurge && state.LastSeq > 0 {
		if err := to.Purge(ctx, jetstream.WithPurgeSequence(state.LastSeq+1)); err != nil {
			return err
		}
	}
	copied, err := to.Info(ctx)
	if err != nil {
		return err
	}

	w := bucketWriter{js: m.js, skip: copied.State.Msgs, last: copied.State.LastSeq}
	for next := state.FirstSeq; state.Msgs > 0; state.Msgs-- {
		message, err := from.GetMsg(ctx, next, jetstream.WithGetMsgSubject(">"))
		if err == nil {
			err = w.write(ctx, message)
		}
		if err != nil {
			return err
		}
		next = message.Sequence + 1
	}
	return w.flush(ctx)
}

// maxUnacknowledged is the number of messages that may share a sync.
const maxUnacknowledged = 64

// bucketWriter stores messages in their order. Each names the sequence before
// it, so an earlier attempt that is still under way can't store one twice.
type bucketWriter struct {
	js      jetstream.JetStream
	skip    uint64 // number of messages that an earlier attempt has stored
	last    uint64
	pending []jetstream.PubAckFuture
}

func (w *bucketWriter) write(ctx context.Context, message *jetstream.RawStreamMsg) error {
	if w.skip > 0 {
		w.skip--
		return nil
	}

	// NATS's own headers were instructions for the first write.
	header := nats.Header{}
	for key, values := range message.Header {
		if !strings.HasPrefix(key, "Nats-") {
			header[key] = slices.Clone(values)
		}
	}
	ack, err := w.js.PublishMsgAsync(&nats.Msg{Subject: message.Subject, Header: header, Data: message.Data},
		jetstream.WithExpectLastSequence(w.last))
	if err != nil {
		return err
	}
	w.last++
	if w.pending = append(w.pending, ack); len(w.pending) < maxUnacknowledged {
		return nil
	}
	return w.flush(ctx)
}

func (w *bucketWriter) flush(ctx context.Context) error {
	for _, ack := range w.pending {
		select {
		case <-ack.Ok():
		case err := <-ack.Err():
			if natsconn.IsWrongLastSequence(err) {
				return fmt.Errorf("a message was lost or late: %w", nats.ErrTimeout) // with NATS's own error it would not be retried
			}
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	w.pending = nil
	return nil
}
