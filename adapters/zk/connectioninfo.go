package zk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/google/uuid"
)

// Flink stores its leader as a Java object stream. It has the address, written
// with writeUTF into blocks of data, and the session, a java.util.UUID written
// with writeObject. The format is defined in chapter 6 of the Java Object
// Serialization Specification.
//
//	javaStreamHeader
//	blocks with: length of the address (2 bytes), address in modified UTF-8
//	class description of java.util.UUID
//	the two halves of the UUID (8 bytes each), in the order of that description
const (
	javaStreamHeader = "\xac\xed\x00\x05"

	javaShortBlockTag = 0x77   // a block follows, with its length in one byte
	javaLongBlockTag  = 0x7a   // a block follows, with its length in four bytes
	maxJavaBlockSize  = 1024   // size of the blocks that Java writes
	javaResetTag      = "\x79" // TC_RESET, which may precede a block or an object

	lengthPrefixSize = 2 // bytes of the length that precedes the address

	// Java's serialized description of the class UUID: the name,
	// serialVersionUID, flags and number of fields, and then the two fields of
	// type long.
	uuidClassHeader        = "\x73\x72\x00\x0ejava.util.UUID\xbc\x99\x03\xf7\x98\x6d\x85\x2f\x02\x00\x02"
	uuidLowBitsField       = "J\x00\x0cleastSigBits"
	uuidHighBitsField      = "J\x00\x0bmostSigBits"
	javaClassEnd           = "\x78\x70"
	uuidClassLowBitsFirst  = uuidClassHeader + uuidLowBitsField + uuidHighBitsField + javaClassEnd // in Java's order
	uuidClassHighBitsFirst = uuidClassHeader + uuidHighBitsField + uuidLowBitsField + javaClassEnd
)

// errNoConnectionInfo reports a node without data. Flink writes this if there
// is no leader.
var errNoConnectionInfo = errors.New("no leader is shown")

// encodeConnectionInfo returns a leader in Flink's format, with the same bytes
// as Java 17. The address must be valid UTF-8, and not longer than writeUTF
// allows: 65,535 bytes.
//
// Later versions of Java split some addresses into other blocks. So compare two
// records by their decoded values, not by their bytes.
func encodeConnectionInfo(address string, session uuid.UUID) ([]byte, error) {
	if !utf8.ValidString(address) {
		return nil, fmt.Errorf("the address %.64q is not UTF-8", address)
	}

	text := appendModifiedUTF8(make([]byte, lengthPrefixSize, lengthPrefixSize+len(address)), address)
	size := len(text) - lengthPrefixSize
	if size > math.MaxUint16 {
		return nil, fmt.Errorf("the address takes %d bytes in Java's UTF-8, and Flink's leader record holds %d: use a shorter one",
			size, math.MaxUint16)
	}
	binary.BigEndian.PutUint16(text, uint16(size))

	record := appendJavaBlocks([]byte(javaStreamHeader), text)
	record = append(record, uuidClassLowBitsFirst...)
	record = append(record, session[8:]...)
	return append(record, session[:8]...), nil
}

// appendJavaBlocks splits payload into the data blocks of a Java object stream,
// and appends each with its header.
func appendJavaBlocks(stream, payload []byte) []byte {
	for block := range slices.Chunk(payload, maxJavaBlockSize) {
		if len(block) <= math.MaxUint8 {
			stream = append(stream, javaShortBlockTag, byte(len(block)))
		} else {
			stream = binary.BigEndian.AppendUint32(append(stream, javaLongBlockTag), uint32(len(block)))
		}
		stream = append(stream, block...)
	}
	return stream
}

// decodeConnectionInfo decodes a leader in Flink's format. For an empty record
// it returns errNoConnectionInfo.
//
// It accepts the same variants as Java's readUTF and readObject: blocks of any
// size, resets between them, the two fields of the UUID in any order, and more
// bytes at the end. It rejects everything that Java rejects, because Flink's
// readers would stop.
//
// It also rejects three variants that Java accepts: an address with half a
// surrogate pair, which a Go string can't represent; a null session; and a
// class description that Java never writes.
func decodeConnectionInfo(data []byte) (address string, session uuid.UUID, err error) {
	if len(data) == 0 {
		return "", uuid.Nil, errNoConnectionInfo
	}
	stream, ok := bytes.CutPrefix(data, []byte(javaStreamHeader))
	if !ok {
		return "", uuid.Nil, errors.New("not a Java object stream: it does not begin with AC ED 00 05")
	}

	text, object, err := cutAddress(stream)
	if err != nil {
		return "", uuid.Nil, fmt.Errorf("read the address: %w", err)
	}
	if address, err = decodeModifiedUTF8(text); err != nil {
		return "", uuid.Nil, fmt.Errorf("read the address: %w", err)
	}
	if session, err = decodeSession(object); err != nil {
		return "", uuid.Nil, fmt.Errorf("read the session: %w", err)
	}
	return address, session, nil
}

// cutAddress reads the data blocks of a Java object stream that contain the
// leader's address. Their first two bytes are the length of the address. The
// last block must end with the address, because Java's reader requires this
// too.
func cutAddress(stream []byte) (address, rest []byte, err error) {
	var payload []byte
	for len(payload) < prefixedAddressSize(payload) {
		var block []byte
		if block, stream, err = cutJavaBlock(stream); err != nil {
			return nil, nil, err
		}
		payload = append(payload, block...)
	}
	if extra := len(payload) - prefixedAddressSize(payload); extra > 0 {
		return nil, nil, fmt.Errorf("its last block has %d more bytes", extra)
	}
	return payload[lengthPrefixSize:], stream, nil
}

// prefixedAddressSize returns the size of the address with its length prefix.
// If the prefix is incomplete, it returns the size of the prefix.
func prefixedAddressSize(payload []byte) int {
	if len(payload) < lengthPrefixSize {
		return lengthPrefixSize
	}
	return lengthPrefixSize + int(binary.BigEndian.Uint16(payload))
}

// cutJavaBlock returns the content of the first data block of a Java object
// stream, and the rest of the stream.
func cutJavaBlock(stream []byte) (block, rest []byte, err error) {
	stream = bytes.TrimLeft(stream, javaResetTag)
	var size uint32
	switch {
	case len(stream) >= 2 && stream[0] == javaShortBlockTag:
		size, rest = uint32(stream[1]), stream[2:]
	case len(stream) >= 5 && stream[0] == javaLongBlockTag:
		size, rest = binary.BigEndian.Uint32(stream[1:]), stream[5:]
	default:
		return nil, nil, errors.New("it is incomplete, and no block of data follows")
	}

	if uint64(size) > uint64(len(rest)) {
		return nil, nil, fmt.Errorf("a block of %d bytes has only %d", size, len(rest))
	}
	return rest[:size], rest[size:], nil
}

// decodeSession decodes a serialized java.util.UUID.
func decodeSession(object []byte) (session uuid.UUID, err error) {
	object = bytes.TrimLeft(object, javaResetTag)
	if halves, ok := bytes.CutPrefix(object, []byte(uuidClassLowBitsFirst)); ok && len(halves) >= len(session) {
		copy(session[8:], halves)
		copy(session[:8], halves[8:])
		return session, nil
	}
	if halves, ok := bytes.CutPrefix(object, []byte(uuidClassHighBitsFirst)); ok && len(halves) >= len(session) {
		copy(session[:], halves)
		return session, nil
	}
	return uuid.Nil, errors.New("the object after the address is not a complete java.util.UUID")
}
