package program

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

const (
	maxOutput  = 256     // maximum size of the output in an error
	maxScanned = 4 << 10 // size of the output in which secrets are searched

	// The times to wait for the end of the output, after the program has failed or has
	// succeeded. The second one turns a success into a failure, so it allows for a busy machine.
	waitAfterFailure = 250 * time.Millisecond
	waitAfterSuccess = 3 * time.Second
)

// outputPipe collects what a program and its children print.
type outputPipe struct {
	source *os.File
	tail   tailBuffer
	ended  chan struct{}
}

// collectOutput reads a new pipe until all copies of sink are closed.
func collectOutput(environment []string) (o *outputPipe, sink *os.File, err error) {
	o = &outputPipe{tail: tailBuffer{size: maxScanned, environment: environment}, ended: make(chan struct{})}
	if o.source, sink, err = os.Pipe(); err != nil {
		return nil, nil, err
	}
	go o.read()
	return o, sink, nil
}

func (o *outputPipe) read() {
	defer close(o.ended)
	_, _ = io.Copy(&o.tail, o.source) // it fails only if finish interrupts it
	_ = o.source.Close()
}

// awaitEnd returns an error if the output stays open after the program has succeeded.
func (o *outputPipe) awaitEnd(ctx context.Context) error {
	// The last wait is a new one, since this process may have been frozen during the first.
	if o.endsWithin(waitAfterSuccess-waitAfterFailure, ctx.Done()) || o.endsWithin(waitAfterFailure, nil) {
		return nil
	}
	return errors.New("it ended, and what it left behind holds its output")
}

// finish stops reading, and returns the end of the output.
func (o *outputPipe) finish() string {
	if !o.endsWithin(waitAfterFailure, nil) {
		_ = o.source.Close() // it fails only if the output has ended by now
		<-o.ended
	}
	return o.tail.String()
}

func (o *outputPipe) endsWithin(timeout time.Duration, cancel <-chan struct{}) bool {
	select {
	case <-o.ended:
		return true
	case <-time.After(timeout):
	case <-cancel:
	}
	return false
}

// tailBuffer keeps the last size bytes that were written to it. It keeps more
// than String shows, because a secret is recognized by the text before it, such
// as "password=".
type tailBuffer struct {
	size  int
	data  []byte
	isCut bool // the beginning of the data was dropped

	environment []string // of the program, which may print its secrets
}

// Write implements [io.Writer]. It never fails.
func (b *tailBuffer) Write(data []byte) (int, error) {
	b.data = append(b.data, data[max(len(data)-b.size, 0):]...)
	b.isCut = b.isCut || len(data) > b.size || len(b.data) > b.size
	b.data = b.data[max(len(b.data)-b.size, 0):]
	return len(data), nil
}

// String returns the end of the data without its secrets. If there is no data,
// it says so.
func (b *tailBuffer) String() string {
	if len(b.data) == 0 {
		return "it printed nothing"
	}

	text := string(b.data)
	if b.isCut { // drop the first line, which may begin inside a secret
		_, text, _ = strings.Cut(text, "\n")
	}
	text = redact.Variables(text, b.environment)
	if b.isCut || len(text) > maxOutput {
		text = "…" + strings.ToValidUTF8(text[max(len(text)-maxOutput, 0):], "")
	}
	return text
}
