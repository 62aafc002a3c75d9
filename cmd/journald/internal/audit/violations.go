package audit

import (
	"fmt"
	"io"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay/verify"
)

// violationPrinter renders the findings of `journald verify`, such as an
// altered record or a decision that broke a rule. An audit can take long, so
// each violation is printed as soon as it is added. Only -o json, which is a
// single document, buffers them until printSummary.
type violationPrinter struct {
	out      io.Writer
	format   string
	count    int
	buffered []verify.Violation // for -o json
}

func (p *violationPrinter) add(v verify.Violation) {
	p.count++
	switch p.format {
	case "json":
		p.buffered = append(p.buffered, v)
	case "jsonl":
		_ = cli.WriteJSON(p.out, v, "\n") // there is nowhere left to report the error
	default:
		if p.count == 1 {
			fmt.Fprintf(p.out, "%-10s  %-8s  %s\n", "SEQUENCE", "RULE", "WHAT")
		}
		fmt.Fprintf(p.out, "%-10d  %-8s  %s\n",
			v.Sequence, v.Rule, cli.Printable(violationPrefix(v)+v.Detail))
	}
}

// violationPrefix returns the beginning of the line about a violation: the
// group or component that it concerns.
func violationPrefix(v verify.Violation) string {
	text := v.Kind
	if v.About != "" {
		text += " of " + v.About
	}
	if text == "" {
		return ""
	}
	return text + ": "
}

// comparisonCounts has the number of snapshots and targets that were compared.
type comparisonCounts struct {
	Snapshots int `json:"snapshots"` // snapshots that were compared with the journal
	Targets   int `json:"targets"`   // targets that were compared with the view
	Unread    int `json:"unread"`    // unreadable targets
}

// VerifyReport is the result as JSON.
type VerifyReport struct {
	Summary verify.Summary `json:"summary"`
	comparisonCounts
	Violations []verify.Violation `json:"violations"`
}

// printSummary prints the summary. The returned error has the exit code. A
// violation is worse than a target that can't be read.
func (p *violationPrinter) printSummary(
	messages io.Writer, sum verify.Summary, counts comparisonCounts,
) error {
	sum.Violations = p.count
	switch p.format {
	case "json":
		report := VerifyReport{
			Summary:          sum,
			comparisonCounts: counts,
			Violations:       append([]verify.Violation{}, p.buffered...),
		}
		out := &cli.Printer{Out: p.out}
		if err := out.JSON(report); err != nil {
			return err
		}
	case "jsonl":
		report := VerifyReport{Summary: sum, comparisonCounts: counts}
		if err := cli.WriteJSON(p.out, report, "\n"); err != nil {
			return err
		}
	}

	fmt.Fprintln(messages, verifySummary(&sum, counts))
	switch {
	case p.count > 0:
		return cli.NegativeAnswer(cli.ErrReported)
	case counts.Unread > 0:
		return cli.UnreachableError(cli.ErrReported)
	}
	return nil
}

// verifySummary returns the closing line of the audit: the number of
// violations, the extent of the checks, and anything that could not be checked.
// Most counts are omitted if they are zero.
func verifySummary(sum *verify.Summary, counts comparisonCounts) string {
	text := "No violations: "
	switch {
	case sum.Violations == 0 && counts.Unread > 0:
		text = "No known violations: "
	case sum.Violations == 1:
		text = "1 violation: "
	case sum.Violations > 1:
		text = fmt.Sprintf("%d violations: ", sum.Violations)
	}

	text += cli.Plural(sum.Records, "record")
	if !sum.Until.IsZero() {
		text += " until " + sum.Until.UTC().Format(time.RFC3339)
	}
	if sum.Decisions > 0 {
		text += ", " + cli.Plural(sum.Decisions, "decision")
	}
	if sum.Void > 0 {
		text += fmt.Sprintf(", %d more without effect, since they were outdated", sum.Void)
	}
	if sum.Claims+sum.Unchecked+sum.OtherView > 0 {
		text += ", compared with " + cli.Plural(sum.Claims, "recorded hash value")
	}

	if sum.Unchecked > 0 {
		text += fmt.Sprintf(
			" (%d more can't be compared: "+
				"standard input can't be read twice, or records are redacted)",
			sum.Unchecked)
	}
	if sum.OtherView > 0 {
		text += fmt.Sprintf(" (%d more are of another version of the view, and not compared)",
			sum.OtherView)
	}
	if counts.Snapshots > 0 {
		text += ", " + cli.Plural(counts.Snapshots, "snapshot")
	}
	if counts.Targets > 0 {
		text += ", " + cli.Plural(counts.Targets, "target")
	}
	if counts.Unread > 0 {
		text += "; " + cli.Plural(counts.Unread, "target") + " can't be read"
	}
	if sum.Signed > 0 {
		text += "; " + cli.Plural(sum.Signed, "record") + " signed by the author"
	}
	if sum.Invalid > 0 {
		text += "; " + cli.Plural(sum.Invalid, "record") + " can't be read as events"
	}
	if sum.Repeated > 0 {
		text += "; " + cli.Plural(sum.Repeated, "record") + " repeated"
	}
	if sum.Redacted > 0 {
		text += "; " + cli.Plural(sum.Redacted, "record") + " redacted, so their content can't be checked"
	}
	if sum.Records == 0 || sum.View == "" {
		return text // without the first records there is no view
	}
	return text + fmt.Sprintf(". Root %s, view %.12s", sum.Root, sum.View)
}
