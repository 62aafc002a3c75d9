package snapshot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/klauspost/compress/zstd"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/view"
)

// A stored snapshot is a series of Zstandard frames (RFC 8878):
//
//	identity | index | head | groups a to f | groups g to p | … | end | trail
//
// The identity, the index and the trail are skippable frames. So any decoder gives the text
// of [view.View.Snapshot], while a reader of one group needs only the index, the head and
// one further frame. A snapshot without an index is read as a whole.
const (
	skippableMagic = 0x184d2a50 // the last four bits tell the kind
	indexFrame     = 2
	trailFrame     = 3

	// partText is the length of text after which the next group begins a new frame.
	partText = 128 << 10
)

// partIndex lists the frames that follow it.
type partIndex struct {
	Head   int    `json:"head"` // length of that frame
	Parts  []part `json:"parts"`
	Hashes []byte `json:"hashes"` // see [view.View.GroupHashes]
	Trail  int    `json:"trail"`  // offset of that frame from the head
}

// part is a frame of groups that follow each other by name.
type part struct {
	First  string `json:"first"`
	Groups int    `json:"groups"`
	Bytes  int    `json:"bytes"`
}

// packView returns the frames of a view, from the index on.
func packView(v *view.View) ([]byte, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	index := partIndex{Hashes: v.GroupHashes()}
	var frames, text []byte
	var next part
	var length int64
	endFrame := func() (size int) {
		size, frames = len(frames), encoder.EncodeAll(text, frames)
		length, text = length+int64(len(text)), text[:0]
		return len(frames) - size
	}
	err = v.SnapshotInParts(func(g *view.Group, more []byte) {
		if next.Groups > 0 && (g == nil || len(text)+len(more) > partText) {
			next.Bytes = endFrame()
			index.Parts, next = append(index.Parts, next), part{}
		}
		switch text = append(text, more...); {
		case g == nil && len(frames) == 0:
			index.Head = endFrame()
		case g == nil:
			endFrame()
		case next.Groups == 0:
			next = part{First: g.Name, Groups: 1}
		default:
			next.Groups++
		}
	})
	index.Trail = len(frames)
	first, indexErr := skippableFrame(encoder, indexFrame, &index)
	last, trailErr := skippableFrame(encoder, trailFrame, v.Trail())
	packed := bytes.NewBuffer(slices.Concat(first, frames, last))
	pad(packed, length)
	return packed.Bytes(), errors.Join(err, indexErr, trailErr)
}

