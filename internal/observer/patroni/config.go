package patroni

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// Config is the part of a cluster's dynamic configuration that decides whether its primary can work.
type Config struct {
	IsPaused      mode `json:"pause"`
	IsFailsafe    mode `json:"failsafe_mode"`
	IsSynchronous mode `json:"synchronous_mode"`
	IsStrict      mode `json:"synchronous_mode_strict"`

	LoopWait     float64 `json:"loop_wait"` // in seconds, like the next
	RetryTimeout float64 `json:"retry_timeout"`
}

// ParseConfig returns Patroni's defaults for all that is missing or invalid.
func ParseConfig(text []byte) Config {
	c := Config{LoopWait: 10, RetryTimeout: 10}
	_ = json.Unmarshal(text, &c)
	return c
}

// cycle returns the time in which a member reacts to a change of the keys.
func (c *Config) cycle() time.Duration {
	return time.Duration((c.LoopWait + c.RetryTimeout) * float64(time.Second))
}

// mode is a switch in one of the spellings that Patroni accepts.
type mode bool

// UnmarshalJSON implements [json.Unmarshaler].
func (m *mode) UnmarshalJSON(text []byte) error {
	*m = mode(slices.Contains([]string{"true", "on", "yes", "1", "quorum"}, strings.ToLower(strings.Trim(string(text), `"`))))
	return nil
}
