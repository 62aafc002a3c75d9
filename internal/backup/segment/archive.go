package segment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/replay/export"
)

const (
	// requestTimeout limits a request to the store, plus the time for its bytes at minRate.
	requestTimeout = 20 * time.Second
	minRate        = 64 << 10 // bytes a second

	usualHeaderSize = 64 << 10
	cachedHeaders   = 256
	cachedTiles     = 512
	cachedFrames    = 8
)

// Archive reads the objects in a store. It is safe for concurrent use.
type Archive struct {
	store   blob.Store
	codec   codec
	headers *lru.Cache[object, *header]
	tiles   *lru.Cache[[2]uint64, []byte] // by level and index
	frames  *lru.Cache[[32]byte, []byte]  // by checksum

	listed   atomic.Pointer[catalog]
	views    atomic.Pointer[[]snapshot.Snapshot]
	accepted atomic.Uint64
	aside    atomic.Pointer[map[string]bool] // names of hidden objects

	mu         sync.Mutex
	distrusted map[object]bool
}

// New returns the archive in a store. It seems empty until [Archive.Refresh].
func New(store blob.Store) (*Archive, error) {
	a := &Archive{store: store, distrusted: map[object]bool{}}
	a.listed.Store(&catalog{})
	a.views.Store(&[]snapshot.Snapshot{})
	a.aside.Store(&map[string]bool{})
	var errs [4]error
	a.codec, errs[0] = newCodec()
	a.headers, errs[1] = lru.New[object, *header](cachedHeaders)
	a.tiles, errs[2] = lru.New[[2]uint64, []byte](cachedTiles)
	a.frames, errs[3] = lru.New[[32]byte, []byte](cachedFrames)
	return a, errors.Join(errs[:]...)
}

func withTimeFor(ctx context.Context, size int64) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, requestTimeout+time.Duration(size/minRate)*time.Second)
}

func (a *Archive) get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	ctx, cancel := withTimeFor(ctx, length)
	defer cancel()
	return a.store.Get(ctx, name, offset, length)
}

func (a *Archive) getPart(ctx context.Context, o object, offset, length int64) ([]byte, error) {
	content, err := a.get(ctx, o.name(), offset, length)
	if errors.Is(err, blob.ErrCold) {
		err = o.damaged(blob.ErrCold)
	}
	return content, err
}

func (a *Archive) put(ctx context.Context, name string, content []byte) error {
	ctx, cancel := withTimeFor(ctx, int64(len(content)))
	defer cancel()
	return a.store.Put(ctx, name, content)
}

func (a *Archive) list(ctx context.Context, folder string) ([]blob.Object, error) {
	ctx, cancel := withTimeFor(ctx, 0)
	defer cancel()
	return a.store.List(ctx, folder)
}

func (a *Archive) remove(ctx context.Context, name string) error {
	ctx, cancel := withTimeFor(ctx, 0)
	defer cancel()
	return a.store.Delete(ctx, name)
}

// Refresh lists the segments and tails. It ignores other files.
func (a *Archive) Refresh(ctx context.Context) error {
	var objects []object
	var accepted uint64
	var aside map[string]bool
	// In this order, because a tail is removed after its segment is stored.
	for _, folder := range []string{tailsFolder, segmentsFolder} {
		entries, err := a.list(ctx, folder)
		if err != nil {
			return err
		}
		if folder == tailsFolder {
			aside = asideIn(entries)
		}
		for _, entry := range entries {
			accepted = max(accepted, parseLoss(entry.Name))
			if o, ok := parseName(entry.Name); ok && !aside[entry.Name] {
				objects = append(objects, o)
			}
		}
	}
	a.accepted.Store(accepted)
	a.aside.Store(&aside)
	a.listed.Store(new(newCatalog(objects)))
	return nil
}

// RefreshAll also lists the snapshots.
func (a *Archive) RefreshAll(ctx context.Context) error {
	if err := a.Refresh(ctx); err != nil {
		return err
	}
	return a.RefreshSnapshots(ctx)
}

func (a *Archive) catalog() catalog { return *a.listed.Load() }

// Last returns the newest sequence in the last listing.
func (a *Archive) Last() uint64 { return a.catalog().last() }

// Tails returns the number of tails in the last listing.
func (a *Archive) Tails() (n int) {
	for _, o := range a.catalog() {
		if o.folder == tailsFolder {
			n++
		}
	}
	return n
}

// Missing returns a [Damage] if the last listing lacks a record in (after, last].
func (a *Archive) Missing(after, last uint64) error {
	return a.catalog().missing(after, last)
}

// with calls read with an object that covers a sequence. A writer may have replaced
// that object since the listing, so a failure counts only after a new one.
func (a *Archive) with(ctx context.Context, sequence uint64, read func(object, *header) error) error {
	const attempts = 3
	for attempt := 1; ; attempt++ {
		err := a.withListed(ctx, sequence, read)
		if errors.Is(err, export.ErrDamaged) && sequence <= a.AcceptedLoss() {
			return fmt.Errorf("%w: %w", api.ErrLost, err)
		}
		if attempt == attempts || !(errors.Is(err, export.ErrDamaged) || errors.Is(err, fs.ErrNotExist)) {
			return err
		}
		if err := a.Refresh(ctx); err != nil {
			return err
		}
	}
}

// withListed tries the objects that cover a sequence until one has no damage.
func (a *Archive) withListed(ctx context.Context, sequence uint64, read func(object, *header) error) error {
	var first *Damage
	for left := a.catalog(); ; {
		o, err := left.find(sequence)
		if err != nil && first != nil {
			first.last = min(first.last, left.gapEnd(sequence))
			return first
		}
		if err != nil {
			return err
		}
		h, err := a.header(ctx, o)
		if err == nil {
			err = read(o, h)
		}
		damage, ok := errors.AsType[*Damage](err)
		if !ok {
			return err
		}
		a.headers.Remove(o)
		first, left = cmp.Or(first, damage), left.without([]object{o})
	}
}

func (a *Archive) header(ctx context.Context, o object) (h *header, err error) {
	if h, ok := a.headers.Get(o); ok {
		return h, nil
	}
	if h, err = a.readHeader(ctx, o); err == nil {
		a.headers.Add(o, h)
	}
	return h, err
}

func (a *Archive) readHeader(ctx context.Context, o object) (*header, error) {
	text, err := a.getPart(ctx, o, 0, usualHeaderSize)
	if size := headerSize(text); err == nil && size > usualHeaderSize {
		text, err = a.getPart(ctx, o, 0, size)
	}
	if err != nil {
		return nil, err
	}
	return a.codec.decodeHeader(o, text)
}
