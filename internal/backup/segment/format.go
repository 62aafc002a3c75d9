package segment

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/klauspost/compress/zstd"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
)

const (
	// A frame or a segment ends at a multiple of its length, or when its text has
	// reached a size. So the records alone determine the ends.
	frameLength   = 1 << 10
	frameText     = 1 << 20
	segmentLength = journal.RestoreAlignment
	segmentText   = 64 << 20

	// maxFrameSize leaves room for the largest message of NATS, in base64.
	maxFrameSize = 96 << 20

	// A header lists at most 129 frames, and a few tiles for each level. A token
	// takes over 8 bytes of its text on average.
	maxParts  = 1 << 10
	maxTokens = maxFrameSize / 8

	headerMagic   = 0x184D2A5A
	prefixSize    = 8 // the magic number, and the size of the rest of the header
	formatVersion = 1
)

// header describes an object. It is stored as its SHA-256 and its compressed JSON.
type header struct {
	Version int     `json:"version"`
	Frames  []frame `json:"frames"`

	// Edge is that of the tree before the object, see [seal.Tree.Edge].
	Edge []byte `json:"edge"`

	// Tiles are those that the object completes, unless they follow from 256 records.
	Tiles []seal.Tile `json:"tiles"`

	Checkpoint string `json:"checkpoint"` // signed note of the journal up to the object's end
	Key        string `json:"key"`        // public key of its signer
}

// frame describes consecutive records that are compressed together.
type frame struct {
	First  uint64    `json:"first"`
	Last   uint64    `json:"last"`
	Newest time.Time `json:"newest"` // the latest time of a record
	Tokens []uint32  `json:"tokens"` // of the subjects, by hashToken, sorted
	Size   int64     `json:"size"`
	SHA256 [32]byte  `json:"sha256"`

	offset int64
}

// index adds a record to the description. Afterwards the frame needs sortTokens.
func (f *frame) index(r *journal.Record) {
	f.First, f.Last = cmp.Or(f.First, r.Sequence), r.Sequence
	if r.Time.After(f.Newest) {
		f.Newest = r.Time.UTC()
	}
	for token := range strings.SplitSeq(r.Subject, ".") {
		f.Tokens = append(f.Tokens, hashToken(token))
	}
}

func (f *frame) sortTokens() {
	f.Tokens = slices.Clone(slices.Compact(slices.Sorted(slices.Values(f.Tokens))))
}

func hashToken(token string) uint32 { return crc32.ChecksumIEEE([]byte(token)) }

// mayMatch is false if no record of the frame matches a filter of subjects.
func (f *frame) mayMatch(filter string) bool {
	for token := range strings.SplitSeq(filter, ".") {
		if _, found := slices.BinarySearch(f.Tokens, hashToken(token)); !found && token != "*" && token != ">" {
			return false
		}
	}
	return true
}

// matches reports whether NATS would select a subject by a filter.
func matches(subject, filter string) bool {
	for {
		token, restOfSubject, subjectGoesOn := strings.Cut(subject, ".")
		want, restOfFilter, filterGoesOn := strings.Cut(filter, ".")
		switch {
		case want == ">":
			return true
		case want != "*" && want != token, subjectGoesOn != filterGoesOn:
			return false
		case !subjectGoesOn:
			return true
		}
		subject, filter = restOfSubject, restOfFilter
	}
}

// codec is safe for concurrent use.
type codec struct {
	encoder *zstd.Encoder
	decoder *zstd.Decoder
}

func newCodec() (c codec, err error) {
	c.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBetterCompression),
		zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(frameText))
	if err == nil {
		c.decoder, err = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxFrameSize))
	}
	return c, err
}

func (c codec) encodeHeader(h *header) ([]byte, error) {
	text, err := json.Marshal(h)
	if err != nil {
		return nil, fmt.Errorf("write the header of a segment: %w", err)
	}
	packed := c.encoder.EncodeAll(text, nil)
	sum := sha256.Sum256(packed)
	prefix := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, headerMagic), uint32(len(sum)+len(packed)))
	return slices.Concat(prefix, sum[:], packed), nil
}

// headerSize returns the size of the header with which a text begins, or 0.
func headerSize(text []byte) int64 {
	if len(text) < prefixSize || binary.LittleEndian.Uint32(text) != headerMagic {
		return 0
	}
	return prefixSize + min(int64(binary.LittleEndian.Uint32(text[4:])), maxFrameSize)
}

