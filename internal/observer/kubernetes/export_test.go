package kubernetes

import "time"

// Hasten makes a source save its position, and report interruptions, several
// times a second.
func (s *Source) Hasten() {
	s.positionSaveInterval, s.outageReportDelay = 100*time.Millisecond, time.Second
}
