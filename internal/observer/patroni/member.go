package patroni

import (
	"encoding/json"
	"fmt"

	"golang.org/x/mod/semver"
)

// Member is what a member says of itself, in its key or in the annotation of its pod.
type Member struct {
	State       string `json:"state"`
	Role        string `json:"role"`
	Replication string `json:"replication_state"`
	Version     string `json:"version"`
	Postgres    string `json:"conn_url"`
	API         string `json:"api_url"`
	Tags        struct {
		NoFailover    mode   `json:"nofailover"`
		ReplicateFrom string `json:"replicatefrom"`
	} `json:"tags"`
}

// ParseMember leaves out all that is invalid.
func ParseMember(text []byte) *Member {
	m := &Member{}
	_ = json.Unmarshal(text, m)
	return m
}

// fault tells why its PostgreSQL can't work. It is empty if that runs, or nothing is known.
func (m *Member) fault() string {
	if m.State == "" || m.State == "running" || m.State == "streaming" {
		return ""
	}
	return fmt.Sprintf("is in the state %.60q", m.State)
}

// reportsReplication is false for a Patroni before 3.0.4, which never says that it streams.
func (m *Member) reportsReplication() bool {
	version := "v" + m.Version
	return !semver.IsValid(version) || semver.Compare(version, "v3.0.4") >= 0
}

// isRestarting is also true during the checkpoint before a restart, in which PostgreSQL still serves.
func (m *Member) isRestarting() bool { return m.State == "restarting" }

func (m *Member) isPrimary() bool {
	return m.Role == "primary" || m.Role == "master" || m.leadsStandbyCluster()
}

func (m *Member) leadsStandbyCluster() bool { return m.Role == "standby_leader" }

// MayBePromoting reports whether it has one of the roles that the winner of the lock passes through.
func (m *Member) MayBePromoting() bool { return m.Role == "replica" || m.Role == "promoted" }
