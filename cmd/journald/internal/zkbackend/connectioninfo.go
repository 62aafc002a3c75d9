package zkbackend

import (
	"encoding/binary"
	"errors"
	"strings"
	"unicode/utf16"

	"github.com/google/uuid"
)

// Flink stores a leader in ZooKeeper as a Java object stream:
//
//	javaStreamHeader
//	data blocks   the address: a 2-byte length, then modified UTF-8
//	javaUUIDHeader    the class descriptor of java.util.UUID
//	16 bytes      the session, with its less significant half first
//
// This codec deliberately shares no code with the production adapter, so that
// tests can catch the adapter's mistakes.
const (
	javaStreamHeader  = "\xac\xed\x00\x05"
	javaShortBlockTag = 0x77 // block with a length of one byte
	javaLongBlockTag  = 0x7a // block with a length of four bytes
	lengthPrefixSize  = 2    // bytes of the length before the address
	javaUUIDHeader    = "sr\x00\x0ejava.util.UUID\xbc\x99\x03\xf7\x98\x6d\x85\x2f\x02\x00\x02" +
		"J\x00\x0cleastSigBitsJ\x00\x0bmostSigBitsxp"
)

var errInvalidRecord = errors.New("not a leader record of Flink")

// encodeFlinkLeader serializes a leader as a Java object stream, with the
// address in a single data block. Java may write several blocks, but reads
// either form.
func encodeFlinkLeader(address string, session uuid.UUID) []byte {
	text := encodeModifiedUTF8(address)
	record := append([]byte(javaStreamHeader), javaLongBlockTag)
	record = binary.BigEndian.AppendUint32(record, uint32(len(text)+lengthPrefixSize))
	record = binary.BigEndian.AppendUint16(record, uint16(len(text)))
	record = append(record, text...)

	record = append(record, javaUUIDHeader...)
	record = append(record, session[8:]...)
	return append(record, session[:8]...)
}

func decodeFlinkLeader(record []byte) (address string, session uuid.UUID, err error) {
	rest, ok := strings.CutPrefix(string(record), javaStreamHeader)
	if !ok {
		return "", uuid.Nil, errInvalidRecord
	}
	text, rest, ok := cutJavaStreamBlocks(rest)
	rest, hasUUID := strings.CutPrefix(rest, javaUUIDHeader)
	if !ok || !hasUUID || len(text) < lengthPrefixSize || len(rest) != len(session) {
		return "", uuid.Nil, errInvalidRecord
	}
	copy(session[:], rest[8:]+rest[:8])
	return decodeModifiedUTF8(text[lengthPrefixSize:]), session, nil
}

// cutJavaStreamBlocks removes the length-prefixed data blocks from the front of
// a Java object stream, and returns their joined content.
func cutJavaStreamBlocks(stream string) (text, rest string, ok bool) {
	for {
		var size int
		switch {
		case len(stream) >= 2 && stream[0] == javaShortBlockTag:
			size, stream = int(stream[1]), stream[2:]
		case len(stream) >= 5 && stream[0] == javaLongBlockTag:
			size, stream = int(binary.BigEndian.Uint32([]byte(stream[1:5]))), stream[5:]
		default:
			return text, stream, true
		}

		if size > len(stream) {
			return "", "", false
		}
		text += stream[:size]
		stream = stream[size:]
	}
}

// encodeModifiedUTF8 encodes text in Java's modified UTF-8. Unlike in standard
// UTF-8, each half of a surrogate pair is encoded separately, and NUL takes two
// bytes.
func encodeModifiedUTF8(text string) []byte {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		switch {
		case 0 < unit && unit < 0x80:
			b = append(b, byte(unit))
		case unit < 0x800:
			b = append(b, 0xc0|byte(unit>>6), 0x80|byte(unit&0x3f))
		default:
			b = append(b, 0xe0|byte(unit>>12), 0x80|byte(unit>>6&0x3f), 0x80|byte(unit&0x3f))
		}
	}
	return b
}

// decodeModifiedUTF8 is the inverse of encodeModifiedUTF8.
func decodeModifiedUTF8(text string) string {
	var units []uint16
	for i := 0; i < len(text); {
		unit, continuationBytes := uint16(text[i]), 0
		switch {
		case unit >= 0xe0:
			unit, continuationBytes = unit&0x0f, 2
		case unit >= 0xc0:
			unit, continuationBytes = unit&0x1f, 1
		}
		for i++; continuationBytes > 0 && i < len(text); continuationBytes-- {
			unit = unit<<6 | uint16(text[i]&0x3f)
			i++
		}
		units = append(units, unit)
	}
	return string(utf16.Decode(units))
}
