package foreign

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// openText returns the text of a file as UTF-8. It decompresses gzip, removes a
// byte order mark, and converts UTF-16.
func openText(in io.Reader) (*bufio.Reader, error) {
	const (
		size      = 1 << 20
		gzipMagic = "\x1f\x8b"
	)

	text := bufio.NewReaderSize(in, size)
	if head, _ := text.Peek(2); string(head) == gzipMagic {
		unzipped, err := gzip.NewReader(text)
		if err != nil {
			return nil, fmt.Errorf("%w: decompress it: %w", ErrUnreadable, err)
		}
		text = bufio.NewReaderSize(unzipped, size)
	}
	text, err := utf8text.NewReader(text)
	if err != nil {
		return nil, fmt.Errorf("%w: it %w", ErrUnreadable, err)
	}
	return text, nil
}

// maxEntrySize is the maximum size of a JSON object in a log, in bytes.
const maxEntrySize = 128 << 20

// isAudit reports whether text may contain a Kubernetes audit event.
func isAudit(text []byte) bool {
	return bytes.Contains(text, []byte(auditGroup)) || bytes.Contains(text, []byte(azureTime))
}

var errIncomplete = errors.New("it is incomplete")

// splitter extracts the top-level JSON objects from a stream of text. A JSON
// decoder would not do, because logs mix the objects with other text. Objects
// may span lines, be elements of an array, or follow a prefix on their line:
//
//	[pod/kube-apiserver] {"kind":"Event",...}
//
// The splitter only matches brackets and quotes, and leaves validation to emit.
// Braces after a prefix may just be part of a log message, so they are skipped
// unless they look like an audit event. Text can be fed in pieces of any size.
type splitter struct {
	// emit receives each object, which is valid only during the call.
	emit func(object []byte) error

	// truncated receives each entry that was cut off, with its line.
	truncated func(entry []byte, line int)

	line      int    // number of the current line
	startLine int    // line on which the current object starts
	object    []byte // start of the current object, from earlier pieces
	depth     int    // number of open brackets, 0 between objects
	inString  bool
	escaped   bool // the previous byte was a backslash in a string
	lastToken byte // last byte that is neither blank nor in a string
	foundText bool // the file has text outside of objects
	hasPrefix bool // the current line has text before the object
}

// readText consumes the next piece of text, and emits the objects that it
// completes.
func (s *splitter) readText(text []byte) error {
	// The entries of a log begin alike, so such a piece does not continue one.
	const headSize = len(`{"kind":"Event",`)
	if len(s.object) >= headSize && bytes.HasPrefix(text, s.object[:headSize]) {
		if err := s.dropObject(); err != nil {
			return err
		}
	}

	for len(text) > 0 {
		if s.depth == 0 {
			text = s.skip(text)
			if len(text) == 0 {
				return nil
			}
			s.startLine = s.line
			s.lastToken = ':' // so that scan accepts an opening brace
		}

		n, err := s.scan(text)
		if err != nil {
			s.object = append(s.object, text[:n]...)
			if err := s.dropObject(); err != nil {
				return err
			}
			text = text[n:]
			continue
		}

		// Copy the object only if it spans several pieces.
		object := text[:n]
		if s.depth > 0 || len(s.object) > 0 {
			s.object = append(s.object, object...)
			object = s.object
		}
		if len(object) > maxEntrySize {
			return fmt.Errorf("it is larger than %d MiB", maxEntrySize>>20)
		}

		text = text[n:]
		if s.depth == 0 {
			s.object = s.object[:0]
			if s.hasPrefix && !isAudit(object) {
				continue // brackets in a message, not an object
			}
			if err := s.emit(object); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropObject gives up the open object, if there is one. An object of several
// lines is an error, since it may hold any number of entries.
func (s *splitter) dropObject() error {
	switch {
	case s.depth == 0:
	case s.hasPrefix && !isAudit(s.object): // a stray brace in a log message
	case !bytes.HasPrefix(s.object, []byte(`{"`)) || bytes.Contains(bytes.TrimSpace(s.object), []byte("\n")):
		return errIncomplete
	default:
		s.truncated(s.object, s.startLine)
	}
	s.depth, s.inString, s.escaped, s.object = 0, false, false, nil
	return nil
}

// skip drops the text before the next object.
func (s *splitter) skip(text []byte) []byte {
	for i, c := range text {
		switch c {
		case '{':
			return text[i:]
		case '\n':
			s.hasPrefix = false
		case ' ', '\t', '\r', ',', '[', ']':
		default:
			s.hasPrefix, s.foundText = true, true
		}
	}
	return nil
}

// scan advances through the current object and returns the number of bytes that
// belong to it. It returns errIncomplete if the object was cut off.
func (s *splitter) scan(text []byte) (int, error) {
	for i, c := range text {
		if c == '\n' && (s.inString || s.hasPrefix) {
			return i, errIncomplete
		}

		switch {
		case s.escaped:
			s.escaped = false
		case s.inString:
			s.escaped = c == '\\'
			s.inString = c != '"'
			continue
		case c == '"':
			s.inString = true
		case c == '{' || c == '[':
			// If no value can start here, the object was truncated and this is
			// the beginning of the next one.
			if s.lastToken != ':' && s.lastToken != ',' && s.lastToken != '[' {
				return i, errIncomplete
			}
			s.depth++
		case c == '}' || c == ']':
			s.depth--
			if s.depth == 0 {
				return i + 1, nil
			}
		}
		if c > ' ' {
			s.lastToken = c
		}
	}
	return len(text), nil
}

// readLines passes the lines of a file to the splitter. In the log files of
// containerd and CRI-O, it removes the start of each line, and joins the parts
// of a long line.
func (s *splitter) readLines(in *bufio.Reader) error {
	atLineStart := true // false within a line that is longer than the buffer
	for {
		text, err := in.ReadSlice('\n')
		endsLine := bytes.HasSuffix(text, []byte("\n"))
		if atLineStart {
			s.line++
			text = trimContainerLog(text)
		}
		if err := s.readText(text); err != nil {
			return err
		}
		atLineStart = endsLine

		switch {
		case errors.Is(err, io.EOF):
			return s.dropObject()
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return fmt.Errorf("read the log: %w", err)
		}
	}
}

// trimContainerLog returns the text of a line in the format of containerd and
// CRI-O: TIME stdout|stderr P|F TEXT. P marks a part of a line that continues
// in the next one.
func trimContainerLog(line []byte) []byte {
	const maxHeaderSize = 80

	fields := bytes.SplitN(line[:min(len(line), maxHeaderSize)], []byte(" "), 4)
	if len(fields) < 4 {
		return line
	}
	timestamp, stream, tag := fields[0], fields[1], fields[2]
	isStderr := string(stream) == "stderr"
	if len(tag) != 1 || (!isStderr && string(stream) != "stdout") {
		return line
	}

	text := line[len(timestamp)+len(stream)+len(tag)+3:] // a space follows each
	switch {
	case isStderr: // the API server writes its audit log to stdout
		return nil
	case tag[0] == 'P':
		return bytes.TrimSuffix(text, []byte("\n"))
	}
	return text
}
