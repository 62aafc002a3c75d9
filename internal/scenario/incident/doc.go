// Package incident turns the journal of a real incident into a regression test.
// [Write] takes the records of one group and returns a file that package
// scenario can run.
//
// A journal mixes the inputs of the projector with its outputs. The inputs,
// events of services, observers and operators, become the steps of the
// scenario. The outputs, decisions and pushes, become its expectations. Running
// the scenario feeds the same inputs to a simulated projector and checks that
// it decides as the real one did.
//
// # Stages
//
// The conversion is a search, because the journal does not determine a single
// scenario. It has five stages:
//
//  1. Infer (infer.go). Backend outages and missed heartbeats leave no record.
//     They are deduced from their effects, such as a failed push or an expired
//     lease, and inserted as steps.
//  2. Translate (translate.go). The records become a plan: a scenario that can
//     still be edited. If the range starts in the middle of the journal, a
//     prologue first rebuilds the state of the group.
//  3. Match (trial.go, matching.go). The plan is run. The simulated projector
//     reacts instantly, while a real one takes milliseconds in which other
//     events arrive. Each expected decision is therefore moved to the step at
//     which the run makes it, provided that the journal has it between the same
//     two events or within a second.
//  4. Search (incident.go). Some records are ambiguous: a takeover may be a
//     restart or a second instance. While expectations fail, stages 1 to 3 are
//     repeated with another interpretation, and the best plan is kept.
//  5. Weaken (plan.go). Expected values that still fail become comments.
//
// # Guarantees
//
// The file passes with the version of journald that wrote it: Write runs it,
// with all invariants checked, before returning it. Weakened expectations and
// records that a scenario can't express are listed in the file's comments, and
// reported in [File].
package incident
