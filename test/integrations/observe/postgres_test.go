//go:build (servers || interop) && unix

package observe_test

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// postgres is a session with a PostgreSQL that asks for no password. Simple
// queries without results are all that the tests need of a driver.
type postgres struct {
	net.Conn
	answers *bufio.Reader
	backend int // id of the server's process for this session
}

const postgresTimeout = 3 * time.Second

func connectToPostgres(address string) (*postgres, error) {
	conn, err := net.DialTimeout("tcp", address, postgresTimeout)
	if err != nil {
		return nil, err
	}
	p := &postgres{Conn: conn, answers: bufio.NewReader(conn)}
	if err := p.exchange("", "\x00\x03\x00\x00user\x00postgres\x00\x00"); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return p, nil
}

func (p *postgres) execute(sql string) error { return p.exchange("Q", sql+"\x00") }

// exchange sends a message, and reads until the server is ready.
func (p *postgres) exchange(kind, body string) error {
	if err := p.SetDeadline(time.Now().Add(postgresTimeout)); err != nil {
		return err
	}
	if _, err := p.Write(append(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body))), body...)); err != nil {
		return err
	}
	for refusal := error(nil); ; {
		var head [5]byte
		if _, err := io.ReadFull(p.answers, head[:]); err != nil {
			return errors.Join(refusal, err)
		}
		answer := make([]byte, binary.BigEndian.Uint32(head[1:])-4)
		if _, err := io.ReadFull(p.answers, answer); err != nil {
			return err
		}
		switch head[0] {
		case 'K':
			p.backend = int(binary.BigEndian.Uint32(answer))
		case 'E':
			refusal = fmt.Errorf("PostgreSQL: %q", answer)
		case 'Z':
			return refusal
		}
	}
}
