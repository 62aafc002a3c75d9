package query

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"encoding/json/jsontext"

	"github.com/leadership-journal/journald/internal/api/shortform"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/journal"
)

// A batch ends at these limits. With its last event and its signatures it stays
// below 1 MiB, which a server takes from a sender with any limit of bytes.
const (
	maxBatchEvents = 500
	maxBatchBytes  = 512 << 10
)

// eventFile is a file with an event on each line, or with a JSON array of them.
// Empty lines are ignored.
type eventFile struct {
	in    *bufio.Reader
	array []fileEvent // the unread events of an array; nil for a file of lines

	ends    utf8text.LineEnds
	isPlain bool // the file has no byte order mark

	line        int // number of the last line that was read
	count       int // events that were read
	countBefore int // events before the last batch
}

type fileEvent struct {
	text []byte // has no line break
	line int
}

// openEventFile prepares to read events. It reads an array at once, so that a
// mistake in its syntax stores nothing.
func openEventFile(in io.Reader) (*eventFile, error) {
	raw := bufio.NewReader(in)
	start, _ := raw.Peek(utf8text.MarkSize) // the next read will return the same error
	f := &eventFile{isPlain: utf8text.IsPlain(start)}
	text, err := utf8text.NewReader(raw)
	if err != nil {
		return nil, err
	}
	f.ends.In = text
	f.in = bufio.NewReaderSize(&f.ends, journal.MaxSize+len("\n"))

	for n := 1; ; n++ {
		head, _ := f.in.Peek(n) // the next read will return the same error
		switch {
		case len(head) == n && head[n-1] == '[':
			return f, f.readArray()
		case len(head) < n || head[n-1] > ' ':
			return f, nil
		}
	}
}

// suitsTail reports whether tail can print the rest of the file.
func (f *eventFile) suitsTail() bool { return f.isPlain && !f.ends.HasLoneCR() }

func (f *eventFile) readArray() error {
	text, err := utf8text.ReadAll(f.in)
	if err != nil {
		return err
	}
	line, counted := 1, 0
	lineAt := func(offset int) int {
		line += bytes.Count(text[counted:offset], []byte("\n"))
		counted = offset
		return line
	}

	f.array = []fileEvent{}
	d := jsontext.NewDecoder(bytes.NewReader(text))
	_, err = d.ReadToken()
	for err == nil && d.PeekKind() != ']' {
		var value jsontext.Value
		if value, err = d.ReadValue(); err == nil {
			start := int(d.InputOffset()) - len(value)
			value = value.Clone()
			err = value.Compact()
			f.array = append(f.array, fileEvent{text: value, line: lineAt(start)})
		}
	}
	if err == nil {
		_, err = d.ReadToken()
	}

	end := int(d.InputOffset())
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		end = min(max(end, int(syntax.ByteOffset)), len(text))
	}
	switch {
	case err != nil:
		return fmt.Errorf("line %d: the array %s", lineAt(end), shortform.NotJSONText(err))
	case len(bytes.TrimSpace(text[end:])) > 0:
		return fmt.Errorf("line %d: there is more text after the array", lineAt(end))
	}
	return nil
}

// readBatch reads the next batch, and returns the line numbers of its events.
func (f *eventFile) readBatch() (batch []byte, lines []int, err error) {
	f.countBefore = f.count
	for err == nil && len(lines) < maxBatchEvents && len(batch) < maxBatchBytes {
		var text []byte
		text, err = f.next()
		if text = bytes.TrimSpace(text); len(text) > journal.MaxSize || errors.Is(err, bufio.ErrBufferFull) {
			return nil, nil, fmt.Errorf("line %d has more than %d bytes", f.line, journal.MaxSize)
		}
		if len(text) > 0 {
			batch = append(append(batch, text...), '\n')
			lines = append(lines, f.line)
			f.count++
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return batch, lines, err
}

// next returns the next line or element. It is valid until the next call.
func (f *eventFile) next() ([]byte, error) {
	switch {
	case f.array == nil:
		f.line++
		return f.in.ReadSlice('\n')
	case len(f.array) == 0:
		return nil, io.EOF
	}
	e := f.array[0]
	f.array, f.line = f.array[1:], e.line
	return e.text, nil
}
