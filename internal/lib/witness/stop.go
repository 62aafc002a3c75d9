package witness

import "sync"

// Stop leaves a trace of work that has ended in order, until journald has
// acknowledged that end. If the process exits first, its restart finds the
// report there. The zero value is ready, and it is safe for concurrent use.
type Stop struct {
	mu            sync.Mutex
	working       int
	erase, unlock func() // nil without a trace
}

// Work erases the trace, and allows none until done is called. Call it before
// [LeaveTrace], and done after the erasure of that trace.
func (s *Stop) Work() (done func()) {
	s.mu.Lock()
	s.working++
	s.mu.Unlock()
	s.Erase()
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.working--
	}
}

// Note keeps a report that is about to be sent, unless work runs or an earlier
// report is kept.
func (s *Stop) Note(id string, report *Proof) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.working == 0 && s.erase == nil {
		s.erase, s.unlock = leaveStop(id, report)
	}
}

// Erase removes the trace.
func (s *Stop) Erase() { s.end(&s.erase) }

// Close makes the trace a proof, as the end of the process does. No work may
// begin under its id afterwards.
func (s *Stop) Close() { s.end(&s.unlock) }

func (s *Stop) end(how *func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if *how != nil {
		(*how)()
	}
	s.erase, s.unlock = nil, nil
}
