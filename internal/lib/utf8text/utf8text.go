// Package utf8text reads text as UTF-8, however it was saved. Editors on
// Windows add a byte order mark, and the > of Windows PowerShell writes UTF-16.
package utf8text

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// MaxFileSize is the size in bytes of the largest file that is read as a whole.
const MaxFileSize = 16 << 20

const byteOrderMark = "\ufeff"

// detect returns the encoding of a text from its first three bytes, and the
// length of its byte order mark. The encoding is nil for UTF-8.
func detect(head []byte) (enc encoding.Encoding, mark int) {
	little := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	big := unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	switch {
	case len(head) < 2:
		return nil, 0
	case bytes.HasPrefix(head, []byte(byteOrderMark)):
		return nil, len(byteOrderMark)
	case head[0] == 0xff && head[1] == 0xfe:
		return little, 2
	case head[0] == 0xfe && head[1] == 0xff:
		return big, 2

	// Without a mark, a leading ASCII character gives the encoding away:
	// exactly one of its two bytes is zero.
	case head[0] != 0 && head[1] == 0:
		return little, 0
	case head[0] == 0 && head[1] != 0:
		return big, 0
	}
	return nil, 0
}

// IsPlain reports whether a text begins as UTF-8 without a byte order mark.
func IsPlain(head []byte) bool {
	enc, mark := detect(head)
	return enc == nil && mark == 0
}

// NewReader returns a reader of the text in UTF-8, without a byte order mark.
// Its buffer has the size of that of in.
func NewReader(in *bufio.Reader) *bufio.Reader {
	head, _ := in.Peek(len(byteOrderMark)) // the next read will return the same error
	enc, mark := detect(head)
	_, _ = in.Discard(mark) // it is in the buffer
	if enc == nil {
		return in
	}
	return bufio.NewReaderSize(transform.NewReader(in, enc.NewDecoder()), in.Size())
}

// Clean returns a text in UTF-8, without a byte order mark.
func Clean(text []byte) ([]byte, error) {
	enc, mark := detect(text)
	if enc == nil {
		return text[mark:], nil
	}
	if len(text)%2 != 0 {
		return nil, errors.New("begins as UTF-16, but ends within a character; save it as UTF-8")
	}
	return enc.NewDecoder().Bytes(text[mark:])
}

// EncodeLike returns text in the encoding of a file, so that it can be appended.
func EncodeLike(file []byte, text string) (string, error) {
	enc, _ := detect(file)
	if enc == nil {
		return text, nil
	}
	return enc.NewEncoder().String(text)
}

// ReadAll returns the text of a file in UTF-8, with \n at the ends of its lines.
// Its own errors are sentences without a subject, such as "has a zero byte".
func ReadAll(in io.Reader) ([]byte, error) {
	text, err := readLimited(in)
	if err == nil {
		text, err = Clean(text)
	}
	if err != nil {
		return nil, err
	}

	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	if before, _, found := bytes.Cut(text, []byte{0}); found {
		return nil, fmt.Errorf("has a zero byte in line %d: it is no text, or it mixes encodings, "+
			"as after >> in PowerShell; save it as UTF-8", bytes.Count(before, []byte("\n"))+1)
	}
	return text, nil
}

func readLimited(in io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, MaxFileSize+1))
	if len(text) > MaxFileSize {
		return nil, fmt.Errorf("has more than %d MiB, the limit for such a file", MaxFileSize>>20)
	}
	return text, err
}

// ReadFile is [ReadAll] for a path. Each error is an [*fs.PathError].
func ReadFile(path string) ([]byte, error) { return readPath(path, ReadAll) }

// ReadSecret is [ReadFile] for a file with a secret. People put the secret in
// place of its path, so the error lacks a path that may be one.
func ReadSecret(path string) ([]byte, error) { return hidePath(ReadFile(path)) }

// ReadRaw is [ReadSecret] without any conversion, for a file of which the intact
// parts count.
func ReadRaw(path string) ([]byte, error) { return hidePath(readPath(path, readLimited)) }

func readPath(path string, read func(io.Reader) ([]byte, error)) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	text, err := read(file)
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if _, hasPath := errors.AsType[*fs.PathError](err); err != nil && !hasPath {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return text, err
}

func hidePath(text []byte, err error) ([]byte, error) {
	if failed, ok := errors.AsType[*fs.PathError](err); ok && redact.Path(failed.Path) != failed.Path {
		failed.Path = redact.Path(failed.Path)
		return nil, fmt.Errorf("%w; the path may be the secret itself: save that in a file, and name the file", err)
	}
	return text, err
}
