package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/leadership-journal/journald/view"
)

// ErrGone reports a snapshot that does not exist any more. The store removes
// old snapshots to make room for new ones.
var ErrGone = errors.New("the snapshot is gone")

// ErrDamaged reports a snapshot that was changed in the store.
var ErrDamaged = errors.New("the snapshot is damaged")

// Snapshot describes a stored copy of the view, the state derived from the
// journal up to one record. The description is encoded in the object's name,
//
//	SEQUENCE.UNIXNANOS.VIEWHASH.LEAFHASH
//
// so a snapshot can be chosen from a listing alone, and its content can be
// verified after the download.
type Snapshot struct {
	Sequence uint64    // sequence of the newest record in the view
	Time     time.Time // result of [view.View.Time]
	ViewHash string    // result of [view.View.Hash]
	Bytes    uint64    // compressed size

	// leafHash is the hash of the record at Sequence, in hexadecimal. It
	// ties the snapshot to the journal from which it was taken.
	leafHash string

	isOlder bool // it is in [Options.Older]
}

// hashLength is the length of a SHA-256 hash in hexadecimal digits.
const hashLength = 64

// Name returns the snapshot's name in the store.
func (s *Snapshot) Name() string {
	return fmt.Sprintf("%d.%d.%s.%s", s.Sequence, s.Time.UnixNano(), s.ViewHash, s.leafHash)
}

// ParseName parses a snapshot's name. It returns false for the names of other
// objects.
func ParseName(name string) (s Snapshot, ok bool) {
	parts := strings.Split(name, ".")
	if len(parts) != 4 || view.HashVersion(parts[2]) == 0 || !isHash(parts[3]) {
		return s, false
	}

	sequence, sequenceErr := strconv.ParseUint(parts[0], 10, 64)
	nanos, timeErr := strconv.ParseInt(parts[1], 10, 64)
	s = Snapshot{
		Sequence: sequence,
		Time:     time.Unix(0, nanos).UTC(),
		ViewHash: parts[2],
		leafHash: parts[3],
	}

	// The round trip rejects other spellings, such as leading zeros, under
	// which the object could not be found again.
	return s, sequenceErr == nil && timeErr == nil && sequence > 0 && s.Name() == name
}

func isHash(text string) bool {
	return len(text) == hashLength && strings.Trim(text, "0123456789abcdef") == ""
}

// packedSnapshot is a snapshot with its compressed content.
type packedSnapshot struct {
	Snapshot
	data []byte // compressed
}

// compressView returns the compressed content of a view.
func compressView(v *view.View) (*packedSnapshot, error) {
	compressed, err := packView(v)
	if err != nil {
		return nil, fmt.Errorf("compress a snapshot: %w", err)
	}
	return &packedSnapshot{
		Snapshot: Snapshot{
			Sequence: v.Sequence(),
			Time:     v.Time(),
			ViewHash: v.Hash(),
			Bytes:    uint64(len(compressed)),
		},
		data: compressed,
	}, nil
}

// maxWindow limits the memory that damaged data can take when it is
// decompressed. Valid snapshots need less.
const maxWindow = 64 << 20

// maxText limits the text of a snapshot by its compressed size, since a view has
// no limit of its own.
func maxText(compressed int) int64 { return 64<<20 + 500*int64(compressed) }

// pad keeps a text that compresses unusually well within [maxText]. It appends
// empty skippable frames (RFC 8878, section 3.1.2).
func pad(compressed *bytes.Buffer, text int64) {
	for maxText(compressed.Len()) < text {
		compressed.WriteString("\x50\x2a\x4d\x18\x00\x00\x00\x00")
	}
}

// decompress calls read with the decompressed content of stored.
func decompress(stored []byte, read func(io.Reader) error) error {
	r, err := zstd.NewReader(bytes.NewReader(stored), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return fmt.Errorf("decompress a snapshot: %w", err)
	}
	defer r.Close()

	// The first pass only measures, so a refusal takes no memory.
	limit := maxText(len(stored))
	size, err := io.Copy(io.Discard, io.LimitReader(r, limit+1))
	if err != nil {
		return err
	}
	if size > limit {
		return fmt.Errorf("its %d bytes expand to more than %d", len(stored), limit)
	}
	if err := r.Reset(bytes.NewReader(stored)); err != nil {
		return err
	}
	return read(r)
}

// restore returns the view that a snapshot contains. It returns an error if the
// view's sequence, time or hash differs from the snapshot's name.
func (s *Snapshot) restore(stored []byte) (v *view.View, err error) {
	err = decompress(stored, func(r io.Reader) error {
		v, err = view.Restore(r)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err := s.checkName(v, v.Hash()); err != nil {
		return nil, err
	}
	restoreTrail(v, stored)
	return v, nil
}

func (s *Snapshot) checkName(v *view.View, hash string) error {
	switch {
	case v.Sequence() != s.Sequence, !v.Time().Equal(s.Time):
		return fmt.Errorf("%w: it ends with record %d at %s", ErrDamaged, v.Sequence(), v.Time().Format(time.RFC3339Nano))
	case hash != s.ViewHash:
		return fmt.Errorf("%w: the hash of its view is %s", ErrDamaged, hash)
	}
	return nil
}
