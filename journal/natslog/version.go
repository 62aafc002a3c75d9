package natslog

import (
	"fmt"
	"slices"
)

// checkVersion refuses an external server without atomic batches.
func (l *Log) checkVersion() error {
	if version := l.nc.ConnectedServerVersion(); isOlder(version, 2, 12, 0) {
		return fmt.Errorf("the NATS server has version %s, and journald needs 2.12.3 or newer", version)
	}
	return nil
}

// checkNewStreamsAreSafe refuses a cluster that forgets the creation of a stream when it replays a
// change of it after a crash. It then deletes the stream's files.
func (l *Log) checkNewStreamsAreSafe() error {
	if version := l.nc.ConnectedServerVersion(); l.nc.ConnectedClusterName() != "" && isOlder(version, 2, 12, 3) {
		return fmt.Errorf("the NATS cluster has version %s, which may delete a new stream after a crash; "+
			"a new journal, a restore and the start of retention need 2.12.3 or newer on all servers", version)
	}
	return nil
}

// isOlder is false for a version that is not known.
func isOlder(version string, than ...int) bool {
	var major, minor, patch int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch)
	return err == nil && slices.Compare([]int{major, minor, patch}, than) < 0
}
