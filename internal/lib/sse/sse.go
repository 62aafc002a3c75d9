// Package sse reads streams of server-sent events, as specified in the HTML
// Living Standard, section 9.2.6. It ignores the retry field: the caller
// decides when to reconnect.
//
// An event is a series of "field: value" lines that ends with a blank line. A
// line that begins with a colon is a comment:
//
//	: keep-alive
//	id: 42
//	data: first line
//	data: second line
package sse

import (
	"bufio"
	"errors"
	"io"
	"strings"
)

// MaxLine is the maximum length of a line, in bytes.
const MaxLine = 16 << 20

// ErrEnded reports that the server has ended the stream.
var ErrEnded = errors.New("the stream ended")

// Event is a server-sent event.
type Event struct {
	ID   string // id of the event, or empty
	Name string // name of the event; empty means "message"
	Data string
}

// Reader reads events from a stream. It must not be used concurrently.
type Reader struct {
	lines  *bufio.Scanner
	onLine func()
}

// NewReader returns a reader of the stream r. It calls onLine for every line,
// including the comments that servers send as keep-alives, so that the caller
// can tell an idle connection from a dead one.
func NewReader(r io.Reader, onLine func()) *Reader {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxLine)
	return &Reader{lines: lines, onLine: onLine}
}

// Next returns the next event that has data. If the stream ends in the middle
// of an event, Next drops the event. The error is [ErrEnded] or a read error.
func (r *Reader) Next() (Event, error) {
	var e Event
	var data []string
	for r.lines.Scan() {
		r.onLine()
		switch line := r.lines.Text(); {
		case line != "":
			e.parseLine(line, &data)
		case data != nil: // a blank line ends the event
			e.Data = strings.Join(data, "\n")
			return e, nil
		default: // an event without data is discarded
			e = Event{}
		}
	}

	if err := r.lines.Err(); err != nil {
		return Event{}, err
	}
	return Event{}, ErrEnded
}

// parseLine parses one line of an event, and appends its data.
func (e *Event) parseLine(line string, data *[]string) {
	field, value, _ := strings.Cut(line, ":")
	value = strings.TrimPrefix(value, " ")
	switch field {
	case "id":
		e.ID = value
	case "event":
		e.Name = value
	case "data":
		*data = append(*data, value)
	}
}
