package export

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"hash"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/seal"
)

// integrityChecker computes the lines that protect the records of an exported
// file. Each run of 256 records is followed by their leaf hashes in the
// journal's Merkle tree (a tile) and by a checksum. A shorter last run has a
// tail instead of a tile, and the last line states the root of the tree.
//
// These lines follow from the records, byte for byte. So the writer and the
// reader share this type: one writes its output, and the other compares the
// file with it. Records must be added in order, by one goroutine.
type integrityChecker struct {
	manifest       Manifest
	checksumsOnly  bool   // verify the checksums, but not the leaf hashes
	lastSequence   uint64 // sequence of the newest record
	merkleTree     *seal.Tree
	hashLineBuffer []byte    // buffer for the result of addLeafHashes
	digest         hash.Hash // SHA-256 of the lines that no leaf hash covers
}

func newChecker(m Manifest, checksumsOnly bool) *integrityChecker {
	c := &integrityChecker{manifest: m, checksumsOnly: checksumsOnly && m.hasChecksums() && m.lost == 0, digest: sha256.New()}
	c.lastSequence = m.lost
	c.merkleTree = m.tree(func(t seal.Tile) { c.hashLineBuffer = appendMerkleTile(c.hashLineBuffer, t) })
	c.digest.Write(m.append(nil))
	return c
}

// addLeafHashes adds the next records, given by their leaf hashes, and returns
// the lines that must follow them. These are valid until the next call. sum is
// the checksum of all records' lines since the last checksum line.
func (c *integrityChecker) addLeafHashes(sum uint32, isBeforeGap bool, leaves ...tlog.Hash) []byte {
	c.hashLineBuffer = c.hashLineBuffer[:0]
	for _, leaf := range leaves {
		c.merkleTree.Append(leaf) // appends the lines of complete tiles
	}
	c.lastSequence += uint64(len(leaves))

	if (isBeforeGap || c.hasAllRecords()) && c.lastSequence%seal.TileWidth > 0 {
		c.hashLineBuffer = appendTrailingHashes(c.hashLineBuffer, c.lastSequence, c.merkleTree.Tail())
	}
	if len(c.hashLineBuffer) > 0 && c.manifest.hasChecksums() {
		c.hashLineBuffer = appendChecksum(c.hashLineBuffer, checksum(sum, c.hashLineBuffer))
	}
	return c.hashLineBuffer
}

func (c *integrityChecker) mayHaveGaps() bool { return c.manifest.Version >= restoredVersion }

// skipTo passes over the sequences that a restore has skipped.
func (c *integrityChecker) skipTo(sequence uint64) {
	if c.lastSequence = sequence; !c.checksumsOnly {
		c.merkleTree.SkipTo(sequence)
	}
}

func (c *integrityChecker) hasAllRecords() bool { return c.lastSequence == c.manifest.Last }

// encodeLastLine adds the last line to the digest, and returns it with the
// digest.
func (c *integrityChecker) encodeLastLine(e *Trailer) []byte {
	line := e.append(nil)
	c.digest.Write(line)
	line = hex.AppendEncode(line, c.digest.Sum(nil))
	return append(line, "\"}\n"...)
}

// checkBlock verifies the next block. If that completes the file, it returns
// the parsed last line. For any other valid block both results are nil.
func (c *integrityChecker) checkBlock(b *block) (*Trailer, *Fault) {
	if b.fault != nil {
		return nil, b.fault
	}
	if c.mayHaveGaps() && len(b.records) > 0 {
		// A block begins a tile, so only a gap may follow one that has ended early.
		first := &b.records[0]
		if !first.Follows(c.lastSequence) || (first.Sequence%seal.TileWidth != 1 && first.Sequence != c.manifest.First()) {
			return nil, b.faultAt(0, fmt.Sprintf("record %d can't follow the hashes after record %d", first.Sequence, c.lastSequence))
		}
		c.skipTo(first.Sequence - 1)
	}
	for _, line := range b.redactedLines {
		c.digest.Write(line)
	}

	checkRecords := c.checkHashes
	if c.checksumsOnly {
		checkRecords = c.checkChecksum
	}
	end, fault := checkRecords(b)
	switch {
	case fault != nil:
		return nil, fault
	case c.hasAllRecords():
		return c.checkLastLine(b, end)
	case end < len(b.text) || b.isLast:
		problem := fmt.Sprintf("expected record %d of %d", c.lastSequence+1, c.manifest.Last)
		return nil, b.faultAt(end, problem)
	}
	return nil, nil
}

// checkHashes verifies the records of a block by their leaf hashes, and the
// lines after them. It returns the end of these lines.
func (c *integrityChecker) checkHashes(b *block) (end int, fault *Fault) {
	end = b.endOfRecords()
	for line := range bytes.Lines(c.addLeafHashes(b.checksum, c.mayHaveGaps(), b.leafHashes...)) {
		if fault := b.compareLine(end, line); fault != nil {
			return 0, fault
		}
		end += len(line)
	}
	return end, nil
}

