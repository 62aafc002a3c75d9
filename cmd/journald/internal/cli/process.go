// Package cli has what the commands share. A command gets its streams and
// environment from a [Process], asks the server through a [Remote] or reads a
// [Source], and writes a [Listing] with a [Printer]. It never exits, but returns
// an error for [ExitCode].
package cli

import (
	"context"
	"io"
	"os"
	"os/user"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/config"
)

// Process holds the standard streams, environment variables and signals of the
// program. Commands use it in place of package os, so that tests can run whole
// command lines, including servers, side by side in one process.
type Process struct {
	ArchiveSettings config.Archive // the way to S3, if the command has a configuration

	Version, Revision string // of the program

	In       io.Reader
	Out, Err io.Writer
	Environ  []string
	Hangups  chan os.Signal
	IsMain   bool // it has the Go runtime to itself, unlike a command in a test

	// TakeSignals leaves SIGINT and SIGTERM to the caller, who ends the command's context with the result. It needs IsMain.
	TakeSignals func() context.CancelCauseFunc

	// SealInterval is the longest time until a new record is covered by a
	// signed checkpoint. If zero, it is one minute.
	SealInterval time.Duration
}

// Env returns the value of an environment variable, or an empty string.
func (p *Process) Env(name string) string {
	for _, variable := range p.Environ {
		if value, ok := strings.CutPrefix(variable, name+"="); ok {
			return value
		}
	}
	return ""
}

// CurrentUser returns the name of the user as user@host, as far as it is known.
func (p *Process) CurrentUser() string {
	name := FirstNonEmpty(p.Env("USER"), p.Env("LOGNAME"))
	if name == "" {
		name = "unknown"
		if account, err := user.Current(); err == nil {
			name = account.Username
		}
	}
	host, err := os.Hostname()
	if err != nil {
		return name
	}
	return name + "@" + host
}
