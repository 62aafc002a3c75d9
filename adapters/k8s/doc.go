// Package k8s shows leaders in Kubernetes, in ConfigMaps and Leases, and
// observes the locks of elections that others hold there.
//
// A write is one Update with the resourceVersion that was compared, so a change
// in between makes it fail with a conflict. An object of journald carries the
// journal's sequence in an annotation, written with the data. An object with a
// higher sequence is not changed. All other content stays as it is, including
// fields that this version of the API does not know.
//
// A guarded object belongs to a live system, such as Flink. Its entries are
// never written. Its lock is, to make the system elect again, and only if the
// lock's holder publishes no leader in the same version of the object.
//
// The last version of an object is cached, from its watch or from the last
// write. It is read again if the cache is empty, if the document is marked
// Fresh, or if the object is guarded or observed: of those only the leaders are
// cached.
//
// A watch begins with a gap and the complete state, and does so again whenever
// changes may have been missed. After that it reports changes of leadership
// only. It goes on through outages:
//
//   - A frozen connection is noticed after 15 s over HTTP/2, and else when the
//     watch times out, after 11 minutes at most.
//   - Restored permissions are noticed within 8 s.
//   - An object without a watch for 5 s is reported as a gap, so that the journal
//     does not take its last state for the present one.
//   - Revoked permissions end a watch only when it times out, as with any client.
//
// Each object has one watch, which all targets of a [Client] share. Up to 100
// watches share a connection.
//
// journald needs the verbs get, list, watch, create and update on the objects
// of its targets, and delete for the cleanup of an object with one component.
// All but create can be limited to resourceNames in RBAC. A
// guarded object needs no create, and update only with onErase: reelect. An
// observed one needs neither.
//
// The layouts are described in docs/guides/targets.md.
package k8s
