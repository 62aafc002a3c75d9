//go:build servers

// Package flinkha_test runs Flink's own programs, unmodified, with and without
// the plug-in of java/flink: JobManagers and TaskManagers, with Kubernetes HA on
// a real API server that fails on request, and with ZooKeeper HA.
//
// Without further settings two short cases run. The tag interop runs the
// whole comparison with Flink alone, which takes about an hour.
//
// Cases with an application start a release from PyPI by its own scripts. The
// others take that release's jars, or Flink 1.20 from Maven Central by pom.xml.
// All that was fetched or built is kept in the user's cache directory: only the
// first run on a machine needs the network.
package flinkha_test
