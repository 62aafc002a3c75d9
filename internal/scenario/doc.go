// Package scenario runs leadership incidents that are written as files: the
// events, and the expected outcome.
//
// A scenario runs the real view, decisions and projector core with a virtual
// clock, a journal in memory, and targets that can fail, hang, be changed by
// others or be lost. Time moves only in `advance`, so a run takes milliseconds
// and always gives the same result. The invariants of docs/internals/design.md are
// checked after every step.
//
// With authority: backend, targets without observe: true are guarded. The
// holder of a target's lock renews it every 5 s. After `silent: HOLDER` the
// lock expires 15 s after its last renewal.
//
// A [Backend] replaces the simulated objects by real ones.
package scenario
