package export

import (
	"errors"
	"fmt"
)

// ErrDamaged is wrapped by each error that reports a damaged, edited or
// truncated file.
var ErrDamaged = errors.New("the file is damaged or was changed")

// Fault describes the first place where a file differs from the bytes that a
// [Writer] would have written. It wraps [ErrDamaged].
type Fault struct {
	Name string // name of the file

	// Offset is the position of the first wrong byte, or of the wrong line,
	// in the decompressed text.
	Offset  int64
	Line    int    // line number, starting at 1
	Record  uint64 // sequence of the affected record, or 0 if there is none
	Problem string
}

// Error returns the place, the problem, and the text of [ErrDamaged].
func (f *Fault) Error() string {
	at := fmt.Sprintf("%s: byte %d, line %d", f.Name, f.Offset, f.Line)
	if f.Record > 0 {
		at += fmt.Sprintf(", record %d", f.Record)
	}
	return at + ": " + f.Problem + ": " + ErrDamaged.Error()
}

// Unwrap makes errors.Is(err, ErrDamaged) true.
func (f *Fault) Unwrap() error { return ErrDamaged }
