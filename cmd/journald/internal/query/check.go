package query

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/shell"
)

// Exit codes of `journald check`, the same as for a Nagios plugin.
const (
	CheckOK = iota
	CheckWarning
	CheckCritical
	CheckUnknown
)

// checkCommand implements `journald check`, a one-shot probe for monitoring
// systems. It collects the server's failed readiness checks and active alerts
// as concerns, and exits with the severity of the worst one.
//
// Unlike other commands it uses the exit codes of Nagios. Usage errors are
// therefore mapped to CheckUnknown: their usual code, 2, would mean critical.
type checkCommand struct {
	*cli.Remote
	format string
}

// CheckReport is the result of a check.
type CheckReport struct {
	State      string    `json:"state"` // ok, warning, critical or unknown
	Components int       `json:"components"`
	Led        int       `json:"led"` // number of components with a confirmed leader
	Concerns   []concern `json:"concerns"`
	Muted      []concern `json:"muted,omitempty"`  // the mutes and what they hold back, which don't count for State
	Upgrade    string    `json:"upgrade,omitzero"` // reminds of an unfinished one, which is no concern
	Epochs     string    `json:"epochs,omitzero"`  // tells that they are ahead of the clock, which is none either

	code int // State as an exit code; set by summarize
}

// concern is a problem: an active alert or a failed readiness check.
type concern struct {
	State string `json:"state"`
	Name  string `json:"name"`           // name of the alert or the readiness check
	About string `json:"about,omitzero"` // GROUP or GROUP/COMPONENT; empty for journald itself
	Says  string `json:"says"`

	code int // State as an exit code
}

func newCheck(r *cli.Remote) *cobra.Command {
	k := &checkCommand{Remote: r}
	c := &cobra.Command{
		Use:   "check [GROUP]",
		Short: "Report readiness and active alerts, for monitoring",
		Long: "Report whether journald is ready, and the active alerts of a group or of all groups.\n" +
			"It warns of an unreachable member, a missing copy, a disconnected observer, a paused group, and\n" +
			"a leader or a standby that can't work. It is critical if no instance\n" +
			"is active, if no lease can be renewed, or if the journal is full.\n" +
			"The severity of an alert is that of the rules for Prometheus in deploy/. What `journald mute`\n" +
			"holds back is listed, but does not change the exit code.\n\n" +
			"Exit codes, as for a Nagios plugin:\n" +
			"  0  OK\n" +
			"  1  warning\n" +
			"  2  critical, or journald does not answer\n" +
			"  3  unknown: the call was wrong",
		Example:           "  journald check\n  journald check flink-prod -o nagios",
		ValidArgsFunction: cli.CompleteGroupOrComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return unknownResult(fmt.Errorf("%q is one argument too many", args[1]))
			}
			group, component, _ := strings.Cut(strings.Join(args, ""), "/")
			if component != "" {
				return unknownResult(fmt.Errorf("check takes a whole group, so run `%s`", shell.Command("journald check", group)))
			}
			return k.run(c.Context(), group)
		},
	}

	c.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return unknownResult(err) })
	c.Flags().StringVarP(&k.format, "output", "o", "text", strings.Join(checkFormats(), ", ")+", "+cli.JSONPathFormat)
	cli.CompleteFlag(c, "output", cobra.FixedCompletions(checkFormats(), cli.NoFileCompletion))
	return c
}

func checkFormats() []string { return []string{"text", "nagios", "json", "yaml"} }

// unknownResult gives an error the exit code for an unknown state.
func unknownResult(err error) error {
	if err == nil {
		return nil
	}
	return &cli.ExitError{Code: CheckUnknown, Err: err}
}

