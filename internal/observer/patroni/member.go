package patroni

import (
	"encoding/json"
	"fmt"
)

// Member is what a member says of itself, in its key or in the annotation of its pod.
type Member struct {
	State       string `json:"state"`
	Role        string `json:"role"`
	Replication string `json:"replication_state"` // older versions lack it
	Postgres    string `json:"conn_url"`
	API         string `json:"api_url"`
	Tags        struct {
		NoFailover mode `json:"nofailover"`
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

// isRestarting is also true during the checkpoint before a restart, in which PostgreSQL still serves.
func (m *Member) isRestarting() bool { return m.State == "restarting" }

func (m *Member) isPrimary() bool {
	return m.Role == "primary" || m.Role == "master" || m.leadsStandbyCluster()
}

func (m *Member) leadsStandbyCluster() bool { return m.Role == "standby_leader" }

// MayBePromoting reports whether it has one of the roles that the winner of the lock passes through.
func (m *Member) MayBePromoting() bool { return m.Role == "replica" || m.Role == "promoted" }
