package patroni

import (
	"encoding/json"
	"fmt"
)

// The reasons for which a primary may work on without its lock.
const (
	Paused   = "Patroni is paused, so its primary may work without the lock"
	Failsafe = "Patroni is in failsafe mode, so its primary may work without the lock"
)

// IsPaused reports whether a cluster's dynamic configuration has the pause.
func IsPaused(config []byte) bool {
	var c struct{ Pause bool }
	return json.Unmarshal(config, &c) == nil && c.Pause
}

// Fault tells from a member's own description why its PostgreSQL can't work, as in
// `is in the state "stopping"`. It is empty if it runs, or nothing is known.
func Fault(member []byte) string {
	var m struct{ State string }
	if json.Unmarshal(member, &m) != nil || m.State == "" || m.State == "running" || m.State == "streaming" {
		return ""
	}
	return fmt.Sprintf("is in the state %.60q", m.State)
}
