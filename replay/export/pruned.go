package export

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"

	"github.com/leadership-journal/journald/replay/seal"
)

// prunedVersion is the version for a journal that has lost its oldest records. The
// first line has the edge of their Merkle tree, so the later ones still lead to the
// signed root. The last line has no hash of the view, which needs all records.
const prunedVersion = 4

// ErrPruned is wrapped by the error of a read that needs records before [Manifest.First].
var ErrPruned = errors.New("the older history is not known")

// First returns the sequence from which the file has all records.
func (m Manifest) First() uint64 { return m.lost + 1 }

// Tree returns the Merkle tree of the records before [Manifest.First].
func (m Manifest) Tree() *seal.Tree { return m.tree(nil) }

func (m Manifest) tree(onTile func(seal.Tile)) *seal.Tree {
	tree, err := seal.Resume(m.lost, []byte(m.edge), onTile)
	if err != nil {
		panic(err) // the edge is that of a tree, or readRange has tried it
	}
	return tree
}

func (m Manifest) appendRange(b []byte) []byte {
	b = strconv.AppendUint(append(b, `","first":`...), m.First(), 10)
	b = strconv.AppendUint(append(b, `,"last":`...), m.Last, 10)
	if m.lost > 0 {
		b = append(base64.StdEncoding.AppendEncode(append(b, `,"edge":"`...), []byte(m.edge)), '"')
	}
	return b
}

func (s *scanner) readRange(m *Manifest) {
	if m.Version < prunedVersion {
		s.expect(`","first":1,"last":`)
		m.Last = s.readNumber()
		return
	}
	s.expect(`","first":`)
	first := s.readNumber()
	s.expect(`,"last":`)
	m.Last = s.readNumber()
	s.expect(`,"edge":"`)
	edge := s.readBase64()
	if _, err := seal.Resume(first-1, edge, nil); err != nil || first < 2 || first > m.Last {
		s.fail("the first record does not fit the last one, or the hashes before it")
		return
	}
	m.lost, m.edge = first-1, string(edge)
}

func (r *Reader) prunedError(m Manifest) error {
	return fmt.Errorf("%s begins with record %d, and this needs the journal from its beginning: %w. "+
		"A server answers `history`, `why` and `report` for the later time, and `restore` takes a copy of the archive's files as its "+
		"archive.location", r.name, m.First(), ErrPruned)
}
