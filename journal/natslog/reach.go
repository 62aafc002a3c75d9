package natslog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// inboxPrefix returns the beginning of a connection's reply subjects, with its dot.
func inboxPrefix(conn *nats.Conn) string {
	if prefix := conn.Opts.InboxPrefix; prefix != "" {
		return prefix + "."
	}
	return nats.InboxPrefix
}

// checkInbox fails if the server has refused the subscription for all answers.
func (l *Log) checkInbox() error {
	denial := l.nc.LastDenial()
	if l.opts.Existing || denial == nil || !strings.Contains(denial.Err.Error(), `Subscription to "`+inboxPrefix(l.nc.Conn)) {
		return nil
	}
	return fmt.Errorf("%w; set nats.inboxPrefix to a prefix that the NATS user may subscribe to", denial.Err)
}

// explainSilence adds the likely cause to an error of external servers that have not answered.
func (l *Log) explainSilence(err error) error {
	switch denial := l.nc.LastDenial(); {
	case l.opts.Server != nil || l.opts.Existing:
		return err
	case errors.Is(err, nats.ErrNoResponders), errors.Is(err, jetstream.ErrJetStreamNotEnabled),
		errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount):
		return fmt.Errorf("%w; enable JetStream for the servers (in NATS's Helm chart, config.jetstream.enabled) and the account, "+
			"or, behind a leaf node, set nats.domain to the domain that has it", err)
	case denial != nil && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w; the NATS user lacks a permission: %w", err, denial.Err)
	}
	return err
}
