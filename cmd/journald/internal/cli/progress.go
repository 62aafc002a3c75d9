package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// progressInterval is the time between two lines of progress without a
// terminal.
const progressInterval = 10 * time.Second

// Progress reports on standard error how far a command has read the journal. On
// a terminal it draws a bar with the rate and the remaining time. Elsewhere, as
// in a CI log, it prints a line every progressInterval. It is not safe for
// concurrent use.
type Progress struct {
	out   io.Writer
	task  string
	total func() uint64
	bar   *progressbar.ProgressBar // progress bar; nil if there is no terminal

	startedAt  time.Time
	lastLineAt time.Time // when the last line was printed
	first      uint64    // first sequence reported, from which the rate is measured
	Done       uint64    // latest sequence reported
}

// NewProgress starts the progress of a task, which is described by a noun. The
// function total returns the number of records, or 0 while it is unknown.
func (p *Process) NewProgress(task string, total func() uint64) *Progress {
	report := &Progress{
		out:        p.Err,
		task:       task,
		total:      total,
		startedAt:  time.Now(),
		lastLineAt: time.Now(),
	}

	// Unwrap the redacting writer to find out whether it leads to a terminal.
	out := p.Err
	if r, ok := out.(redact.Writer); ok {
		out = r.W
	}
	if f, ok := out.(*os.File); ok && term.IsTerminal(int(f.Fd())) { //nolint:gosec // a descriptor fits
		report.bar = progressbar.NewOptions64(-1,
			progressbar.OptionSetWriter(out),
			progressbar.OptionSetDescription(task),
			progressbar.OptionShowCount(),
			progressbar.OptionShowIts(),
			progressbar.OptionSetItsString("records"),
			progressbar.OptionThrottle(100*time.Millisecond),
			progressbar.OptionClearOnFinish(),
			progressbar.OptionSetWidth(20),
			progressbar.OptionUseANSICodes(p.Env("NO_COLOR") == ""))
	}
	return report
}

// Update sets the last completed record, and prints the progress if it is due.
// Call it for each batch of records.
func (p *Progress) Update(sequence uint64) {
	p.Advance(sequence)
	p.Print()
}

// Advance sets the last finished record. It is so fast that it can be called
// for each record.
func (p *Progress) Advance(sequence uint64) {
	if p.first == 0 {
		p.first = sequence
	}
	p.Done = sequence
}

// Print prints the progress if it is due.
func (p *Progress) Print() {
	if p.bar != nil {
		if total := p.total(); total > 0 && p.bar.GetMax64() != int64(total) { //nolint:gosec // below 2^53
			p.bar.ChangeMax64(int64(total)) //nolint:gosec // below 2^53
		}
		_ = p.bar.Set64(int64(p.Done)) //nolint:gosec // an error of the terminal must not stop the task
		return
	}
	if now := time.Now(); now.Sub(p.lastLineAt) >= progressInterval {
		p.lastLineAt = now
		fmt.Fprintln(p.out, p.text(now))
	}
}

// text returns the progress as a line.
func (p *Progress) text(now time.Time) string {
	elapsedSeconds := now.Sub(p.startedAt).Seconds()
	rate := float64(p.Done-p.first) / max(elapsedSeconds, 1e-3)
	text := fmt.Sprintf("%s: record %d", p.task, p.Done)
	if total := p.total(); total >= p.Done && p.Done > 0 {
		left := time.Duration(float64(total-p.Done) / max(rate, 1) * float64(time.Second))
		text += fmt.Sprintf(" of %d (%d %%), %.0f records/s, %s left",
			total, 100*p.Done/total, rate, FormatDuration(left))
	} else {
		text += fmt.Sprintf(", %.0f records/s", rate)
	}
	return text
}

// Clear removes the bar. It may be called twice.
func (p *Progress) Clear() {
	if p.bar != nil {
		_ = p.bar.Clear() // see print
		p.bar = nil
	}
}

// NotResumable is the resume command of a task that can only start over.
const NotResumable = ""

// Finish ends the report, and returns the error that the task should
// return. That is err itself, unless the task failed after ctx was canceled. In
// that case it prints how far the task got and resumeCommand, if not empty, and
// returns a cancellation that is marked as already reported.
func (p *Progress) Finish(ctx context.Context, err error, resumeCommand string) error {
	p.Clear()
	if err == nil || ctx.Err() == nil {
		return err
	}
	fmt.Fprintf(p.out, "Interrupted: %s is complete up to record %d.\n", p.task, p.Done)
	if resumeCommand != "" {
		fmt.Fprintf(p.out, "To continue:\n  %s\n", resumeCommand)
	}
	return errors.Join(context.Canceled, ErrReported)
}
