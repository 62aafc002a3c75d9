package when

import (
	"time"

	"github.com/leadership-journal/journald/internal/lib/duration"
)

// ParseDuration parses the duration in a flag.
func ParseDuration(text string) (time.Duration, error) { return duration.Parse(text) }
