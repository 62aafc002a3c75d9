package natsserver

import (
	"fmt"
	"log/slog"
	"strings"
)

// serverLogger writes the log messages of nats-server to this process's log.
// Notices become debug messages.
type serverLogger struct {
	logger  *slog.Logger
	fatal   chan<- string     // receives the first fatal message
	failed  func(text string) // receives warnings and errors
	clients *Clients          // may be nil
}

const logMessage = "nats server"

// Messages of nats-server that are no cause for concern here.
const (
	// The routes are verified by tls.Config.VerifyConnection.
	unverifiedRoutes = "solicited routes will not be verified"

	// In a cluster only a client's own server needs its account.
	unknownAccount = `Unknown account "` + accountPrefix
)

func (l *serverLogger) Noticef(format string, v ...any) {
	l.logger.Debug(logMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Warnf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	if strings.Contains(text, unverifiedRoutes) {
		return
	}
	l.failed(text)
	l.logger.Warn(logMessage, "text", text)
}

func (l *serverLogger) Errorf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	if l.clients != nil && l.clients.filterLog(text) || strings.Contains(text, unknownAccount) {
		return
	}
	l.failed(text)
	l.logger.Error(logMessage, "text", text)
}

func (l *serverLogger) Debugf(format string, v ...any) {
	l.logger.Debug(logMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Tracef(format string, v ...any) {
	l.logger.Debug(logMessage, "text", fmt.Sprintf(format, v...))
}

func (l *serverLogger) Fatalf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	l.logger.Error(logMessage, "text", text)
	select {
	case l.fatal <- text:
	default: // drop later messages: they are consequences of the first one
	}
}
