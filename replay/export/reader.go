package export

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime"
	"sync"
	"sync/atomic"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
)

// Reader reads an exported journal, which may be compressed with gzip. It
// checks every byte and reports a truncated or edited file as a [Fault].
//
// The file consists of blocks of 256 records, each followed by its hashes and a
// checksum. Workers on all processors parse the blocks, while the calling
// goroutine verifies and delivers them in file order. So the caller never sees
// a record from an unverified block, and only a few thousand are in memory.
type Reader struct {
	name string
	open func(context.Context) (io.ReadCloser, error)

	firstSequence atomic.Uint64
	lastSequence  atomic.Uint64
	lastLine      atomic.Pointer[Trailer]
}

var _ replay.Source = (*Reader)(nil)

// NewReader returns a reader of the file that open opens. Each read opens it
// again. The name is used in errors.
func NewReader(name string, open func(context.Context) (io.ReadCloser, error)) *Reader {
	return &Reader{name: name, open: open}
}

// Last returns the sequence of the last record by the file's first line, or 0
// if that has not been read yet.
func (r *Reader) Last() uint64 { return r.lastSequence.Load() }

// First is like [Reader.Last], for [Manifest.First].
func (r *Reader) First() uint64 { return r.firstSequence.Load() }

// End returns the file's last line, or nil until the file was read to its end
// without an error.
func (r *Reader) End() *Trailer { return r.lastLine.Load() }

// Each implements [replay.Source]. It also checks the records before from.
func (r *Reader) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return r.read(ctx, readMode{from: from}, skipRecordsBefore(from, fn))
}

// EachFast is a faster [Reader.Each] that checks the checksums, but no hashes.
// It detects damage, and edits unless somebody computed the checksum again;
// [Reader.Check] detects those too.
//
// The records have no Leaf. After fn has returned, the batch and the Raw of its
// records are overwritten. Their events stay valid.
func (r *Reader) EachFast(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return r.read(ctx, readMode{from: from, reuseBlocks: true, checksumsOnly: true}, skipRecordsBefore(from, fn))
}

// skipRecordsBefore wraps fn so that it receives no records before sequence
// from.
func skipRecordsBefore(from uint64, fn func([]journal.Record) error) func([]journal.Record) error {
	return func(records []journal.Record) error {
		if n := uint64(len(records)); n == 0 || records[n-1].Sequence < from {
			return nil
		}
		if first := records[0].Sequence; first < from {
			records = records[from-first:]
		}
		return fn(records)
	}
}

// Check verifies the whole file. It calls step with the sequence up to which
// the file was verified.
func (r *Reader) Check(ctx context.Context, step func(sequence uint64)) error {
	return r.read(ctx, readMode{from: math.MaxUint64, reuseBlocks: true}, func(records []journal.Record) error {
		if len(records) > 0 {
			step(records[len(records)-1].Sequence)
		}
		return nil
	})
}

const (
	bufferSize       = 64 << 10
	initialBlockSize = 128 << 10 // estimated size of the first block's text
	maxBlocksAhead   = 12        // blocks that may wait for delivery
)

// readMode selects how a file is read.
type readMode struct {
	from          uint64 // the first record that the caller needs
	reuseBlocks   bool   // overwrite a block once fn has returned
	checksumsOnly bool   // verify the checksums, but no hashes
}

// read verifies each block and passes its records to fn.
func (r *Reader) read(ctx context.Context, mode readMode, fn func([]journal.Record) error) error {
	file, err := r.open(ctx)
	if err != nil {
		return err
	}

	readCtx, cancel := context.WithCancel(ctx)
	closeFile := sync.OnceValue(file.Close)
	// Closing the file interrupts a Read that waits for more bytes. The
	// error of Close is returned below.
	stop := context.AfterFunc(readCtx, func() { _ = closeFile() })

	err = r.readFile(readCtx, cancel, file, mode, fn)
	stop()
	if closeErr := closeFile(); err == nil && closeErr != nil {
		err = fmt.Errorf("close %s: %w", r.name, closeErr)
	}
	return preferContextCause(ctx, err)
}

// readFile reads an open file. The cancel function must cancel ctx and thereby
// close the file, which releases any worker that is blocked in a read.
func (r *Reader) readFile(
	ctx context.Context, cancel func(), file io.Reader, mode readMode, fn func([]journal.Record) error,
) error {
	defer cancel()

	in, err := decompress(file)
	if err != nil {
		return r.readError(0, err)
	}
	manifest, source, err := r.readHeader(in)
	if err != nil {
		return err
	}
	if max(mode.from, 1) < manifest.First() {
		return r.prunedError(manifest)
	}

	if mode.reuseBlocks {
		source.freeBlocks = make(chan *block, 2*maxBlocksAhead)
	}
	return r.readBlocks(ctx, cancel, newChecker(manifest, mode.checksumsOnly), source, fn)
}

