package disk

import "errors"

// ErrMajorityFull means that a cluster refuses records until it has room. No write
// has failed, so it needs no restart.
var ErrMajorityFull = errors.New("no majority of the members has room")
