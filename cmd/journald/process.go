package main

import (
	"context"
	"io"
	"os"
	"os/user"
	"strings"
	"time"

	"github.com/leadership-journal/journald/config"
)

// process holds the standard streams, environment variables and signals of the
// program. Commands use it in place of package os, so that tests can run whole
// command lines, including servers, side by side in one process.
type process struct {
	archiveSettings config.Archive // the way to S3, if the command has a configuration

	version, revision string // of the program

	in       io.Reader
	out, err io.Writer
	environ  []string
	hangups  chan os.Signal
	isMain   bool // it has the Go runtime to itself, unlike a command in a test

	// takeSignals leaves SIGINT and SIGTERM to the caller, who ends the command's context with the result. It needs isMain.
	takeSignals func() context.CancelCauseFunc

	// sealInterval is the longest time until a new record is covered by a
	// signed checkpoint. If zero, it is one minute.
	sealInterval time.Duration
}

// env returns the value of an environment variable, or an empty string.
func (p *process) env(name string) string {
	for _, variable := range p.environ {
		if value, ok := strings.CutPrefix(variable, name+"="); ok {
			return value
		}
	}
	return ""
}

// currentUser returns the name of the user as user@host, as far as it is known.
func (p *process) currentUser() string {
	name := firstNonEmpty(p.env("USER"), p.env("LOGNAME"))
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
