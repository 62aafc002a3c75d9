package snapshot

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// Bucket is the name of the object store in NATS.
const Bucket = natsnames.Snapshots

// Timeouts of the store's operations.
const (
	listTimeout = 20 * time.Second
	loadTimeout = time.Minute
	saveTimeout = 2 * time.Minute
)

// Records reads the journal: at most limit records, from a sequence on. It
// returns fewer only at the end of the journal.
type Records interface {
	Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
}

// Options configure a [Store]. All fields except Replicas, Older and Identity are required.
type Options struct {
	Records  Records
	Older    Older
	Replicas int // should match the journal's replicas; defaults to 1

	// Identity is the id and generation of the journal, which each new snapshot carries.
	Identity string

	// MaxBytes limits the total size of the snapshots. To stay below it,
	// the store thins out the existing ones.
	MaxBytes int64
	Logger   *slog.Logger
}

// Store keeps snapshots of the view in a NATS object store, so that readers can
// start from one instead of replaying the journal from its first record.
//
// The store is only a cache, and its content is not trusted. [Store.View]
// checks a snapshot against the hashes in its name and against the journal, and
// falls back to an older one, or to an empty view, if they differ.
//
// A Store is safe for concurrent use and needs no Close. Several processes may
// write at once, because a snapshot's name determines its content.
type Store struct {
	js             jetstream.JetStream
	opts           Options
	abandonedAfter time.Duration // age after which an incomplete object is removed
	listed         atomic.Pointer[listing]
}

// listing has the snapshots of one state of the store's stream. To list objects, NATS loads a block
// of 8 MB for each (multiLastSeqsLocked in its filestore.go), so a listing is kept until the stream changes.
type listing struct {
	state     jetstream.StreamState
	snapshots []Snapshot
}

func (l *listing) isOf(state *jetstream.StreamState) bool {
	return l != nil && l.state.LastSeq == state.LastSeq && l.state.Msgs == state.Msgs && l.state.LastTime.Equal(state.LastTime)
}

// New returns a store. It sends no request. The first Save creates the object
// store.
func New(js jetstream.JetStream, opts Options) (*Store, error) {
	if js == nil || opts.Records == nil || opts.Logger == nil || opts.MaxBytes <= 0 {
		return nil, errors.New("snapshot: JetStream, Records, Logger and MaxBytes are required")
	}
	return &Store{js: js, opts: opts, abandonedAfter: abandonedAfter}, nil
}

// ListOwn is [Store.List] without the snapshots in [Options.Older].
func (s *Store) ListOwn(ctx context.Context) ([]Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	var objects jetstream.ObjectStore
	err := natsconn.Retry(ctx, func(ctx context.Context) (err error) {
		objects, err = s.js.ObjectStore(ctx, Bucket)
		return err
	})
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	return s.list(ctx, objects)
}

