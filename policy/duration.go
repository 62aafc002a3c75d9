package policy

import (
	"fmt"
	"strings"
	"time"
)

// Duration is a time.Duration that JSON and YAML show as text, such as "30s".
type Duration time.Duration

// String formats d like a time.Duration, but without trailing zero units: "10m"
// instead of "10m0s", and "1h" instead of "1h0m0s".
func (d Duration) String() string {
	s := time.Duration(d).String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads a Go duration string. It refuses a number without a unit.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%.40q is not a duration; write it like 30s or 10m", text)
	}
	*d = Duration(v)
	return nil
}
