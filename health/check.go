package health

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/errtext"
)

// Probe checks something once, and returns an error if that fails. It should
// return soon after ctx ends. A Probe is never called while an earlier call is
// in progress.
type Probe func(ctx context.Context) error

// Check is a health check: a probe that a [Runner] calls periodically.
type Check struct {
	// Name identifies the check in results and in the journal. It must be
	// unique within a runner, and have 1 to 128 printable ASCII characters.
	Name string

	// Period is the time from the start of a run to that of the next: 10 ms
	// to 24 h.
	Period time.Duration

	// Deadline is how long the probe may take before the run counts as failed.
	// It must be at least 1 ms, and at most Period.
	Deadline time.Duration

	Probe Probe
}

const (
	maxNameLength = 128
	minPeriod     = 10 * time.Millisecond
	maxPeriod     = 24 * time.Hour
	minDeadline   = time.Millisecond
	maxChecks     = 64 // the maximum number of checks that the journal stores for a candidate
)

// Validate returns an error with all problems of a check's settings, or nil.
func (c *Check) Validate() error {
	return errors.Join(
		c.validateName(),
		errorUnless(minPeriod <= c.Period && c.Period <= maxPeriod,
			"its period %s is not between %s and %s", c.Period, minPeriod, maxPeriod),
		errorUnless(c.Deadline >= minDeadline,
			"its deadline %s is less than %s", c.Deadline, minDeadline),
		errorUnless(c.Deadline <= c.Period,
			"its deadline %s is longer than its period %s; a run has to end before the next begins",
			c.Deadline, c.Period),
		errorUnless(c.Probe != nil, "it has no probe"),
	)
}

// validateName rejects names that the journal would not accept in a report.
func (c *Check) validateName() error {
	switch {
	case c.Name == "":
		return errors.New("it has no name")
	case len(c.Name) > maxNameLength:
		return fmt.Errorf("its name has %d characters; at most %d are allowed",
			len(c.Name), maxNameLength)
	case c.Name == "." || c.Name == ".." || c.Name == "_":
		return fmt.Errorf("%q alone is not a name", c.Name)
	}

	for i := range len(c.Name) {
		if b := c.Name[i]; b < ' ' || b > '~' {
			return fmt.Errorf("its name %.40q has a character that is not printable ASCII", c.Name)
		}
	}
	return nil
}

// errorUnless returns an error with the text if the condition is false.
func errorUnless(condition bool, format string, args ...any) error {
	if condition {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// validateChecks returns an error with all problems of the checks, or nil.
func validateChecks(checks []Check) error {
	errs := []error{errorUnless(len(checks) <= maxChecks,
		"there are %d checks; at most %d are allowed", len(checks), maxChecks)}

	names := map[string]bool{}
	for i := range checks {
		c := &checks[i]
		label := fmt.Sprintf("check %d", i+1)
		if c.Name != "" {
			label = fmt.Sprintf("check %.40q", c.Name)
		}

		for _, err := range errtext.Split(c.Validate()) {
			errs = append(errs, fmt.Errorf("%s: %w", label, err))
		}
		if c.Name != "" && names[c.Name] {
			errs = append(errs, fmt.Errorf("%s: another check has the same name", label))
		}
		names[c.Name] = true
	}
	return errors.Join(errs...)
}
