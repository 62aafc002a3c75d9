package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/lib/program"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// LoadedConfig is an agent's configuration file after [Load] has validated it,
// filled in the defaults, and built the health checks that it describes.
type LoadedConfig struct {
	Config
	checks []health.Check
	probe  health.Probe // test before each renewal of the lease, or nil
	role   *roleProbe   // nil without the key role
}

// Options returns the options for an [Agent] with this configuration.
func (c *LoadedConfig) Options(conn client.Client, logger *slog.Logger) Options {
	return Options{
		Config: candidate.Config{
			Client:       conn,
			Name:         c.Candidate,
			Components:   c.Components,
			Address:      c.Address,
			Properties:   c.Properties,
			Priority:     c.Priority,
			Labels:       c.Labels,
			OtherProcess: c.Election == policy.External,
			Checks:       c.checks,
			Probe:        c.probe,
			StopWithin:   time.Duration(c.StopWithin),
			Logger:       logger,
		},
		OnYield:   c.Hooks.OnYield.hook(c.OmitOutput),
		OnFit:     c.Hooks.OnFit.hook(c.OmitOutput),
		OnGranted: c.Hooks.OnGranted.hook(c.OmitOutput),
		OnRevoked: c.Hooks.OnRevoked.hook(c.OmitOutput),
		NoProbe:   c.probe == nil,
		role:      c.role,
	}
}

// StopPreviousRun makes the process stop leading, in a managed group. The
// process may still lead if an earlier agent was killed.
//
// It calls the hook onRevoked for each component until that succeeds. If ctx
// ends first, it returns the cause. It doesn't need the journal, so call it
// before [client.Open], which may have to wait for a server.
func (c *LoadedConfig) StopPreviousRun(ctx context.Context, logger *slog.Logger) error {
	a := &Agent{
		opts:   c.Options(nil, logger),
		group:  c.Group,
		logger: logger.With("candidate", c.Candidate, "group", c.Group),
	}
	return a.stopPreviousRun(ctx)
}

// hook returns the function that carries out the action, or nil if the action
// is not configured.
func (a *Action) hook(omitOutput bool) Hook {
	if !a.isSet() {
		return nil
	}
	return func(ctx context.Context, n Notice) error { return a.do(ctx, n, omitOutput) }
}

func (a *Action) isSet() bool { return len(a.Command) > 0 || a.HTTP.URL != "" }

// Load reads and validates a configuration file. The parameter server replaces
// the one in the file, unless it is empty. The programs and certificates in the
// file must exist.
//
// If the configuration is invalid, the error is a [config.Problems] that lists
// all problems. Any other error means that the file can't be read.
func Load(file, server string) (*LoadedConfig, error) {
	l := &loader{LoadedConfig: LoadedConfig{Config: Default()}}
	var err error
	if l.File, err = config.Read(file, "journald agent --example", &l.Config); err != nil {
		return nil, err
	}
	if server != "" {
		l.Server = server
	}

	l.checkServer()
	l.checkCandidate()
	for i := range l.Checks {
		l.addCheck(i)
	}
	l.checkHooks()
	if l.hasRole() {
		l.setRole()
	} else {
		l.setProbe()
	}
	l.require("stopWithin", l.StopWithin > 0,
		"%s is not a positive duration; write it like 15s", l.StopWithin)
	l.requireOneOf("log.level", l.Log.Level, "debug", "info", "warn", "error")
	l.requireOneOf("log.format", l.Log.Format, "text", "json")

	if err := l.Err(); err != nil {
		return nil, err
	}
	return &l.LoadedConfig, nil
}

// loader builds a LoadedConfig. Its methods don't return errors. They record
// each problem in the embedded File, under the key that it concerns, so that
// the user can correct all of them in one go.
type loader struct {
	*config.File
	LoadedConfig
}

// require reports a problem with a key if the condition is false.
func (l *loader) require(key string, condition bool, format string, args ...any) {
	if !condition {
		l.Fail(key, format, args...)
	}
}

func (l *loader) requireOneOf(key, value string, allowed ...string) {
	l.require(key, slices.Contains(allowed, value),
		"%q is none of %s%s", value, strings.Join(allowed, ", "), nearest.Hint(value, allowed))
}

// checkServer validates the server URLs and the credentials that go with them.
func (l *loader) checkServer() {
	allNATS := true
	for text := range strings.SplitSeq(l.Server, ",") {
		u, err := url.Parse(strings.TrimSpace(text))
		valid := err == nil && u.Host != "" &&
			slices.Contains([]string{"http", "https", "nats", "tls"}, u.Scheme)
		l.require("server", valid,
			"is none of http://, https://, nats:// and tls:// with host and port, such as http://127.0.0.1:8086")
		allNATS = allNATS && valid && (u.Scheme == "nats" || u.Scheme == "tls")
	}

	l.require("tokenFile", l.TokenFile == "" || l.Credentials == "",
		"is set, and so is credentials: set only one of them")
	l.require("credentials", l.Credentials == "" || allNATS, "is for NATS servers only")
	l.require("tls.key", (l.TLS.Key == "") == (l.TLS.Cert == ""), "goes together with tls.cert")
}

