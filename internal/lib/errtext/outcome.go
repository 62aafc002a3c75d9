package errtext

// Outcome is a cause for the end of a candidate's context that tells how its work has
// ended. The candidate reports the text as its reason, in place of "shutdown".
type Outcome string

func (o Outcome) Error() string { return string(o) }

// Failure returns the outcome of work that has ended with an error.
func Failure(err error) Outcome { return Outcome("failed: " + Reason(err)) }
