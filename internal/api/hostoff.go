package api

// HostIsOff begins the reason of a release with which an operator testifies that a leader's host is off.
const HostIsOff = "failed: its host is off, as witnessed by "