// checkCandidate validates the settings that the journal stores when the
// candidate joins.
func (l *loader) checkCandidate() {
	l.requireOneOf("election", l.Election, policy.External, policy.Managed)
	l.require("components", len(l.Components) > 0, "is missing; it lists what the candidate may lead")
	l.require("address", l.Address != "" || (l.Election != policy.Managed && !l.hasRole()),
		"is missing; it is where clients find the leader")

	// The journal has the rules for names and labels. Apply them by validating
	// a sample join event, and map its fields back to the keys of the file.
	join := journal.Event{
		ID:     "agent",
		Source: "candidate/agent",
		Group:  l.Group,
		Time:   time.Unix(0, 0),
		Data: &journal.Join{
			Candidate:   l.Candidate,
			Incarnation: "agent",
			Components:  l.Components,
			Address:     l.Address,
			Priority:    l.Priority,
			Labels:      l.Labels,
		},
	}
	for _, err := range errtext.Split(join.Validate()) {
		field, ok := errors.AsType[*journal.FieldError](err)
		switch {
		case !ok:
			l.Fail("candidate", "%s", err)
		case field.Field == "subject":
			l.Fail("group", "%s", field.Problem)
		case field.Field == "data.components" && len(l.Components) == 0:
			// The missing components were reported above.
		default:
			l.Fail(strings.TrimPrefix(field.Field, "data."), "%s", field.Problem)
		}
	}
}

// checkHooks checks that the file has the hooks that its kind of election
// needs, and none that would never be called.
func (l *loader) checkHooks() {
	managed := l.Election == policy.Managed
	hooks := []struct {
		name              string
		action            *Action
		required, allowed bool
	}{
		{name: "onYield", action: &l.Hooks.OnYield, required: !managed && !l.hasRole(), allowed: true},
		{name: "onFit", action: &l.Hooks.OnFit, required: false, allowed: !managed},
		{name: "onGranted", action: &l.Hooks.OnGranted, required: managed, allowed: managed},
		{name: "onRevoked", action: &l.Hooks.OnRevoked, required: managed, allowed: managed},
	}

	for _, h := range hooks {
		key := "hooks." + h.name
		switch isSet := h.action.isSet(); {
		case !isSet && h.required:
			l.Fail(key, "is missing; set http or command, since election is %s", l.Election)
		case !isSet && l.IsSet(key):
			l.Fail(key, "has neither http nor command")
		case isSet && !h.allowed:
			l.Fail(key, "has no use where election is %s", l.Election)
		case isSet:
			l.checkAction(key, h.action)
		}
	}
}

// checkAction validates the action of a hook, and sets its defaults.
func (l *loader) checkAction(key string, a *Action) {
	if !l.IsSet(key + ".timeout") {
		a.Timeout = defaultHookTimeout
	}
	l.require(key+".timeout", 0 < a.Timeout && a.Timeout <= policy.Duration(time.Hour),
		"%s is not between 0s and 1h", a.Timeout)

	if a.HTTP.URL == "" {
		err := program.Find(a.Command)
		l.require(key+".command", err == nil, "%v", err)
		return
	}

	l.require(key, len(a.Command) == 0, "has http and command; set only one of them")
	u, err := url.Parse(a.HTTP.URL)
	isHTTP := err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
	l.require(key+".http.url", isHTTP,
		"%q is not a URL such as http://127.0.0.1:8090/yield", redact.Secrets(redact.Servers(a.HTTP.URL)))
	if a.HTTP.Method == "" {
		a.HTTP.Method = "POST"
	}
	l.requireOneOf(key+".http.method", a.HTTP.Method, "POST", "PUT")
}

// setProbe sets the disk test before each renewal of the lease. By default it
// writes to the directories of those health checks that write.
func (l *loader) setProbe() {
	paths := l.Probe.Paths
	if l.Probe.Off {
		l.require("probe.paths", len(paths) == 0, "is set, and off is true")
		return
	}

	for _, c := range l.Checks {
		if c.Kind == "disk" && c.Settings.WriteProbe && !l.IsSet("probe.paths") {
			paths = append(paths, c.Settings.Paths...)
		}
	}
	if len(paths) == 0 {
		l.Fail("probe.paths", "is missing, and no check writes to a disk: name the directories that the leader's work writes to, "+
			"so that the lease expires if they hang; or set probe: {off: true}")
		return
	}

	slices.Sort(paths)
	probe, err := health.Disk{Paths: slices.Compact(paths)}.Probe()
	l.require("probe.paths", err == nil, "%v", err)
	l.probe = probe
}

// environment returns variables as NAME=value, sorted by name.
func environment(variables map[string]string) []string {
	var env []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		env = append(env, fmt.Sprintf("%s=%s", name, variables[name]))
	}
	return env
}
