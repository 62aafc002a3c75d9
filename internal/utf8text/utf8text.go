// Package utf8text reads UTF-8 files that may begin with a byte order mark, as
// editors on Windows write it.
package utf8text

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

const byteOrderMark = "\ufeff"

var errUTF16 = errors.New("is encoded as UTF-16; save it as UTF-8")

// NewReader returns a reader of the text without its byte order mark.
func NewReader(in io.Reader) (*bufio.Reader, error) {
	r := bufio.NewReaderSize(in, 64<<10)
	head, _ := r.Peek(len(byteOrderMark)) // the next read will return the same error
	rest, err := Clean(head)
	if err != nil {
		return nil, err
	}
	_, err = r.Discard(len(head) - len(rest))
	return r, err
}

// Clean returns a text without its byte order mark. It returns an error for
// UTF-16. The first bytes of a file are enough to detect this.
func Clean(text []byte) ([]byte, error) {
	if looksLikeUTF16(text) {
		return nil, errUTF16
	}
	return bytes.TrimPrefix(text, []byte(byteOrderMark)), nil
}

func looksLikeUTF16(text []byte) bool {
	// Look for the byte order mark, in little-endian and big-endian form.
	if bytes.HasPrefix(text, []byte{0xff, 0xfe}) || bytes.HasPrefix(text, []byte{0xfe, 0xff}) {
		return true
	}
	// Without a mark, a leading ASCII character gives the encoding away:
	// exactly one of its two bytes is zero.
	return len(text) > 1 && (text[0] == 0) != (text[1] == 0)
}
