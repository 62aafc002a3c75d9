package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/replay/export"
)

// Exit codes. Scripts rely on them to tell a negative answer from a failure to
// get one. Commands never exit by themselves: they return an error, which
// [exitCode] maps to one of these.
const (
	exitOK          = 0
	exitNegative    = 1 // the answer is no, such as a difference or a failed check
	exitUsage       = 2 // there is an error in the command line or the configuration
	exitUnreachable = 3 // journald or a backend can't be reached
	exitTimeout     = 4
	exitConflict    = 5   // the request conflicts with the current state, or awaits approval
	exitUnknown     = 6   // the answer is not known
	exitBug         = 70  // internal error
	exitInterrupted = 130 // 128 + SIGINT
	exitBrokenPipe  = 141 // 128 + SIGPIPE
	exitTerminated  = 143 // 128 + SIGTERM
)

// exitError is an error with the exit code of the process.
type exitError struct {
	code int
	err  error
}

// Error implements error.
func (e *exitError) Error() string { return e.err.Error() }

// Unwrap returns the wrapped error.
func (e *exitError) Unwrap() error { return e.err }

// errReported marks a failure that the command has already explained in its
// output. It still determines the exit code, but is not printed again.
var errReported = errors.New("already reported")

// usageError gives an error the exit code for wrong usage, unless it already
// has an exit code.
func usageError(err error) error {
	if _, ok := errors.AsType[*exitError](err); ok {
		return err
	}
	return &exitError{code: exitUsage, err: err}
}

// negativeAnswer gives an error the exit code for "the answer is no".
func negativeAnswer(err error) error { return &exitError{code: exitNegative, err: err} }

// unreachableError gives an error the exit code for something that can't be
// reached. If another journald uses the data directory, it gives the exit code
// for a conflict, and if the directory is another kind, that for the
// configuration.
func unreachableError(err error) error {
	if errors.Is(err, stream.ErrWrongDataDir) && !errors.Is(err, journal.ErrHole) {
		return usageError(err)
	}
	if errors.Is(err, stream.ErrJournalInUse) {
		return &exitError{code: exitConflict, err: err}
	}
	return &exitError{code: exitUnreachable, err: err}
}

// exitCode returns the exit code for the result of a command. A signal takes
// precedence, then an explicit [exitError]. Otherwise the code is inferred from
// the error's type, and an unrecognized error counts as a bug.
func exitCode(ctx context.Context, err error) int {
	if code, ok := errors.AsType[commandExit](err); ok {
		return int(code)
	}
	cause := context.Cause(ctx)
	canceled := errors.Is(err, context.Canceled) || errors.Is(err, errTerminated)
	switch {
	case errors.Is(cause, errTerminated) && canceled:
		return exitTerminated
	case errors.Is(cause, errInterrupted):
		return exitInterrupted
	case err == nil:
		return exitOK
	}

	if e, ok := errors.AsType[*node.Error](err); ok && e.InConfiguration {
		return exitUsage
	} else if ok {
		err = unreachableError(e.Err)
	}
	if e, ok := errors.AsType[*exitError](err); ok {
		return e.code
	}
	if p, ok := errors.AsType[*problem](err); ok {
		return exitCodeOfStatus(p.Status)
	}
	if _, ok := errors.AsType[config.Problems](err); ok {
		return exitUsage
	}
	if errors.Is(err, export.ErrPruned) {
		return exitUnknown
	}
	if errors.Is(err, export.ErrDamaged) {
		return exitNegative
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return exitTimeout
	}
	if isUnreachable(err) {
		return exitUnreachable
	}

	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return exitUsage
	}
	return exitBug
}

func isUnreachable(err error) bool {
	_, isNetError := errors.AsType[*net.OpError](err)
	_, isDNSError := errors.AsType[*net.DNSError](err)
	_, isURLError := errors.AsType[*url.Error](err)
	return isNetError || isDNSError || isURLError
}

// isUnavailable reports whether the server has responded with 503, for example
// because it can't reach the journal.
func isUnavailable(err error) bool {
	p, ok := errors.AsType[*problem](err)
	return ok && p.Status == http.StatusServiceUnavailable
}

func exitCodeOfStatus(status int) int {
	switch status {
	case http.StatusNotFound:
		return exitNegative
	case http.StatusConflict, http.StatusPreconditionFailed:
		return exitConflict
	case http.StatusGatewayTimeout, http.StatusRequestTimeout:
		return exitTimeout
	case http.StatusServiceUnavailable, http.StatusBadGateway,
		http.StatusInsufficientStorage, http.StatusTooManyRequests:
		return exitUnreachable
	case http.StatusInternalServerError:
		return exitBug
	}
	return exitUsage
}

