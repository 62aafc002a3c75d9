package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/internal/lib/errtext"
)

// settingsByKind returns the names of the settings that each kind of check has.
func settingsByKind() map[string][]string {
	return map[string][]string{
		"disk":     {"paths", "freePercent", "freeInodesPercent", "writeProbe"},
		"http":     {"url", "method", "status", "contains", "ca", "headers"},
		"tcp":      {"address"},
		"exec":     {"command", "dir", "env"},
		"progress": {"number", "file", "within"},
	}
}

// addCheck turns entry i of the file's checks into a runnable [health.Check],
// and appends it to l.checks. It records each problem under its key in the file
// and carries on where it can, so that the user sees all of them at once.
func (l *loader) addCheck(i int) {
	c := &l.Checks[i]
	key := fmt.Sprintf("checks[%d]", i)
	l.setCheckDefaults(c, key)
	if _, ok := settingsByKind()[c.Kind]; !ok {
		l.requireOneOf(key+".kind", c.Kind, slices.Sorted(maps.Keys(settingsByKind()))...)
		return
	}

	probe, isValid := l.probeOf(c, key)
	if !isValid { // Validate would report a missing probe as one more problem
		probe = func(context.Context) error { return nil }
	}
	check := health.Check{
		Name:     c.Name,
		Period:   time.Duration(c.Period),
		Deadline: time.Duration(c.Deadline),
		Probe:    probe,
	}
	for _, err := range errtext.Split(check.Validate()) {
		l.Fail(key, "%s", err)
	}
	for j := range i {
		l.require(key+".name", l.Checks[j].Name != c.Name, "there are two checks named %q", c.Name)
	}
	l.checks = append(l.checks, check)
}

// probeOf returns the probe for a check of a valid kind, or records its problems.
func (l *loader) probeOf(c *Check, key string) (_ health.Probe, isValid bool) {
	// All kinds share one Settings struct, so the parser accepts settings that
	// belong to another kind. Reject them here instead of ignoring them.
	for kind, settings := range settingsByKind() {
		for _, name := range settings {
			settingKey := key + ".settings." + name
			if kind != c.Kind && l.IsSet(settingKey) {
				l.Fail(settingKey, "is for checks of kind %s, and this one is of kind %s", kind, c.Kind)
			}
		}
	}

	probe, err := c.newProbe()
	for _, err := range errtext.Split(err) {
		l.Fail(key+".settings", "%s", err)
	}
	return probe, err == nil
}

// setCheckDefaults fills in the settings that the file omits. It goes by the
// presence of a key, because 0 and false may have been set on purpose.
func (l *loader) setCheckDefaults(c *Check, key string) {
	setDefault := func(name string, set func()) {
		if !l.IsSet(key + "." + name) {
			set()
		}
	}

	setDefault("period", func() { c.Period = defaultPeriod })
	setDefault("deadline", func() { c.Deadline = min(defaultDeadline, c.Period) })
	setDefault("omitOutput", func() { c.OmitOutput = l.OmitOutput })
	if c.Kind == "disk" {
		setDefault("settings.freePercent", func() { c.Settings.FreePercent = defaultFreePercent })
		setDefault("settings.freeInodesPercent", func() { c.Settings.FreeInodesPercent = defaultFreeInodesPercent })
		setDefault("settings.writeProbe", func() { c.Settings.WriteProbe = true })
	}
	if c.Kind == "progress" {
		setDefault("settings.within", func() { c.Settings.Within = defaultWithin })
	}
}

// newProbe returns the probe for the settings of a check. The kind of the check
// must be valid.
func (c *Check) newProbe() (health.Probe, error) {
	s := &c.Settings
	switch c.Kind {
	case "disk":
		return health.Disk{
			Paths:             s.Paths,
			FreePercent:       s.FreePercent,
			FreeInodesPercent: s.FreeInodesPercent,
			SkipWrite:         !s.WriteProbe,
		}.Probe()
	case "http":
		return health.HTTP{
			URL:      s.URL,
			Method:   s.Method,
			Status:   s.Status,
			Contains: s.Contains,
			CA:       s.CA,
			Headers:  s.Headers,
			OmitBody: c.OmitOutput,
		}.Probe()
	case "tcp":
		return health.TCP{Address: s.Address}.Probe()
	case "exec":
		return health.Exec{
			Command:    s.Command,
			Dir:        s.Dir,
			Env:        environment(s.Env),
			OmitOutput: c.OmitOutput,
		}.Probe()
	default:
		return s.newProgressProbe()
	}
}

// newProgressProbe returns the probe for a check of the kind progress, which
// watches either a number in a file or the writes to a file.
func (s *Settings) newProgressProbe() (health.Probe, error) {
	switch {
	case (s.Number == "") == (s.File == ""): // neither or both
		return nil, errors.New("set either number, a file with a number that has to change, or file, one that has to be written to")
	case s.Number != "":
		return health.Progress(health.Number(s.Number), s.Within)
	}
	return health.Progress(health.FileChanges(s.File), s.Within)
}
