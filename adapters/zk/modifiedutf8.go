package zk

import (
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// Java's modified UTF-8 (see java.io.DataInput) differs from UTF-8 in two ways.
// U+0000 has two bytes. A character above U+FFFF is written as two UTF-16
// surrogates with three bytes each.

// appendModifiedUTF8 appends a text in Java's modified UTF-8. The text must be
// valid UTF-8.
func appendModifiedUTF8(b []byte, text string) []byte {
	for _, r := range text {
		switch {
		case r == 0:
			b = append(b, 0xC0, 0x80)
		case r > 0xFFFF:
			high, low := utf16.EncodeRune(r)
			b = appendSurrogate(appendSurrogate(b, high), low)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return b
}

// appendSurrogate appends the three-byte form of a surrogate, which
// utf8.AppendRune would replace by U+FFFD.
func appendSurrogate(b []byte, s rune) []byte {
	return append(b, 0xE0|byte(s>>12), 0x80|byte(s>>6)&0x3F, 0x80|byte(s)&0x3F)
}

// decodeModifiedUTF8 decodes a text as Java does. So it also accepts U+0000 as
// one byte, and characters with more bytes than necessary. It rejects half a
// surrogate pair, which a Go string can't represent.
func decodeModifiedUTF8(b []byte) (string, error) {
	text := make([]byte, 0, len(b))
	for offset := 0; offset < len(b); {
		r, size := decodeModifiedUTF8Rune(b[offset:])
		if size == 0 {
			return "", fmt.Errorf("byte %d begins no character of Java's UTF-8, or half a surrogate pair", offset)
		}
		text = utf8.AppendRune(text, r)
		offset += size
	}
	return string(text), nil
}

// decodeModifiedUTF8Rune decodes the first character of modified UTF-8. The
// result size is 0 if it is invalid.
func decodeModifiedUTF8Rune(b []byte) (r rune, size int) {
	high, size := decodeUTF16Unit(b)
	if !utf16.IsSurrogate(high) {
		return high, size
	}
	low, lowSize := decodeUTF16Unit(b[size:])
	r = utf16.DecodeRune(high, low)
	if r == utf8.RuneError {
		return 0, 0
	}
	return r, size + lowSize
}

// decodeUTF16Unit decodes the first UTF-16 code unit. The result size is 0 if
// it is invalid.
func decodeUTF16Unit(b []byte) (unit rune, size int) {
	switch {
	case len(b) >= 1 && b[0] < 0x80:
		// 0xxxxxxx
		return rune(b[0]), 1
	case len(b) >= 2 && b[0]&0xE0 == 0xC0 && isUTF8ContinuationByte(b[1]):
		// 110xxxxx 10xxxxxx
		return rune(b[0]&0x1F)<<6 | rune(b[1]&0x3F), 2
	case len(b) >= 3 && b[0]&0xF0 == 0xE0 && isUTF8ContinuationByte(b[1]) && isUTF8ContinuationByte(b[2]):
		// 1110xxxx 10xxxxxx 10xxxxxx
		return rune(b[0]&0x0F)<<12 | rune(b[1]&0x3F)<<6 | rune(b[2]&0x3F), 3
	}
	return 0, 0
}

func isUTF8ContinuationByte(c byte) bool { return c&0xC0 == 0x80 }
