package export

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// maxLineSize limits the length of a line: the largest message that NATS can be
// configured to accept (64 MB), in base64, and the members around it.
const maxLineSize = 64<<20/3*4 + 64<<10

// block is the unit in which an exported file is parsed in parallel. It holds
// the lines of up to 256 records, followed by the lines with their hashes and
// their checksum.
//
// A block passes through three stages. The blockReader fills in the text. One
// worker then calls parse, which closes parseDone. Finally the checker verifies
// the blocks in file order.
type block struct {
	offset          int64  // offset of the first line in the file
	firstLineNumber int    // number of the first line, from 1
	firstSequence   uint64 // sequence of the first record
	text            []byte
	lineEnds        []int // end of each line in text
	isLast          bool  // the file ends after this block
	err             error // error of the read that ended the block, or nil

	parseDone chan struct{} // closed when the fields below are valid

	records       []journal.Record
	checksum      uint32      // checksum of the records' lines
	leafHashes    []tlog.Hash // leaf hashes of the records
	redactedLines [][]byte    // lines of redacted records, which no leaf hash covers
	fault         *Fault      // the first invalid record, or nil
}

// blockReader splits a file into blocks. It looks only at line breaks and at
// the first bytes of each line, and leaves the costly parsing to its callers.
type blockReader struct {
	mu       sync.Mutex // serializes calls of next
	closed   bool       // next has closed its channel
	sizeHint int        // expected size of the next block's text

	input          io.Reader
	pendingText    []byte // text that was read past the end of the last block
	offset         int64  // file offset of the next block
	nextLineNumber int    // line number of the next block
	nextSequence   uint64 // sequence of the next record

	// freeBlocks supplies buffers for reuse. If it is nil or empty, new
	// ones are allocated.
	freeBlocks chan *block
}

func newBlockReader(in io.Reader) *blockReader {
	return &blockReader{input: in, nextLineNumber: 1, nextSequence: 1, sizeHint: initialBlockSize}
}

// newBlock starts a block with the text left over from the previous one. If it
// has to allocate, it reserves size bytes.
func (r *blockReader) newBlock(size int) *block {
	b := &block{
		offset:          r.offset,
		firstLineNumber: r.nextLineNumber,
		firstSequence:   r.nextSequence,
		parseDone:       make(chan struct{}),
	}
	select {
	case old := <-r.freeBlocks:
		b.text = old.text[:0]
		b.lineEnds = old.lineEnds[:0]
		b.records = old.records[:0]
		b.leafHashes = old.leafHashes[:0]
	default:
		b.text = make([]byte, 0, size)
		b.lineEnds = make([]int, 0, seal.TileWidth+2) // records, hashes, checksum
	}
	b.text = append(b.text, r.pendingText...)
	return b
}

// minReadSize is the minimum size of the buffer for each Read.
const minReadSize = 16 << 10

// readMoreText reads more text into a block, and reports whether there was any.
func (r *blockReader) readMoreText(b *block) bool {
	b.text = slices.Grow(b.text, minReadSize)
	n, err := io.ReadAtLeast(r.input, b.text[len(b.text):cap(b.text)], 1)
	b.text = b.text[:len(b.text)+n]
	if err != nil && !errors.Is(err, io.EOF) {
		b.err = err
	}
	return n > 0
}

// readLine adds a line to a block, and reports whether another may follow.
func (r *blockReader) readLine(b *block) bool {
	start := lastLineEnd(b.lineEnds)
	searched := start
	for {
		if i := bytes.IndexByte(b.text[searched:], '\n'); i >= 0 {
			b.lineEnds = append(b.lineEnds, searched+i+1)
			return true
		}
		searched = len(b.text)
		if searched-start > maxLineSize || !r.readMoreText(b) {
			break
		}
	}

	// The line is truncated or too long. Keep it, so that the fault can
	// point at it.
	if len(b.text) > start {
		b.lineEnds = append(b.lineEnds, len(b.text))
	}
	return false
}

// nextIsRecord reports whether the next line is a record, by its first bytes.
func (r *blockReader) nextIsRecord(b *block) bool {
	start := lastLineEnd(b.lineEnds)
	for len(b.text)-start < len(recordStart) {
		if !r.readMoreText(b) {
			break
		}
	}
	return isRecord(b.text[start:])
}

func lastLineEnd(ends []int) int {
	if len(ends) == 0 {
		return 0
	}
	return ends[len(ends)-1]
}

// next returns the next block, and sends it to blocks in file order. It closes
// blocks after the last one, or when ctx ends, and returns nil from then on. It
// is safe for concurrent use.
func (r *blockReader) next(ctx context.Context, blocks chan<- *block) *block {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil
	}

	b := r.readBlock()
	select {
	case blocks <- b:
		r.closed = b.isLast || b.err != nil
	case <-ctx.Done():
		r.closed = true
		b = nil
	}
	if r.closed {
		close(blocks)
	}
	return b
}

