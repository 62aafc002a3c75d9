package identity

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// frameMagic begins a skippable frame of Zstandard (RFC 8878, section 3.1.2), which earlier releases pass over.
const frameMagic = "\x51\x2a\x4d\x18"

// Stamp returns a compressed snapshot that begins with the identity, if there is one.
func (j Journal) Stamp(compressed []byte) []byte {
	if j == "" {
		return compressed
	}
	return slices.Concat(binary.LittleEndian.AppendUint32([]byte(frameMagic), uint32(len(j))), []byte(j), compressed)
}

// OfSnapshot returns the identity that [Journal.Stamp] has added, or "".
func OfSnapshot(compressed []byte) Journal {
	frame, ok := bytes.CutPrefix(compressed, []byte(frameMagic))
	if !ok || len(frame) < 4 || int64(binary.LittleEndian.Uint32(frame)) > int64(len(frame)-4) {
		return ""
	}
	return Parse(string(frame[4:][:binary.LittleEndian.Uint32(frame)]))
}
