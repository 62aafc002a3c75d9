//go:build !linux

package witness

// leaveTrace does nothing, since only Linux has traces.
func leaveTrace(_, _ string) (erase func(), err error) { return func() {}, nil }

func leaveStop(string, *Proof) (erase, unlock func()) { return nil, nil }

// CheckTrace finds no trace.
func CheckTrace(string) (proof *Proof, exists bool) { return nil, false }

// EraseTrace does nothing.
func EraseTrace(string) {}

// Survivors finds none.
func Survivors(string) []int { return nil }
