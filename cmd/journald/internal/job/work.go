package job

import "log/slog"

// WorkGuardCommand is the first argument with which the program must call [GuardWork].
const WorkGuardCommand = "agent-guard"

// Work is done by another program, which this process tells to stop before its lease ends.
// A guard does that in its place if it is killed or frozen. Windows has no such guard.
type Work struct {
	Owner string // is the same after a restart; see [AwaitGuards]
	Lease Lease
	Will  []byte // tells the guard how to stop the work

	// OnStop is called when the guard has begun to stop the work.
	OnStop func()
	Logger *slog.Logger
}