// readBlock reads up to 256 records (one tile) and the lines that follow them.
func (r *blockReader) readBlock() *block {
	b := r.newBlock(r.sizeHint)
	records, otherLines := 0, 0
	for !b.isLast {
		if r.nextIsRecord(b) {
			if otherLines > 0 || records == seal.TileWidth {
				break // this record starts the next block
			}
			records++
		} else {
			otherLines++
			if otherLines > maxLinesBetweenRecords {
				break
			}
		}
		b.isLast = !r.readLine(b)
	}

	r.nextSequence += uint64(records)
	r.finishBlock(b)
	r.sizeHint = len(b.text) + len(b.text)/8 // the next block is probably of similar size
	return b
}

// readFirstLine returns a block that has only the first line of the file.
func (r *blockReader) readFirstLine() *block {
	b := r.newBlock(minReadSize)
	b.isLast = !r.readLine(b)
	return r.finishBlock(b)
}

// finishBlock cuts a block after its last line, and keeps the rest of the text
// for the next block.
func (r *blockReader) finishBlock(b *block) *block {
	end := lastLineEnd(b.lineEnds)
	r.pendingText = append(r.pendingText[:0], b.text[end:]...)
	b.text = b.text[:end]
	r.offset += int64(end)
	r.nextLineNumber += len(b.lineEnds)
	return b
}

// maxLinesBetweenRecords limits the lines between two records: at most one line
// of hashes for each level of the Merkle tree, one for the remaining hashes, a
// checksum and the file's last line.
const maxLinesBetweenRecords = 16

// parse decodes the records of a block and computes their checksum. Unless only
// checksums are checked, it computes the leaf hashes too.
func (b *block) parse(decoder *journal.Decoder, m Manifest, checksumsOnly bool) {
	defer close(b.parseDone)
	b.parseRecords(decoder, m)
	b.checksum = checksum(0, b.text[:b.endOfRecords()])
	if checksumsOnly {
		return
	}

	for i := range b.records {
		b.leafHashes = append(b.leafHashes, seal.Leaf(&b.records[i]))
		b.records[i].Leaf = (*[32]byte)(&b.leafHashes[i])
	}
}

// parseRecords parses the records of a block up to the first invalid one.
func (b *block) parseRecords(decoder *journal.Decoder, m Manifest) {
	if first := (&scanner{text: b.text}); m.Version >= restoredVersion && first.accept(recordPrefix) {
		b.firstSequence = first.readNumber() // checkBlock compares it with the previous block
	}

	// Reserve the full capacity now: records will point into leafHashes.
	b.records = slices.Grow(b.records, len(b.lineEnds))
	b.leafHashes = slices.Grow(b.leafHashes, len(b.lineEnds))

	s := &scanner{}
	start := 0
	for _, end := range b.lineEnds {
		sequence := b.firstSequence + uint64(len(b.records))
		if sequence > m.Last || !isRecord(b.text[start:end]) {
			return
		}

		s.text, s.pos = b.text[start:end:end], 0
		if b.text[end-1] != '\n' {
			s.pos = len(s.text)
			s.fail("incomplete record")
		}

		b.records = b.records[:len(b.records)+1]
		r := &b.records[len(b.records)-1]
		*r = journal.Record{Sequence: sequence}
		s.readRecord(r, decoder, m.Redacted)
		if s.problem != "" {
			b.records = b.records[:len(b.records)-1]
			b.fault = b.faultAt(start+s.pos, s.problem)
			return
		}

		if r.Redacted != nil {
			b.redactedLines = append(b.redactedLines, s.text)
		}
		start = end
	}
}

func isRecord(line []byte) bool { return bytes.HasPrefix(line, []byte(recordStart)) }

// endOfRecords returns the offset of the first line that is not a record.
func (b *block) endOfRecords() int {
	if len(b.records) == 0 {
		return 0
	}
	return b.lineEnds[len(b.records)-1]
}

// checksumStart returns the offset of the checksum line, or the offset at which
// it should be.
func (b *block) checksumStart() int {
	offset := b.endOfRecords()
	for _, end := range b.lineEnds[len(b.records):] {
		if bytes.HasPrefix(b.text[offset:], []byte(checksumPrefix)) {
			break
		}
		offset = end
	}
	return offset
}

// faultAt returns a fault at an offset in the block's text.
func (b *block) faultAt(offset int, problem string) *Fault {
	// Find the line that contains the offset. The end of an unterminated last
	// line still belongs to that line.
	terminatedLines := len(b.lineEnds)
	if !bytes.HasSuffix(b.text, []byte("\n")) {
		terminatedLines--
	}
	line := 0
	for line < terminatedLines && b.lineEnds[line] <= offset {
		line++
	}

	if b.isLast && b.err == nil && offset >= len(b.text) {
		problem = "the file ends here: " + problem
	}
	f := &Fault{Offset: b.offset + int64(offset), Line: b.firstLineNumber + line, Problem: problem}

	// If parsing stopped at a record's line, name that record.
	if line == len(b.records) && isRecord(b.text[lastLineEnd(b.lineEnds[:line]):]) {
		f.Record = b.firstSequence + uint64(line)
	}
	return f
}
