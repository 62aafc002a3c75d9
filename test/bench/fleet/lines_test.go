//go:build servers

package fleet_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/leadership-journal/journald/test/testenv/journald"
)

// maxLines keeps a large fleet within the usual limits of open files and ports. Further reporters wait for a line.
const maxLines = 15_000

// lines has a connection for each reporter. With thousands of them, [http.Transport] would need more processor time than journald.
type lines chan *line

// line is a connection that is opened on demand.
type line struct {
	address string
	from    *net.TCPAddr
	conn    net.Conn
	in      *bufio.Reader
	usedAt  time.Time
}

// newLines spreads the lines over the instances, so a reporter meets any of them, as behind a load balancer.
func newLines(b *testing.B, urls []string, reporters int) lines {
	b.Helper()
	all := make(lines, min(reporters, maxLines))
	for i := range cap(all) { // from one address, the kernel's search for a free port would take most of the time
		l := &line{address: strings.TrimPrefix(urls[i%len(urls)], "http://"), from: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(1+i%250))}}
		b.Cleanup(l.hangUp)
		all <- l
	}
	return all
}

func (all lines) post(ctx context.Context, path, body string, timeout time.Duration) ([]byte, error) {
	l := <-all
	defer func() { all <- l }()
	if time.Since(l.usedAt) > time.Minute { // journald closes idle connections
		l.hangUp()
	}
	l.usedAt = time.Now()
	status, text, err := l.exchange(ctx, path, body, l.usedAt.Add(timeout))
	if err != nil {
		l.hangUp()
	} else if status/100 != 2 {
		err = &journald.Refusal{Status: status, Text: string(text)}
	}
	return text, err
}

func (l *line) exchange(ctx context.Context, path, body string, deadline time.Time) (status int, text []byte, err error) {
	if l.conn == nil {
		if l.conn, err = (&net.Dialer{Deadline: deadline, LocalAddr: l.from}).DialContext(ctx, "tcp", l.address); err != nil {
			return 0, nil, err
		}
		l.in = bufio.NewReaderSize(l.conn, 1024)
	}
	if err := l.conn.SetDeadline(deadline); err != nil {
		return 0, nil, err
	}
	const request = "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
	if _, err := fmt.Fprintf(l.conn, request, path, l.address, len(body), body); err != nil {
		return 0, nil, err
	}
	response, err := http.ReadResponse(l.in, nil)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	return response.StatusCode, text, err
}

func (l *line) hangUp() {
	if l.conn != nil {
		_ = l.conn.Close() // the exchange has had its result
		l.conn = nil
	}
}
