package job

// WorkGuardCommand is the first argument with which the program must call [GuardWork].
const WorkGuardCommand = "agent-guard"

// Work is one term of another program, which this process tells to stop before its lease ends.
// A [WorkGuard] does that in its place if it is killed or frozen. Windows has no such guard.
type Work struct {
	Name  string // is the same in the next term
	Lease Lease
	Will  []byte // tells the guard how to stop the work

	// OnStop is called when the guard has begun to stop the work. It must not block.
	OnStop func()
}
