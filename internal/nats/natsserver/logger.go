package natsserver

import (
	"fmt"
	"log/slog"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
)

// serverLogger adapts the logger interface of nats-server to slog. Notices are
// demoted to debug messages.
//
// nats-server reports some failures only in its log, such as a failed start or
// a full disk. So serverLogger also passes such messages on to the Server.
type serverLogger struct {
	logger           *slog.Logger
	fatalMessages    chan<- string     // receives the first fatal message
	onWarningOrError func(text string) // receives warnings and errors
	hangsUp          func() bool       // reports whether all network clients are turned away for now
	clients          *ClientRegistry   // logs refused clients itself; nil without identities
	admission        Admission         // logs refused routes itself; may be nil
}

// natsServerLogMessage is the slog message of every line that nats-server logs.
// The server's own text follows as an attribute.
const natsServerLogMessage = "nats server"

// Messages of nats-server that are no cause for concern here.
const (
	// nats-server warns that it doesn't verify the certificates of its cluster
	// peers, but tls.Config.VerifyConnection does that instead.
	unverifiedRoutesWarning = "solicited routes will not be verified"

	// After a crash, nats-server reads a bucket to find the values that expire. Nothing is lost.
	expiryScanWarning = "TTL state is outdated"

	// Cluster peers log a client's account as unknown. That is harmless,
	// because only the server that the client is connected to needs it.
	unknownAccountLogText = `Unknown account "` + accountPrefix
)

func (l *serverLogger) Noticef(format string, v ...any) {
	l.logger.Debug(natsServerLogMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Warnf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	if strings.Contains(text, unverifiedRoutesWarning) || strings.Contains(text, expiryScanWarning) {
		return
	}
	l.onWarningOrError(text)
	l.logger.Warn(natsServerLogMessage, "text", text)
}

func (l *serverLogger) Errorf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	handled := l.clients != nil && l.clients.recordRefusalFromServerLog(text)
	if handled || isRouteRefusal(text, l.admission) || strings.Contains(text, unknownAccountLogText) {
		return
	}
	if l.hangsUp() && strings.Contains(text, server.ErrAuthentication.Error()) {
		return
	}
	l.onWarningOrError(text)
	l.logger.Error(natsServerLogMessage, "text", text)
}

func (l *serverLogger) Debugf(format string, v ...any) {
	l.logger.Debug(natsServerLogMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Tracef(format string, v ...any) {
	l.logger.Debug(natsServerLogMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Fatalf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	l.logger.Error(natsServerLogMessage, "text", text)
	select {
	case l.fatalMessages <- text:
	default: // drop later messages: they are consequences of the first one
	}
}
