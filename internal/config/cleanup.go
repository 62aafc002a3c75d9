package config

import (
	"time"

	"github.com/leadership-journal/journald/policy"
)

// Cleanup deletes the Leases, ConfigMaps and znodes that journald has created for a forgotten election or a finished Flink job.
type Cleanup struct {
	// After is the delay before the objects of a forgotten election or a finished Flink job are deleted. At least 1m, or 0 for never.
	After policy.Duration `json:"after"`
}

func (c *checker) cleanup() {
	after, r := c.e.Cleanup.After, &c.e.Retention
	c.require("cleanup.after", after == 0 || time.Duration(after) >= time.Minute, "is shorter than 1m; 0s keeps the objects")
	c.require("cleanup.after", !r.IsOn() || time.Duration(r.DelistAfter) < time.Hour || after <= r.DelistAfter/2,
		"is more than half of retention.forgetAfter, after which journald no longer knows the objects")
}
