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
//	streamHeader
//	data blocks   the address: a 2-byte length, then modified UTF-8
//	uuidHeader    the class descriptor of java.util.UUID
//	16 bytes      the session, with its less significant half first
//
// This codec deliberately shares no code with the production adapter, so that
// tests can catch the adapter's mistakes.
const (
	streamHeader = "\xac\xed\x00\x05"
	shortBlock   = 0x77 // block with a length of one byte
	longBlock    = 0x7a // block with a length of four bytes
	lengthSize   = 2    // bytes of the length before the address
	uuidHeader   = "sr\x00\x0ejava.util.UUID\xbc\x99\x03\xf7\x98\x6d\x85\x2f\x02\x00\x02" +
		"J\x00\x0cleastSigBitsJ\x00\x0bmostSigBitsxp"
)

var errInvalidRecord = errors.New("not a leader record of Flink")

// encode returns a record with one long block. Java writes several short ones,
// and reads both.
func encode(address string, session uuid.UUID) []byte {
	text := encodeText(address)
	record := append([]byte(streamHeader), longBlock)
	record = binary.BigEndian.AppendUint32(record, uint32(len(text)+lengthSize))
	record = binary.BigEndian.AppendUint16(record, uint16(len(text)))
	record = append(record, text...)

	record = append(record, uuidHeader...)
	record = append(record, session[8:]...)
	return append(record, session[:8]...)
}

func decode(record []byte) (address string, session uuid.UUID, err error) {
	rest, ok := strings.CutPrefix(string(record), streamHeader)
	if !ok {
		return "", uuid.Nil, errInvalidRecord
	}
	text, rest, ok := cutBlocks(rest)
	rest, hasUUID := strings.CutPrefix(rest, uuidHeader)
	if !ok || !hasUUID || len(text) < lengthSize || len(rest) != len(session) {
		return "", uuid.Nil, errInvalidRecord
	}
	copy(session[:], rest[8:]+rest[:8])
	return decodeText(text[lengthSize:]), session, nil
}

// cutBlocks removes the blocks from the front of a stream and returns their
// content.
func cutBlocks(stream string) (text, rest string, ok bool) {
	for {
		var size int
		switch {
		case len(stream) >= 2 && stream[0] == shortBlock:
			size, stream = int(stream[1]), stream[2:]
		case len(stream) >= 5 && stream[0] == longBlock:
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

// encodeText encodes text in Java's modified UTF-8. Unlike in standard UTF-8,
// each half of a surrogate pair is encoded separately, and NUL takes two bytes.
func encodeText(text string) []byte {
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

// decodeText is the inverse of encodeText.
func decodeText(text string) string {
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
