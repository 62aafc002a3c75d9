// Package duration reads the durations that people write in flags, queries and files. Records
// keep the form of Go, which is the only one that older releases read.
package duration

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

// Parse parses a duration of Go, such as 1h30m, or of systemd, such as
// "1 day 2 hours". A day has 24 hours. Months and years are refused, since
// their length differs.
func Parse(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}

	// systemd's form is a series of numbers with units, which are added up.
	var sum time.Duration
	for rest := strings.TrimSpace(text); ; {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, fmt.Errorf("%q is not a duration; write it like 90s, 2h30m or 1d", text)
		}
		d, err := parsePart(part[1], part[2])
		switch {
		case err != nil:
			return 0, err
		case sum > math.MaxInt64-d:
			return 0, tooLong(text)
		}

		sum += d
		rest = rest[len(part[0]):]
		if rest == "" {
			return sum, nil
		}
	}
}

// durationPart matches a number and its unit.
var durationPart = regexp.MustCompile(`^(\d{1,18}(?:\.\d{1,18})?)\s*(\pL*)\s*`)

// parsePart parses a number with one of systemd's units, by translating the
// unit to one of [time.ParseDuration]. Go has no days or weeks, so those are
// parsed as hours and then multiplied.
func parsePart(number, unit string) (time.Duration, error) {
	goUnit, factor := unit, int64(1)
	switch unit {
	case "ns", "us", "µs", "μs", "ms", "s", "m", "h":
		// Go knows these units.
	case "w", "week", "weeks":
		goUnit, factor = "h", 7*24
	case "d", "day", "days":
		goUnit, factor = "h", 24
	case "hr", "hour", "hours":
		goUnit = "h"
	case "min", "minute", "minutes":
		goUnit = "m"
	case "sec", "second", "seconds":
		goUnit = "s"
	case "msec":
		goUnit = "ms"
	case "usec":
		goUnit = "us"
	case "nsec":
		goUnit = "ns"
	case "M", "month", "months", "y", "year", "years":
		return 0, fmt.Errorf("%s%s can't be used, since months and years differ in length; "+
			"write days, such as 30d", number, unit)
	case "":
		return 0, fmt.Errorf("%s has no unit; write %[1]ss, %[1]smin, %[1]sh or %[1]sd", number)
	default:
		return 0, fmt.Errorf("%q is not a unit; the units are s, min, h, d and w", unit)
	}

	d, err := time.ParseDuration(number + goUnit)
	if err != nil || int64(d) > math.MaxInt64/factor {
		return 0, tooLong(number + unit)
	}
	return time.Duration(int64(d) * factor), nil
}

func tooLong(text string) error {
	return fmt.Errorf("%q is longer than 292 years", text)
}