// skippableFrame returns one that holds a value as compressed JSON, with a checksum.
func skippableFrame(encoder *zstd.Encoder, kind uint32, value any) ([]byte, error) {
	text, err := json.Marshal(value, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	content := encoder.EncodeAll(text, nil)
	header := binary.LittleEndian.AppendUint32(nil, skippableMagic+kind)
	return append(binary.LittleEndian.AppendUint32(header, uint32(len(content))), content...), err //nolint:gosec // some MiB
}

// byteRanges returns a range of a stored snapshot.
type byteRanges func(offset, length int) ([]byte, error)

var (
	errNoFrame    = errors.New("the snapshot has no such frame")
	errOutOfRange = errors.New("its index points beyond its end")
)

func rangesOf(stored []byte) byteRanges {
	return func(offset, length int) ([]byte, error) {
		if offset < 0 || length < 0 || length > len(stored)-offset {
			return nil, errOutOfRange
		}
		return stored[offset:][:length], nil
	}
}

// readFrame decodes the first frame of a kind among the skippable ones at an offset. It returns its end.
func (read byteRanges) readFrame(offset int, kind uint32, value any) (end int, _ error) {
	const headerLength = 8
	for range 2 { // the identity may come first
		header, err := read(offset, headerLength)
		if err != nil {
			return 0, err
		}
		magic, length := binary.LittleEndian.Uint32(header), int(binary.LittleEndian.Uint32(header[4:]))
		if magic&^0xf != skippableMagic {
			break
		}
		if offset += headerLength + length; magic != skippableMagic+kind {
			continue
		}
		content, err := read(offset-length, length)
		if err != nil {
			return 0, err
		}
		return offset, decompress(content, func(r io.Reader) error { return json.UnmarshalRead(r, value, jsontext.AllowInvalidUTF8(true)) })
	}
	return 0, errNoFrame
}

// restoreTrail gives a view the trail of its snapshot. Without one, questions about the time before it are only slower.
func restoreTrail(v *view.View, stored []byte) {
	var index partIndex
	var trail view.Trail
	head, err := rangesOf(stored).readFrame(0, indexFrame, &index)
	if err == nil {
		_, err = rangesOf(stored).readFrame(head+index.Trail, trailFrame, &trail)
	}
	if err == nil {
		*v.Trail() = trail
	}
}

// restorePart returns a view with the groups of the frame in which a group is or would be. With
// the index's hashes of all others, it must have the hash in the snapshot's name.
func (s *Snapshot) restorePart(read byteRanges, group string) (v *view.View, author identity.Journal, _ error) {
	var index partIndex
	head, err := read.readFrame(0, indexFrame, &index)
	if err != nil {
		return nil, "", err
	}
	var own part
	offset, before := head+index.Head, 0
	for i, p := range index.Parts {
		if i > 0 && p.First > group {
			break
		}
		offset, before, own = offset+own.Bytes, before+own.Groups, p
	}

	start, startErr := read(0, head)
	headText, headErr := read.text(head, index.Head)
	groups, groupsErr := read.text(offset, own.Bytes)
	earlier, earlierErr := rangesOf(index.Hashes)(0, before*sha256.Size)
	skipped := (before + own.Groups) * sha256.Size
	later, laterErr := rangesOf(index.Hashes)(skipped, len(index.Hashes)-skipped)
	if err := errors.Join(startErr, headErr, groupsErr, earlierErr, laterErr); err != nil {
		return nil, "", err
	}
	groups = bytes.TrimPrefix(groups, []byte(","))
	v, err = view.Restore(io.MultiReader(bytes.NewReader(headText), bytes.NewReader(groups), strings.NewReader(view.SnapshotEnd)))
	if err != nil {
		return nil, "", err
	}
	return v, identity.OfSnapshot(start), s.checkName(v, v.HashAmong(earlier, later))
}

// text returns the content of a frame.
func (read byteRanges) text(offset, length int) (text []byte, _ error) {
	frame, err := read(offset, length)
	if err == nil && length > 0 {
		err = decompress(frame, func(r io.Reader) (err error) {
			text, err = io.ReadAll(r)
			return err
		})
	}
	return text, err
}

// loadPart reads as little of a snapshot as it can. After any error the caller reads the
// whole one, which tells whether it is damaged.
func (s *Store) loadPart(ctx context.Context, snapshot Snapshot, group string) (v *view.View, author identity.Journal, err error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if snapshot.isOlder {
		return snapshot.restorePart(s.olderRanges(ctx, snapshot), group)
	}
	read, err := s.objectRanges(ctx, snapshot.Name())
	if err != nil {
		return nil, "", err
	}
	return snapshot.restorePart(read, group)
}

func (s *Store) olderRanges(ctx context.Context, snapshot Snapshot) byteRanges {
	return func(offset, length int) (found []byte, err error) {
		if offset >= 0 && length > 0 {
			found, err = s.opts.Older.GetSnapshotRange(ctx, snapshot, int64(offset), int64(length))
		}
		if err == nil && len(found) != length {
			err = errOutOfRange
		}
		return found, err
	}
}

// objectRanges reads the chunks of an object one by one. They follow each other in the
// store's stream, unless two writers were at work.
func (s *Store) objectRanges(ctx context.Context, name string) (byteRanges, error) {
	objects, err := s.js.ObjectStore(ctx, Bucket)
	if err != nil {
		return nil, err
	}
	info, infoErr := objects.GetInfo(ctx, name)
	stream, streamErr := s.js.Stream(ctx, streamName)
	if err := errors.Join(infoErr, streamErr); err != nil {
		return nil, err
	}
	subject := jetstream.WithGetMsgSubject(partPrefix + info.NUID)
	first, err := stream.GetMsg(ctx, 1, subject)
	if err != nil {
		return nil, err
	}

	return func(offset, length int) (found []byte, err error) {
		size := len(first.Data)
		for chunk := first; len(found) < length; {
			at := offset + len(found)
			if size == 0 || at < 0 {
				return nil, errOutOfRange
			}
			if sequence := first.Sequence + uint64(at/size); sequence != chunk.Sequence { //nolint:gosec // not negative
				if chunk, err = stream.GetMsg(ctx, sequence, subject); err != nil {
					return nil, fmt.Errorf("read a part: %w", err)
				}
			}
			if at%size >= len(chunk.Data) {
				return nil, errOutOfRange
			}
			rest := chunk.Data[at%size:]
			found = append(found, rest[:min(len(rest), length-len(found))]...)
		}
		return found, nil
	}, nil
}