func (s *Store) list(ctx context.Context, objects jetstream.ObjectStore) ([]Snapshot, error) {
	var state jetstream.StreamState
	err := natsconn.Retry(ctx, func(ctx context.Context) error {
		stream, err := s.js.Stream(ctx, streamName)
		if err == nil {
			state = stream.CachedInfo().State
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	if known := s.listed.Load(); known.isOf(&state) {
		return slices.Clone(known.snapshots), nil
	}

	infos, err := completeObjects(ctx, objects, jetstream.ListObjectsShowDeleted())
	if err != nil {
		return nil, err
	}
	// A replica that lags may have answered, and then the listing lacks the last message.
	isCurrent := slices.ContainsFunc(infos, func(info *jetstream.ObjectInfo) bool { return info.ModTime.Equal(state.LastTime) })
	infos = slices.DeleteFunc(infos, func(info *jetstream.ObjectInfo) bool { return info.Deleted })

	snapshots := make([]Snapshot, 0, len(infos))
	for _, info := range infos {
		snapshot, ok := ParseName(info.Name)
		if !ok {
			s.opts.Logger.ErrorContext(ctx, "unknown object in the snapshot store", "object", info.Name)
			continue
		}
		snapshot.Bytes = info.Size
		snapshots = append(snapshots, snapshot)
	}

	slices.SortFunc(snapshots, func(a, b Snapshot) int {
		return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Name(), b.Name()))
	})
	if isCurrent {
		s.listed.Store(&listing{state, slices.Clone(snapshots)})
	}
	return snapshots, nil
}

// completeObjects returns the objects that were stored without interruption.
func completeObjects(
	ctx context.Context, objects jetstream.ObjectStore, opts ...jetstream.ListObjectsOpt,
) (infos []*jetstream.ObjectInfo, err error) {
	err = natsconn.Retry(ctx, func(ctx context.Context) (err error) {
		infos, err = objects.List(ctx, opts...)
		return err
	})
	if err != nil && !errors.Is(err, jetstream.ErrNoObjectsFound) {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	return infos, nil
}

// View restores the newest snapshot that the function accept selects. If there
// is none, it returns an empty view.
//
// It skips snapshots that are damaged, have a wrong name, or belong to another
// journal, and logs them. It also skips those of other versions of the view. If
// a snapshot is newer than the end of the journal, View returns it, so that the
// caller can detect the missing records.
func (s *Store) View(ctx context.Context, accept func(Snapshot) bool) (*view.View, error) {
	return s.GroupView(ctx, "", accept)
}

// GroupView is like [Store.View], but the view may lack all groups except one, unless that is "".
// Its cost then hardly depends on the others.
func (s *Store) GroupView(ctx context.Context, group string, accept func(Snapshot) bool) (*view.View, error) {
	snapshots, err := s.List(ctx)
	if err != nil {
		return nil, err
	}
	return s.loadNewest(ctx, snapshots, group, accept)
}

// usableSnapshots returns the snapshots that this version of journald can
// restore.
//
// A snapshot by an older version of journald may be wrong if a newer version
// has applied records before it: the older one doesn't know the newer rules. So
// it is left out if a snapshot by a newer version precedes it.
func usableSnapshots(snapshots []Snapshot) []Snapshot {
	var usable []Snapshot
	newest := 0
	for _, snapshot := range snapshots {
		if version := view.HashVersion(snapshot.ViewHash); view.Reads(version) && version >= newest {
			usable, newest = append(usable, snapshot), version
		}
	}
	return usable
}

// loadNewest restores the newest usable snapshot that the function accept
// selects.
func (s *Store) loadNewest(
	ctx context.Context, snapshots []Snapshot, group string, accept func(Snapshot) bool,
) (*view.View, error) {
	for _, snapshot := range slices.Backward(usableSnapshots(snapshots)) {
		if !accept(snapshot) {
			continue
		}

		v, err := s.load(ctx, snapshot, group)
		if err == nil {
			return v, nil
		}
		if ctx.Err() != nil || errors.Is(err, journal.ErrArchive) {
			return nil, err
		}
		if errors.Is(err, context.DeadlineExceeded) {
			s.opts.Logger.WarnContext(ctx, "skipped a snapshot that was not read in time", "sequence", snapshot.Sequence, "error", err)
			continue
		}
		s.opts.Logger.ErrorContext(ctx, "skipped an invalid snapshot",
			"sequence", snapshot.Sequence, "viewHash", snapshot.ViewHash, "error", err)
	}
	return view.New(), nil
}

func (s *Store) load(ctx context.Context, snapshot Snapshot, group string) (v *view.View, err error) {
	var author identity.Journal
	if group != "" {
		if v, author, err = s.loadPart(ctx, snapshot, group); err == nil {
			return v, s.checkJournal(ctx, snapshot, author)
		}
	}
	err = s.readObject(ctx, snapshot, func(stored []byte) error {
		author = identity.OfSnapshot(stored)
		v, err = snapshot.restore(stored)
		return err
	})
	if err != nil {
		return nil, err
	}
	return v, s.checkJournal(ctx, snapshot, author)
}

var errOtherJournal = errors.New("the journal has another record at its sequence")

// checkJournal returns an error if a snapshot does not belong to this journal,
// or if the journal was restored from a backup that is older than the snapshot.
// One that another journal or generation has written must match a record of this one.
func (s *Store) checkJournal(ctx context.Context, snapshot Snapshot, author identity.Journal) error {
	isForeign := author != "" && s.opts.Identity != "" && string(author) != s.opts.Identity
	if !isForeign && !snapshot.isOlder && s.isCut(snapshot.Sequence) {
		return nil // a start must not need the archive
	}
	leaf, err := s.leafOf(ctx, snapshot.Sequence)
	if err != nil {
		return err
	}
	if isForeign && leaf != snapshot.leafHash {
		return fmt.Errorf("it is of %s", author.Describe())
	}
	if hasRecord := leaf != ""; hasRecord && leaf != snapshot.leafHash {
		return errOtherJournal
	}
	return nil
}

// leafOf returns the leaf hash of a record, or "" if the journal doesn't have
// it.
func (s *Store) leafOf(ctx context.Context, sequence uint64) (string, error) {
	found, err := s.opts.Records.Read(ctx, sequence, 1)
	if err != nil {
		return "", err
	}
	if len(found) == 0 {
		return "", nil
	}
	hash := seal.Leaf(&found[0])
	return hex.EncodeToString(hash[:]), nil
}

// Text returns the content of a snapshot, as [view.View.Snapshot] has written
// it. It does not check whether the content matches the snapshot's name.
func (s *Store) Text(ctx context.Context, snapshot Snapshot) ([]byte, error) {
	var text bytes.Buffer
	err := s.readObject(ctx, snapshot, func(stored []byte) error {
		err := decompress(stored, func(r io.Reader) error {
			_, err := text.ReadFrom(r)
			return err
		})
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		return nil
	})
	return text.Bytes(), err
}

// secondLookAfter gives a replica the time to learn that an object has changed.
const secondLookAfter = 500 * time.Millisecond

// readObject downloads a snapshot completely and only then calls read, so an
// error from read means damaged content rather than a network failure.
func (s *Store) readObject(ctx context.Context, snapshot Snapshot, read func([]byte) error) error {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()

	if snapshot.isOlder {
		compressed, err := s.opts.Older.GetSnapshot(ctx, snapshot)
		if err != nil {
			return fmt.Errorf("read the snapshot at %d: %w: %w", snapshot.Sequence, journal.ErrArchive, err)
		}
		return read(compressed)
	}

	var stored bytes.Buffer
	err := natsconn.Retry(ctx, func(ctx context.Context) error {
		object, err := s.openObject(ctx, snapshot.Name())
		// Parts are also missing if the object has just been deleted or stored again.
		if errors.Is(err, ErrDamaged) && sleep.For(ctx, secondLookAfter) {
			object, err = s.openObject(ctx, snapshot.Name())
		}
		if err != nil {
			return err
		}
		stored.Reset()
		_, err = stored.ReadFrom(object)
		return errors.Join(err, object.Close())
	})

	switch {
	case err == nil:
		err = read(stored.Bytes())
	case errors.Is(err, jetstream.ErrObjectNotFound):
		err = fmt.Errorf("%w: %w", ErrGone, err)
	case errors.Is(err, jetstream.ErrDigestMismatch):
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	case ctx.Err() != nil && !errors.Is(err, ctx.Err()): // the object store has its own errors for a timeout
		err = fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	if err != nil {
		return fmt.Errorf("read the snapshot at %d: %w", snapshot.Sequence, err)
	}
	return nil
}

// openObject opens an object after checking that all its chunks exist. The NATS
// client would otherwise block, waiting for a missing chunk.
func (s *Store) openObject(ctx context.Context, name string) (jetstream.ObjectResult, error) {
	objects, err := s.js.ObjectStore(ctx, Bucket)
	if err != nil {
		return nil, err
	}
	info, err := objects.GetInfo(ctx, name)
	if err != nil {
		return nil, err
	}

	chunks, err := s.countParts(ctx, partPrefix+info.NUID)
	if err != nil {
		return nil, err
	}
	if got := chunks[partPrefix+info.NUID]; got != uint64(info.Chunks) {
		return nil, fmt.Errorf("%w: it has %d of %d parts", ErrDamaged, got, info.Chunks)
	}
	return objects.Get(ctx, name)
}

// Save stores a snapshot of a view. If the store would exceed
// [Options.MaxBytes], it removes older snapshots. An error does not prove that
// the snapshot is not stored. It is safe to save the same view again.
func (s *Store) Save(ctx context.Context, v *view.View) (Snapshot, error) {
	p, err := compressView(v)
	if err == nil {
		err = s.put(ctx, p, bucketMayBeNew)
	}
	if err != nil {
		return Snapshot{}, fmt.Errorf("save a snapshot at %d: %w", v.Sequence(), err)
	}
	return p.Snapshot, nil
}

// errStoreLost reports that the object store has existed and is gone.
var errStoreLost = errors.New("the snapshot store was lost; " +
	"snapshots start again from the beginning of the journal")

// bucketState is the caller's knowledge of the object store. It lets put tell a
// first use from the loss of all earlier snapshots.
type bucketState uint8

const (
	bucketMayBeNew    bucketState = iota
	bucketShouldExist             // a snapshot has been saved before
)

// put stores a snapshot, creating the object store if necessary. If the store
// should have existed, put returns errStoreLost instead of storing the
// snapshot, so that the keeper rebuilds the earlier ones.
func (s *Store) put(ctx context.Context, p *packedSnapshot, bucket bucketState) error {
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()

	var err error
	if p.leafHash, err = s.leafOf(ctx, p.Sequence); err != nil {
		return err
	}
	if p.leafHash == "" {
		return fmt.Errorf("%w: the journal ends before record %d", journal.ErrHole, p.Sequence)
	}

	objects, created, err := s.openOrCreate(ctx)
	if err != nil {
		return err
	}
	if created && bucket == bucketShouldExist {
		return errStoreLost
	}

	data := identity.Journal(s.opts.Identity).Stamp(p.data)
	p.Bytes = uint64(len(data))
	if err := s.makeRoom(ctx, objects, p.Snapshot); err != nil {
		return err
	}
	_, err = objects.Put(ctx, jetstream.ObjectMeta{Name: p.Name()}, bytes.NewReader(data))
	if err == nil {
		_, _ = s.list(ctx, objects) // so that no question has to wait for it
	}
	return err
}

// openOrCreate opens the object store, and creates it if necessary.
func (s *Store) openOrCreate(
	ctx context.Context,
) (objects jetstream.ObjectStore, created bool, err error) {
	objects, err = s.js.ObjectStore(ctx, Bucket)
	if !errors.Is(err, jetstream.ErrBucketNotFound) {
		return objects, false, err
	}

	objects, err = s.js.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{
		Bucket:      Bucket,
		Description: "views of the journal, to begin from",
		Storage:     jetstream.FileStorage,
		Replicas:    max(s.opts.Replicas, 1),
		MaxBytes:    s.opts.MaxBytes,
	})
	if errors.Is(err, jetstream.ErrBucketExists) {
		// Another process has created it in the meantime.
		objects, err = s.js.ObjectStore(ctx, Bucket)
		return objects, false, err
	}
	return objects, err == nil, err
}

// makeRoom removes old snapshots, so that the store has room for the next one.
// It also removes incomplete objects, which remain if a process is killed
// during a write.
func (s *Store) makeRoom(ctx context.Context, objects jetstream.ObjectStore, next Snapshot) error {
	if err := s.removeUnfinished(ctx, objects); err != nil {
		return err
	}
	snapshots, err := s.list(ctx, objects)
	if err != nil {
		return err
	}

	// The bucket is smaller than the options say if the servers have refused to enlarge it.
	bucket, err := s.js.Stream(ctx, "OBJ_"+Bucket)
	if err != nil {
		return fmt.Errorf("read the size of the snapshots' bucket: %w", err)
	}
	size := min(uint64(s.opts.MaxBytes), uint64(bucket.CachedInfo().Config.MaxBytes)) //nolint:gosec // -1 is no limit
	return s.removeAll(ctx, objects, snapshotsToRemove(snapshots, next, roomIn(size)))
}

// roomIn leaves a tenth of a bucket for the object store's own data.
func roomIn(size uint64) uint64 { return size / 10 * 9 }

func (s *Store) removeAll(ctx context.Context, objects jetstream.ObjectStore, snapshots []Snapshot) error {
	for _, old := range snapshots {
		if err := objects.Delete(ctx, old.Name()); err != nil {
			return fmt.Errorf("remove the snapshot at %d: %w", old.Sequence, err)
		}
		s.opts.Logger.InfoContext(ctx, "removed an old snapshot",
			"sequence", old.Sequence, "bytes", old.Bytes)
	}
	return nil
}
