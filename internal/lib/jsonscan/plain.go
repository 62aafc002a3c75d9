// Package jsonscan answers simple questions about JSON text, without parsing
// it.
package jsonscan

import (
	"encoding/binary"
	"math/bits"
)

const (
	ones  = 0x0101010101010101 // ones*b is a word that has the byte b eight times
	highs = 0x80 * ones        // the highest bit of each byte in a word
)

// PlainLength returns the number of bytes at the beginning of the text that a
// JSON string can contain without escapes: printable ASCII characters except
// quotes and backslashes.
func PlainLength(text []byte) int {
	// Test eight bytes at a time, and then the remainder one by one.
	n := 0
	for ; len(text)-n >= 8; n += 8 {
		if found := notPlain(binary.LittleEndian.Uint64(text[n:])); found != 0 {
			return n + bits.TrailingZeros64(found)/8
		}
	}
	for n < len(text) && isPlain(text[n]) {
		n++
	}
	return n
}

func isPlain(c byte) bool { return ' ' <= c && c <= '~' && c != '"' && c != '\\' }

// notPlain finds the first of eight bytes that needs an escape, and sets its
// highest bit in the result. The result is 0 if there is none. The bits of
// later bytes may be wrong, because each subtraction borrows from the next
// byte.
func notPlain(word uint64) uint64 {
	// Subtracting n from an ASCII byte sets its highest bit if the byte is
	// less than n. To test for equality with a character, XOR first turns
	// that character into 0, the only value less than 1.
	control := word - ' '*ones
	quote := (word ^ '"'*ones) - ones
	backslash := (word ^ '\\'*ones) - ones
	del := (word ^ 0x7f*ones) - ones

	// Bytes outside of ASCII have their highest bit set in word itself.
	return (control | quote | backslash | del | word) & highs
}
