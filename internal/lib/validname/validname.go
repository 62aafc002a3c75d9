// Package validname converts names from other systems, such as the holder of a
// Kubernetes lock, to names that are valid in an event: printable ASCII of
// limited length.
package validname

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// maxLength is the maximum length of a name in an event.
const maxLength = 128

// Of returns a valid name for text. It percent-encodes the bytes outside of
// printable ASCII, so "né" becomes "n%C3%A9", and likewise the reserved names ".", ".."
// and "_". It shortens the result if necessary. A valid name is returned unchanged.
//
// The percent sign is not escaped, so "né" and "n%C3%A9" get the same name.
// Escaping it would rename candidates and sessions that journals already have.
func Of(text string) string {
	isReserved := text == "." || text == ".." || text == "_"
	if isPrintable(text) && !isReserved {
		return Shorten(text, "~")
	}

	var b strings.Builder
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || isReserved {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return Shorten(b.String(), "~")
}

func isPrintable(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// Shorten truncates a name that is too long for an event. The result ends with
// the separator and a digest of the whole name, so that long names with a
// common prefix stay distinct.
func Shorten(name, separator string) string {
	if len(name) <= maxLength {
		return name
	}

	const digestLength = 12
	sum := sha256.Sum256([]byte(name))
	suffix := hex.EncodeToString(sum[:])[:digestLength]
	return name[:maxLength-digestLength-len(separator)] + separator + suffix
}
