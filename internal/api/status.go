package api

import "errors"

// Reasons for which a member of the embedded cluster is not removed.
var (
	ErrNoSuchMember   = errors.New("no such member")
	ErrRemovalRefused = errors.New("the removal is refused")
)