// readError returns the error of a read that failed after this many bytes of
// decompressed text.
func (r *Reader) readError(offset int64, err error) error {
	_, isCorrupt := errors.AsType[flate.CorruptInputError](err)
	isBadGzip := isCorrupt || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader)
	if isBadGzip || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%s: after byte %d of its text the file is cut off "+
			"or can't be decompressed (%w): %w", r.name, offset, err, ErrDamaged)
	}
	return fmt.Errorf("read %s: %w", r.name, err)
}

// preferContextCause returns the cause of the context's end if the context has
// ended, else the error.
func preferContextCause(ctx context.Context, err error) error {
	if ctx.Err() != nil && err != nil {
		return context.Cause(ctx)
	}
	return err
}

// decompress returns the text of a file. Its first bytes show whether it is
// compressed, or has passed through PowerShell.
func decompress(file io.Reader) (io.Reader, error) {
	const gzipMagic = "\x1f\x8b"

	in := bufio.NewReaderSize(file, bufferSize)
	// If Peek fails, reading the first line runs into the same error.
	switch head, _ := in.Peek(utf8text.MarkSize); {
	case bytes.HasPrefix(head, []byte(gzipMagic)):
		return gzip.NewReader(in)
	case utf8text.IsPlain(head):
		return in, nil
	}

	text, err := utf8text.NewReader(in)
	if err != nil {
		return nil, err
	}

	// PowerShell has also ended each line with CRLF. A record has CR only in
	// escaped form, and the hashes show any other change.
	isCR := runes.Predicate(func(r rune) bool { return r == '\r' })
	return transform.NewReader(text, runes.Remove(isCR)), nil
}

// readHeader reads the first line and returns a reader of the following blocks.
func (r *Reader) readHeader(in io.Reader) (Manifest, *blockReader, error) {
	source := newBlockReader(in)
	b := source.readFirstLine()
	if b.err != nil {
		return Manifest{}, nil, r.readError(0, b.err)
	}

	line := &scanner{text: b.text}
	manifest := line.readManifest()
	if manifest.Last == math.MaxUint64 {
		line.fail("the number of records is too large")
	}
	if line.problem != "" {
		return manifest, nil, r.withFileName(b.faultAt(line.pos, line.problem))
	}

	r.firstSequence.Store(manifest.First())
	r.lastSequence.Store(manifest.Last)
	return manifest, source, nil
}

func (r *Reader) withFileName(f *Fault) error {
	f.Name = r.name
	return f
}

// readBlocks reads and parses blocks in several goroutines while fn runs. Each
// goroutine parses the blocks that it has read, since their text is still in
// its processor's cache.
func (r *Reader) readBlocks(
	ctx context.Context, cancel func(), c *integrityChecker, source *blockReader, fn func([]journal.Record) error,
) error {
	var workers sync.WaitGroup
	defer workers.Wait()
	defer cancel()

	// A block is queued as soon as it is read, before it is parsed. That keeps
	// the queue in file order, and deliverBlock waits for the parsing.
	blocks := make(chan *block, maxBlocksAhead)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			var decoder journal.Decoder
			for b := source.next(ctx, blocks); b != nil; b = source.next(ctx, blocks) {
				b.parse(&decoder, c.manifest, c.checksumsOnly)
			}
		})
	}

	for b := range blocks {
		if err := r.deliverBlock(ctx, c, b, fn); err != nil {
			return err
		}
		select {
		case source.freeBlocks <- b:
		default: // there are enough free blocks, or blocks are not reused
		}
	}
	return ctx.Err()
}

// deliverBlock verifies a block and passes its records to fn.
func (r *Reader) deliverBlock(
	ctx context.Context, c *integrityChecker, b *block, fn func([]journal.Record) error,
) error {
	select {
	case <-b.parseDone:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if b.err != nil {
		return r.readError(b.offset+int64(len(b.text)), b.err)
	}

	end, fault := c.checkBlock(b)
	if fault != nil {
		return r.withFileName(fault)
	}

	if err := fn(b.records); err != nil {
		return err
	}
	if end != nil {
		r.lastLine.Store(end)
	}
	return nil
}
