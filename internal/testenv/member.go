package testenv

import (
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/testenv/suspend"
)

// member is a server that a test can stop, kill, freeze and start again. It
// keeps its name and output across restarts, each of which is a new process.
//
//	state    process  frozen
//	stopped  nil      false
//	running  set      false
//	frozen   set      true    suspended by SIGSTOP; connections stay open
//
// A process that crashes leaves the state unchanged; failure detects that. A
// member is not safe for concurrent use.
type member struct {
	name   string
	output tail // the end of stdout and stderr, for error messages

	process *process // nil while stopped
	frozen  bool
}

// serves reports whether the member runs and is not frozen.
func (m *member) serves() bool { return m.process != nil && !m.frozen }

// failure returns an error if the member's process has ended by itself, and nil
// for a running or stopped member.
func (m *member) failure() error {
	if m.process == nil || m.process.running() {
		return nil
	}
	return fmt.Errorf("%s ended by itself: %w\n%s", m.name, m.process.err, &m.output)
}

// stop shuts the process down gracefully, and kills it after the timeout.
func (m *member) stop(timeout time.Duration) error {
	if m.process == nil {
		return nil
	}

	// A frozen process can't handle SIGTERM, so thaw it first.
	err := errors.Join(m.thaw(), m.process.stop(timeout))
	m.process = nil
	return err
}

func (m *member) kill() error {
	if m.process == nil {
		return nil
	}
	if err := m.process.kill(); err != nil {
		return err
	}
	m.process, m.frozen = nil, false
	return nil
}

func (m *member) freeze() error {
	if m.process == nil {
		return errors.New("it does not run")
	}
	if err := suspend.Suspend(m.process.cmd.Process); err != nil {
		return err
	}
	m.frozen = true
	return nil
}

func (m *member) thaw() error {
	if !m.frozen {
		return nil
	}
	if err := suspend.Resume(m.process.cmd.Process); err != nil {
		return err
	}
	m.frozen = false
	return nil
}