// problem is an error response of the server (problem details, RFC 9457).
type problem struct {
	api.Problem

	// inputLines maps the index of each event in the request to its line in
	// the input file. It is nil if the events did not come from a file.
	inputLines []int `json:"-"`
}

// Error returns the detail, or a list of all invalid fields.
func (p *problem) Error() string {
	text := firstNonEmpty(p.Detail, p.Title)
	// A single invalid field needs the list only to show its line number.
	needsList := len(p.Errors) > 1 || (len(p.Errors) == 1 && p.inputLines != nil)
	if !needsList {
		return p.commandText(text)
	}

	text = "the server rejected the request:"
	for _, e := range p.Errors {
		text += "\n  "
		if e.Index != nil && *e.Index < len(p.inputLines) {
			text += fmt.Sprintf("line %d: ", p.inputLines[*e.Index])
		}
		text += e.Field + ": " + e.Problem
	}
	return text
}

// commandText rewords an error of the HTTP API for the command line, naming
// flags and commands in place of query parameters and routes. For problems that
// need no rewording it returns text.
func (p *problem) commandText(text string) string {
	switch strings.TrimPrefix(p.Type, api.ProblemPrefix) {
	case "bad-query":
		flagNames := []string{"at", "from", "to", "kind", "redact", "candidate"}
		if len(p.Errors) == 1 && slices.Contains(flagNames, p.Errors[0].Field) {
			return "--" + p.Errors[0].Field + " " + p.Errors[0].Problem
		}
	case "no-group", "no-component":
		if p.UnknownName != nil {
			return unknownNameText(p.UnknownName)
		}
	}
	return text
}

// unknownNameText returns the message for a group or component that does not
// exist, with the command that lists the existing ones.
func unknownNameText(u *api.UnknownName) string {
	text := "the journal has no record of a group of this name; `journald get groups` lists all"
	if u.Component != "" {
		command := commandLine("journald", "get", "leaders", u.Group)
		text = "the group has no component of this name; `" + command + "` lists those it has"
	}
	if u.RequestedTime != "" {
		text = "as of " + u.RequestedTime + ": " + text
	}
	return text + nearest.Question(u.Similar)
}

// commandExit is the exit code of the user's command, which is passed on as it is.
type commandExit int

// Error implements error.
func (c commandExit) Error() string { return "the command has ended with " + strconv.Itoa(int(c)) }

// The causes with which SIGINT and SIGTERM cancel the context. [exitCode] tells
// them apart.
var (
	errInterrupted = errors.New("interrupted")
	errTerminated  = errors.New("terminated")
)

// candidateExit gives the error with which a candidate has ended its exit code.
func candidateExit(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, candidate.ErrReplaced):
		return &exitError{code: exitConflict, err: err}
	case err != nil && client.IsPermanent(err):
		return usageError(err)
	case err != nil && ctx.Err() != nil: // the process has not stopped in time
		return &exitError{code: exitTimeout, err: err}
	}
	return err
}

func isForbidden(err error) bool {
	refusal, ok := errors.AsType[*problem](err)
	return ok && refusal.Status == http.StatusForbidden
}

// mayBeStored reports whether a write that failed with err may have reached the
// journal anyway. That is possible after a timeout, a lost connection or an
// interruption.
func mayBeStored(ctx context.Context, err error) bool {
	code := exitCode(ctx, err)
	inconclusive := code == exitTimeout || code == exitUnreachable || ctx.Err() != nil
	return inconclusive && !wasNotStored(err)
}

// wasNotStored reports whether err proves that nothing was stored: no
// connection was made, the journal is full or passive, or the request was over a limit.
func wasNotStored(err error) bool {
	if p, ok := errors.AsType[*problem](err); ok {
		return p.Status == http.StatusInsufficientStorage || p.Status == http.StatusTooManyRequests || p.Type == api.ProblemPrefix+"passive"
	}
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "dial"
}

// isInterruption reports whether err says only that a signal ended the context.
func isInterruption(ctx context.Context, err error) bool {
	//nolint:errorlint // an error that wraps the cause has more to tell the user
	return ctx.Err() != nil && (errors.Is(err, context.Canceled) || err == context.Cause(ctx))
}
