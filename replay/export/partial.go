package export

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// Manifest reads the first line and closes the file again.
func (r *Reader) Manifest(ctx context.Context) (Manifest, error) {
	file, err := r.open(ctx)
	if err != nil {
		return Manifest{}, err
	}
	m, err := r.readManifest(file)
	if closeErr := file.Close(); err == nil && closeErr != nil {
		err = fmt.Errorf("close %s: %w", r.name, closeErr)
	}
	return m, err
}

func (r *Reader) readManifest(file io.Reader) (Manifest, error) {
	in, err := decompress(file)
	if err != nil {
		return Manifest{}, r.readError(0, err)
	}
	m, _, err := r.readHeader(in)
	return m, err
}

// PartialFile describes an export that was interrupted. The same journal always
// gives the same bytes, so the export can be resumed: truncate the file to
// Size, and append the output of a [Writer] that has [Options.From] set to
// Next.
type PartialFile struct {
	Manifest

	Next uint64 // sequence of the first record that is missing or incomplete
	Size int64  // offset after the last complete record, or 0 if there is none
}

// ErrNotResumable reports a partial file that can't be continued: its first
// line is incomplete, or it has an older version of the format. Start it again.
var ErrNotResumable = errors.New("the file can't be continued")

// ReadPartial finds the place where an interrupted file continues. It does not
// verify the text before it. A [Reader] does so once the file is complete.
func ReadPartial(name string, in io.Reader) (PartialFile, error) {
	blocks := newBlockReader(in)
	first := blocks.readFirstLine()
	if first.isLast || first.err != nil {
		return PartialFile{}, errors.Join(ErrNotResumable, first.err)
	}

	line := &scanner{text: first.text}
	m := line.readManifest()
	if line.problem != "" {
		return PartialFile{}, &Fault{
			Name:    name,
			Offset:  int64(line.pos),
			Line:    1,
			Problem: line.problem,
		}
	}
	if m.Version != versionFor(m.Last) && m.lost == 0 {
		return PartialFile{}, ErrNotResumable
	}

	// Find the last complete record. Any lines of hashes after it are
	// dropped, since the writer repeats them.
	partial := PartialFile{Manifest: m, Next: 1}
	for {
		b := blocks.readBlock()
		start := 0
		for _, end := range b.lineEnds {
			line := &scanner{text: b.text[start:end]}
			isComplete := b.text[end-1] == '\n'
			if isComplete && line.accept(recordPrefix) {
				partial.Next = line.readNumber() + 1
				partial.Size = b.offset + int64(end)
			}
			start = end
		}
		if b.isLast || b.err != nil {
			return partial, b.err
		}
	}
}
