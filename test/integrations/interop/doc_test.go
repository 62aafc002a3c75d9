//go:build faults

// Package interop_test checks that real clients of other systems can read
// journald's targets: Curator's LeaderLatch as Druid uses it, and Flink's
// high-availability services. The clients are small programs in java/ that
// print each value they read. A test writes through an adapter to a real
// backend and compares that output with the writes. Druid's incident is
// reproduced with the journald binary, its agents, real disks and a ZooKeeper
// latch.
//
// JOURNALD_INTEROP=1 tests all disk faults instead of two. The tag interop adds
// Alertmanager, and the sign-in at Keycloak.
//
// Curator comes from Debian, and Flink from Maven Central through pom.xml.
// Build results are kept in the user's cache directory, keyed by content, so
// only the first run on a machine needs the network.
package interop_test