func (k *checkCommand) run(ctx context.Context, group string) error {
	out, err := cli.NewPrinterOf(k.Out, k.format, checkFormats())
	if err != nil {
		return unknownResult(err)
	}

	ctx, cancel := context.WithTimeout(ctx, k.Timeout)
	defer cancel()

	report, err := k.collect(ctx, group)
	if errors.Is(ctx.Err(), context.Canceled) {
		return context.Cause(ctx)
	}
	if err != nil {
		// A failed request is a result too, and is printed as a report.
		report = &CheckReport{
			Concerns: []concern{{
				Name: api.FindingJournald,
				Says: redact.URLs(err.Error()),
				code: checkCodeOf(ctx, err),
			}},
		}
	}

	report.summarize()
	if err := report.print(out); err != nil {
		return unknownResult(err)
	}
	if report.code == CheckOK {
		return nil
	}
	return &cli.ExitError{Code: report.code, Err: cli.ErrReported}
}

// checkCodeOf returns the exit code for a failed request. It is critical if
// journald does not answer, and unknown if journald refused the request.
func checkCodeOf(ctx context.Context, err error) int {
	switch cli.ExitCode(ctx, err) {
	case cli.ExitUnreachable, cli.ExitTimeout:
		return CheckCritical
	}
	return CheckUnknown
}

// collect asks the server for failed readiness checks and active alerts.
func (k *checkCommand) collect(ctx context.Context, group string) (*CheckReport, error) {
	concerns, err := k.readiness(ctx)
	if err != nil {
		return nil, err
	}
	report, list := &CheckReport{}, &findings.List{}
	for _, c := range concerns {
		switch c.Name {
		case api.UpgradeCheck:
			report.Upgrade = c.Detail
		case api.EpochsCheck:
			report.Epochs = c.Detail
		}
	}

	query := cli.FilterQuery(group, cli.AnyComponent, cli.AnyKind)
	query.Set("all", "true")
	err = k.Get(ctx, "/v1/findings?"+query.Encode(), list)
	if err != nil && !slices.ContainsFunc(concerns, func(c api.Concern) bool { return c.Severity == api.Critical }) {
		return nil, err
	}
	if err != nil { // the instance's own faults tell why it can't list the groups
		list = &findings.List{}
		report.Concerns = []concern{{Name: api.FindingJournald, Says: redact.URLs(err.Error()), code: checkCodeOf(ctx, err)}}
	}
	report.Components, report.Led = list.Components, list.Led
	isInConcerns := func(f findings.Finding) bool { return f.Group == "" && f.Name != findings.Refused }
	list.Findings = slices.DeleteFunc(list.Findings, isInConcerns)
	list.AddOwn(concerns...)
	list.Sort()
	for i := range list.Findings {
		report.Concerns = append(report.Concerns, concernOf(&list.Findings[i]))
	}
	for i := range list.Muted {
		report.Muted = append(report.Muted, concernOf(&list.Muted[i]))
	}
	return report, nil
}

func concernOf(f *findings.Finding) concern {
	c := concern{State: f.Severity, Name: f.Name, About: f.About(), Says: f.Says, code: CheckWarning}
	switch {
	case f.Severity == api.Critical:
		c.code = CheckCritical
	case f.Name == findings.Muted:
		c.State, c.code = stateName(CheckOK), CheckOK
	}
	return c
}