// decodeHeader parses the beginning of an object, and compares it with the name.
func (c codec) decodeHeader(o object, text []byte) (*header, error) {
	const start = prefixSize + sha256.Size
	size := headerSize(text)
	if size < start || size > int64(len(text)) || sha256.Sum256(text[start:size]) != [sha256.Size]byte(text[prefixSize:]) {
		return nil, o.damaged("its header was changed or cut off")
	}
	var h header
	err := h.decode(text[start:size])
	if h.Version > formatVersion {
		return nil, fmt.Errorf("%s is of version %d of the format: read it with the journald that wrote it", o.name(), h.Version)
	}
	if err != nil {
		return nil, o.damaged(err)
	}

	signed, err := seal.Open([]byte(h.Checkpoint), h.Key)
	if err != nil {
		return nil, o.damaged(err)
	}
	if signed.Size != o.last || signed.Root != o.root {
		return nil, o.damaged(fmt.Sprintf("it has the content of another segment, which ends with record %d", signed.Size))
	}
	last := o.after
	for i := range h.Frames {
		f := &h.Frames[i]
		if f.First <= last || (i > 0 && f.First != last+1) || f.Last < f.First || f.Size <= 0 || f.Size > maxFrameSize {
			return nil, o.damaged("its frames are out of order")
		}
		if f.Last-f.First >= frameLength {
			return nil, o.damaged(fmt.Sprintf("a frame has more than %d records", frameLength))
		}
		f.offset, size, last = size, size+f.Size, f.Last
	}
	if last != o.last {
		return nil, o.damaged("its frames do not reach its end")
	}
	return &h, nil
}

// decode parses while it decompresses, so that it stops at the first excess.
func (h *header) decode(packed []byte) error {
	r, err := zstd.NewReader(bytes.NewReader(packed), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxFrameSize))
	if err != nil {
		return err
	}
	defer r.Close()
	return json.UnmarshalRead(io.LimitReader(r, maxFrameSize), h, json.WithUnmarshalers(json.JoinUnmarshalers(
		atMost[frame](maxParts), atMost[seal.Tile](maxParts), atMost[uint32](maxTokens))))
}

// atMost refuses a text with too many values of a type, before they take memory.
func atMost[T any](limit int) *json.Unmarshalers {
	count := 0
	return json.UnmarshalFromFunc(func(*jsontext.Decoder, *T) error {
		if count++; count > limit {
			return fmt.Errorf("the header has more than %d of them", limit)
		}
		return errors.ErrUnsupported // decode it as usual
	})
}

func (f *frame) checkSum(o object, packed []byte) error {
	if sha256.Sum256(packed) != f.SHA256 {
		return o.damaged(fmt.Sprintf("the records %d to %d were changed or cut off", f.First, f.Last))
	}
	return nil
}

// unpack returns the lines of a frame.
func (c codec) unpack(o object, f *frame, packed []byte) ([]byte, error) {
	if err := f.checkSum(o, packed); err != nil {
		return nil, err
	}
	text, err := c.decoder.DecodeAll(packed, nil)
	if err != nil {
		return nil, o.damaged(err)
	}
	return text, nil
}

// parse returns the records of a frame's lines in a range, which must overlap the frame.
// Apart from the first, it may leave out those that the subjects don't select.
func (f *frame) parse(o object, text []byte, from, to uint64, subjects ...string) (records []journal.Record, _ error) {
	type run struct {
		first      uint64
		start, end int
	}
	var runs []run // of wanted lines that follow each other
	from = max(from, f.First)
	offset, sequence := 0, f.First
	for line := range bytes.Lines(text) {
		if sequence == from || (sequence > from && sequence <= to && mayBeSelected(line, subjects)) {
			if len(runs) == 0 || runs[len(runs)-1].end != offset {
				runs = append(runs, run{first: sequence, start: offset})
			}
			runs[len(runs)-1].end = offset + len(line)
		}
		offset, sequence = offset+len(line), sequence+1
	}
	if sequence != f.Last+1 {
		return nil, o.damaged(fmt.Sprintf("the frame of the records %d to %d has %d", f.First, f.Last, sequence-f.First))
	}
	for _, r := range runs {
		more, err := export.ParseRecords(text[r.start:r.end], r.first)
		if err != nil {
			return nil, o.damaged(err)
		}
		if len(runs) == 1 {
			return more, nil
		}
		records = append(records, more...)
	}
	return records, nil
}

// mayBeSelected looks at the subject of a line, which takes a small part of the time to decode its event.
func mayBeSelected(line []byte, subjects []string) bool {
	if len(subjects) == 0 {
		return true
	}
	_, rest, _ := bytes.Cut(line, []byte(`,"subject`))
	rest, isPlain := bytes.CutPrefix(rest, []byte(`":"`)) // and not in base64
	subject, _, _ := bytes.Cut(rest, []byte(`"`))
	return !isPlain || isSelected(string(subject), subjects)
}

func isSelected(subject string, filters []string) bool {
	return len(filters) == 0 || slices.ContainsFunc(filters, func(filter string) bool { return matches(subject, filter) })
}
