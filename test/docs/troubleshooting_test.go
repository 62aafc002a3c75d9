package docs_test

import "testing"

func TestTroubleshooting(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Follow(page(t, "operations/troubleshooting"))
}
