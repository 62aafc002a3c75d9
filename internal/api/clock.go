package api

import (
	"fmt"
	"time"
)

// MaxClockSkew is the difference between two clocks above which it is a warning.
const MaxClockSkew = 10 * time.Second

// ClockAdvice ends such a warning.
const ClockAdvice = "; leases are safe, but records may have wrong dates: check the time synchronization"

// DescribeSkew says how far the clock of one machine is ahead of another's.
func DescribeSkew(name string, ahead time.Duration, other string) string {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("the clock of %s is %s %s that of %s", name, ahead.Abs().Round(time.Second), direction, other)
}