// checkChecksum verifies only the checksum of a block, and returns the end of
// its line. It is faster than checkHashes, but misses a hash that does not
// belong to its record.
func (c *integrityChecker) checkChecksum(b *block) (end int, fault *Fault) {
	recordsEnd := b.endOfRecords()
	c.lastSequence += uint64(len(b.records))
	endsTile := c.lastSequence%seal.TileWidth == 0
	hasChecksum := len(b.records) > 0 && (endsTile || c.hasAllRecords() || c.mayHaveGaps())
	if !hasChecksum {
		return recordsEnd, nil
	}

	start := b.checksumStart()
	line := appendChecksum(nil, checksum(b.checksum, b.text[recordsEnd:start]))
	if !bytes.HasPrefix(b.text[start:], line) || isRecord(b.text[recordsEnd:]) {
		return 0, b.findDamage(start, line)
	}
	return start + len(line), nil
}

// findDamage returns the fault of a block with a wrong checksum: the first
// record that differs from its leaf hash, or else the checksum line.
func (b *block) findDamage(checksumStart int, checksumLine []byte) *Fault {
	var hashes []byte
	for i := range b.records {
		leaf := seal.Leaf(&b.records[i])
		hashes = append(hashes, leaf[:]...)
	}

	last := b.records[len(b.records)-1].Sequence
	line := appendTrailingHashes(nil, last, hashes)
	if last%seal.TileWidth == 0 {
		line = appendMerkleTile(nil, seal.Tile{Index: last/seal.TileWidth - 1, Hashes: hashes})
	}

	if fault := b.compareLine(b.endOfRecords(), line); fault != nil {
		return fault
	}
	return b.compareLine(checksumStart, checksumLine)
}

// compareLine compares the line at an offset of a block with the expected one.
// If a leaf hash in it differs, the fault names the record.
func (b *block) compareLine(start int, expected []byte) *Fault {
	found := b.text[start:]
	matched := commonPrefixLength(found, expected)
	if matched == len(expected) {
		return nil
	}

	// A difference within the line's value, its checksum or hashes, allows
	// a more helpful message than one in the surrounding syntax.
	valueStart := bytes.Index(expected, []byte(`":"`)) + len(`":"`)
	if matched >= valueStart && matched < len(found) {
		switch {
		case bytes.HasPrefix(expected, []byte(checksumPrefix)):
			return b.faultAt(start+matched, "wrong checksum: this line or one before it was changed")
		case bytes.HasPrefix(expected, []byte(leafTilePrefix)), bytes.HasPrefix(expected, []byte(tailPrefix)):
			equalBytes := commonPrefixLength(decodeHashes(found[valueStart:]), decodeHashes(expected[valueStart:]))
			lost := int((b.firstSequence - 1) % seal.TileWidth) // of the first tile in a pruned file
			if record := equalBytes/tlog.HashSize - lost; 0 <= record && record < len(b.records) {
				return b.leafHashMismatch(record)
			}
		}
	}
	return b.faultAt(start+matched, describeMissingText(string(expected[matched:])))
}

// leafHashMismatch returns the fault of a record that differs from its leaf
// hash.
func (b *block) leafHashMismatch(record int) *Fault {
	f := b.faultAt(lastLineEnd(b.lineEnds[:record]),
		"the record and its leaf hash in the file differ: one of them was changed")
	f.Record = b.records[record].Sequence
	return f
}

// decodeHashes decodes hashes in base64, up to the first invalid character.
func decodeHashes(text []byte) []byte {
	hashes := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	n, _ := base64.StdEncoding.Decode(hashes, text)
	return hashes[:n]
}

// commonPrefixLength returns the length of the common prefix of two texts.
func commonPrefixLength(a, b []byte) int {
	n := min(len(a), len(b))
	if bytes.Equal(a[:n], b[:n]) {
		return n
	}
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}

// checkLastLine verifies the last line, and that no text follows it.
func (c *integrityChecker) checkLastLine(b *block, start int) (*Trailer, *Fault) {
	found := bytes.SplitAfterN(b.text[start:], []byte("\n"), 2)[0]
	var root *tlog.Hash
	if !c.checksumsOnly {
		root = new(c.merkleTree.Root())
	}

	s := &scanner{text: found}
	e := s.readLastLine(c.manifest, root)
	if s.problem != "" {
		return nil, b.faultAt(start+s.pos, s.problem)
	}

	expected := c.encodeLastLine(&e)
	if matched := commonPrefixLength(found, expected); matched < len(expected) {
		return nil, b.faultAt(start+matched,
			"wrong digest: the last line, the first line or a redacted record was changed")
	}
	if end := start + len(expected); end < len(b.text) || !b.isLast {
		return nil, b.faultAt(end, "unexpected text after the last line")
	}
	return &e, nil
}
