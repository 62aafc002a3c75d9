// Package kubernetes observes all leader elections of a Kubernetes cluster. It
// reads Leases, and the ConfigMaps and Endpoints with the annotation of an
// election, and writes nothing.
//
// There is one watch for all objects of a kind. It continues at its last
// revision after an interruption and after a restart of journald, so no change
// is missed. If the API server does not have the changes since then any more,
// the time in between is recorded as not observed.
//
// A lock is lost when it was not renewed for its duration. That is measured from
// the arrival of the last renewal. Before a lock is reported as expired, it is
// read again. A change has the time in its object, unless that shows a wrong
// clock.
//
// The parts are connected as follows:
//
//	watchFeed (one for each watch) -> lockTracker -> queue -> observer.Recorder
//
// A feed lists and watches objects. The tracker derives changes of leaders from
// them, and the queue records these in the background. Alongside,
// outageRecorder records the periods in which a feed was not working.
// When a holding ends, the tracker asks the API server for the cause (causes.go),
// and whether a successor is wanted (vacancies.go). The workloads of managed and
// reported leaders are found from their joins (holders.go).
package kubernetes
