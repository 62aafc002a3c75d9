package health

import "github.com/leadership-journal/journald/internal/lib/program"

// Exec checks that a program exits with status 0. It runs the program without a
// shell. At the deadline it kills the program and all processes that the
// program has started in its process group, or its job on Windows.
type Exec struct {
	Command []string // the program, followed by its arguments
	Dir     string   // working directory; defaults to that of this process
	Env     []string // NAME=value, added to this process's environment

	// OmitOutput leaves the output of the program out of the probe's error.
	// By default the error has the last 256 bytes of the output, with
	// passwords removed as far as they are recognized. The error is stored
	// in the journal.
	OmitOutput bool
}

// Probe returns a probe that runs the program. It returns an error if the
// program does not exist.
func (e Exec) Probe() (Probe, error) {
	if err := program.Find(e.Command); err != nil {
		return nil, err
	}
	return program.Program{Command: e.Command, Dir: e.Dir, Env: e.Env, OmitOutput: e.OmitOutput}.Run, nil
}