// readiness returns the checks in the server's /readyz output.
// Each line there has the form "MARK name: detail", where "[-]" marks a critical fault
// and "[!]" a warning.
func (k *checkCommand) readiness(ctx context.Context) (concerns []api.Concern, err error) {
	// k.get can't be used: the body is plain text, and is needed even if the
	// status is an error.
	request, err := k.Request(ctx, http.MethodGet, "/readyz?verbose", nil)
	if err != nil {
		return nil, err
	}

	client, err := k.HTTPClient()
	if err != nil {
		return nil, err
	}

	response, err := client.Do(request)
	if err != nil {
		return nil, k.RequestError(ctx, err)
	}
	defer response.Body.Close()

	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		return nil, cli.UnreachableError(fmt.Errorf("read the answer of %s: %w", k.Server, err))
	}

	// A server that is starting has no checks yet.
	if reason, ok := strings.CutPrefix(string(text), "not ready: waiting for "); ok {
		return nil, cli.UnreachableError(fmt.Errorf("starting, and waiting for %s", strings.TrimSpace(reason)))
	}

	// The check named fold tells journald from other servers with a /readyz.
	if !strings.Contains(string(text), "] fold: ") {
		return nil, cli.UnreachableError(fmt.Errorf(
			"%s answered %s, which is not an answer of journald; check --server",
			k.Server, response.Status))
	}

	// A single instance that has started with a wrong clock has nothing else to compare it with.
	if at, err := http.ParseTime(response.Header.Get("Date")); err == nil && time.Until(at).Abs() > api.MaxClockSkew {
		says := api.DescribeSkew("journald", time.Until(at), "this machine") + api.ClockAdvice
		concerns = append(concerns, api.Concern{Name: api.FindingClock, Severity: api.Warning, Detail: says})
	}
	for line := range strings.Lines(string(text)) {
		mark, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		name, detail, _ := strings.Cut(rest, ": ")
		severity := map[string]string{"[-]": api.Critical, "[!]": api.Warning}[mark]
		concerns = append(concerns, api.Concern{Name: name, Severity: severity, Detail: detail})
	}
	return concerns, nil
}

// summarize gives the report the state of its first problem, which is the worst.
func (r *CheckReport) summarize() {
	for i := range r.Concerns {
		r.Concerns[i].State = stateName(r.Concerns[i].code)
	}
	if len(r.Concerns) > 0 {
		r.code = r.Concerns[0].code
	}
	r.State = stateName(r.code)
}

func stateName(code int) string { return []string{"ok", "warning", "critical", "unknown"}[code] }

func (r *CheckReport) print(out *cli.Printer) error {
	switch out.Format {
	case "json":
		return out.JSON(r)
	case "yaml":
		return out.YAML(r)
	}

	var text strings.Builder
	if out.Format == "nagios" {
		text.WriteString("JOURNALD ")
	}

	text.WriteString(strings.ToUpper(r.State) + " - " + r.summary())
	if out.Format == "nagios" && r.code != CheckUnknown {
		fmt.Fprintf(&text, " | components=%d led=%d alerts=%d", r.Components, r.Led, len(r.Concerns))
	}

	text.WriteByte('\n')
	if len(r.Concerns) > 1 { // if there is only one problem, the first line already has it
		for _, c := range r.Concerns {
			text.WriteString(c.State + ": " + c.text() + "\n")
		}
	}
	for _, c := range r.Muted {
		text.WriteString(mutedLine(c))
	}
	for _, note := range []string{r.Upgrade, r.Epochs} {
		if note != "" {
			text.WriteString("note: " + cli.Printable(note) + "\n")
		}
	}
	if _, err := io.WriteString(out.Out, text.String()); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

// summary returns the report in one line.
func (r *CheckReport) summary() string {
	if len(r.Concerns) == 0 {
		alerts := "no alerts"
		if slices.ContainsFunc(r.Muted, func(c concern) bool { return c.Name != findings.Muted }) {
			alerts = "only muted alerts"
		}
		return fmt.Sprintf("%d of %s with a confirmed leader, %s", r.Led, cli.Plural(r.Components, "component"), alerts)
	}
	text := r.Concerns[0].text()
	if more := len(r.Concerns) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	return text
}

// mutedLine describes a mute, or a concern that one holds back.
func mutedLine(c concern) string {
	if c.Name == findings.Muted {
		return "note: " + oneLine(c.About+" is "+c.Says) + "\n"
	}
	return "muted: " + c.text() + "\n"
}

// text describes the concern in one line.
func (c *concern) text() string {
	text := c.Name + ": " + c.Says
	if c.About != "" {
		text = c.Name + " of " + c.About + ": " + c.Says
	}
	return oneLine(text)
}

// oneLine also replaces "|", which starts the performance data in the output of a Nagios plugin.
func oneLine(text string) string {
	return strings.ReplaceAll(cli.Printable(cli.OneLine(text)), "|", "/")
}
