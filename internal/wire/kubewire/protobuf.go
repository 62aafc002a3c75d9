package kubewire

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers in an entry of a protobuf map.
const (
	mapKey   protowire.Number = 1
	mapValue protowire.Number = 2
)

var errNotProtobuf = errors.New("not an event in Kubernetes' protobuf format")

// bytesField returns the value of a field that is a string, bytes or a message.
// It returns nil if the message doesn't have the field.
//
// An encoded message is a series of fields, each with a tag (its number and
// wire type) and a value. One field can therefore be read without a schema, and
// without decoding the others. The result shares the memory of message. If the
// field occurs more than once, the last value wins.
func bytesField(message []byte, wanted protowire.Number) (value []byte, err error) {
	err = forEachBytesField(message, func(number protowire.Number, v []byte) error {
		if number == wanted {
			value = v
		}
		return nil
	})
	return value, err
}

// stringMapField returns the value of a field that is a map from string to
// string. It returns nil if the message doesn't have the field.
func stringMapField(message []byte, wanted protowire.Number) (entries map[string]string, err error) {
	err = forEachBytesField(message, func(number protowire.Number, entry []byte) error {
		if number != wanted {
			return nil
		}
		return addMapEntry(&entries, entry)
	})
	return entries, err
}

// addMapEntry decodes one entry of a string map into *entries, and allocates
// the map if it is nil. Protobuf encodes a map as a repeated message with a key
// and a value.
func addMapEntry(entries *map[string]string, entry []byte) error {
	key, err := bytesField(entry, mapKey)
	if err != nil {
		return err
	}
	value, err := bytesField(entry, mapValue)
	if err != nil {
		return err
	}

	if *entries == nil {
		*entries = map[string]string{}
	}
	(*entries)[string(key)] = string(value)
	return nil
}

// forEachBytesField calls visit for each field that is a string, bytes, a
// message or an entry of a map.
func forEachBytesField(message []byte, visit func(number protowire.Number, value []byte) error) error {
	for len(message) > 0 {
		number, wireType, value, size := consumeField(message)
		if size < 0 {
			return fmt.Errorf("%w: %w", errNotProtobuf, protowire.ParseError(size))
		}
		message = message[size:]
		if wireType != protowire.BytesType {
			continue
		}
		if err := visit(number, value); err != nil {
			return err
		}
	}
	return nil
}

// varintField returns the value of an integer field, or 0 if the message
// doesn't have the field. The message must be valid: call [bytesField] on it
// first.
func varintField(message []byte, wanted protowire.Number) (value uint64) {
	for len(message) > 0 {
		number, wireType, tagSize := protowire.ConsumeTag(message)
		if number == wanted && wireType == protowire.VarintType {
			value, _ = protowire.ConsumeVarint(message[tagSize:])
		}
		valueSize := protowire.ConsumeFieldValue(number, wireType, message[tagSize:])
		message = message[tagSize+valueSize:]
	}
	return value
}

// consumeField parses the first field of a message. The value is set only for
// the wire type bytes. The size includes the tag; if it is negative, it is an
// error code for [protowire.ParseError].
func consumeField(message []byte) (number protowire.Number, wireType protowire.Type, value []byte, size int) {
	number, wireType, tagSize := protowire.ConsumeTag(message)
	switch {
	case tagSize < 0:
		return 0, 0, nil, tagSize
	case wireType == protowire.BytesType:
		value, size = protowire.ConsumeBytes(message[tagSize:])
	default:
		size = protowire.ConsumeFieldValue(number, wireType, message[tagSize:])
	}
	if size < 0 {
		return 0, 0, nil, size
	}
	return number, wireType, value, tagSize + size
}
