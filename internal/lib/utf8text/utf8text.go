// Package utf8text reads text as UTF-8, by its byte order mark if it has one. Editors
// on Windows add that mark, and the > of Windows PowerShell writes UTF-16 with it.
package utf8text

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// MaxFileSize is the size in bytes of the largest file that is read as a whole.
const MaxFileSize = 16 << 20

// MarkSize is the number of bytes that [IsPlain] needs.
const MarkSize = len("\ufeff")

// decoder converts text by its byte order mark, and leaves text without one as it is.
func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// checkStart refuses UTF-16 without a mark, for which a parser would only name an invalid character.
func checkStart(text []byte) error {
	if len(text) >= 2 && bytes.Count(text[:2], []byte{0}) == 1 {
		return errors.New("has a zero byte in its first character, like UTF-16 without a byte order mark; save it as UTF-8")
	}
	return nil
}

// Clean returns a text in UTF-8, without a byte order mark.
func Clean(text []byte) ([]byte, error) {
	if err := checkStart(text); err != nil {
		return nil, err
	}
	if _, isUTF16 := byteOrder(text); isUTF16 && len(text)%2 != 0 {
		return nil, errors.New("begins as UTF-16, but ends within a character; save it as UTF-8")
	}
	text, _, err := transform.Bytes(decoder(), text)
	return text, err
}

// IsPlain reports whether a text begins as UTF-8 without a byte order mark.
func IsPlain(head []byte) bool {
	clean, err := Clean(head)
	return err == nil && bytes.Equal(clean, head)
}

// NewReader returns a reader of the text in UTF-8, without a byte order mark.
// Its buffer has the size of that of in.
func NewReader(in *bufio.Reader) (*bufio.Reader, error) {
	head, _ := in.Peek(MarkSize) // the next read will return the same error
	if err := checkStart(head); err != nil {
		return nil, err
	}
	if IsPlain(head) { // saves two copies of a large file
		return in, nil
	}
	return bufio.NewReaderSize(transform.NewReader(in, decoder()), in.Size()), nil
}

// byteOrder returns what the mark of a file in UTF-16 says, which the decoder does not tell.
func byteOrder(file []byte) (order unicode.Endianness, isUTF16 bool) {
	if bytes.HasPrefix(file, []byte("\xff\xfe")) {
		return unicode.LittleEndian, true
	}
	return unicode.BigEndian, bytes.HasPrefix(file, []byte("\xfe\xff"))
}

// EncodeLike returns text in the encoding of a file, so that it can be appended.
func EncodeLike(file []byte, text string) (string, error) {
	order, isUTF16 := byteOrder(file)
	if !isUTF16 {
		return text, nil
	}
	return unicode.UTF16(order, unicode.IgnoreBOM).NewEncoder().String(text)
}

// ReadAll returns the text of a file in UTF-8, with \n at the ends of its lines.
// Its own errors are sentences without a subject, such as "has a zero byte".
func ReadAll(in io.Reader) ([]byte, error) {
	text, err := readLimited(in)
	if err == nil {
		text, err = Clean(text)
	}
	if err == nil {
		text, err = io.ReadAll(&LineEnds{In: bytes.NewReader(text)})
	}
	if err != nil {
		return nil, err
	}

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
