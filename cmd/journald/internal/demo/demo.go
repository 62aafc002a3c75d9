// Package demo shows journald's main job and a failover between real processes,
// and simulates two leadership incidents. For an incident it prints side by side
// the leader of the system alone, and that of the system with journald's plug-in.
// The journal is always a real one.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// ErrOutcome is returned if a simulation does not behave as its narration says.
// Each step checks its own result, so a demo can't tell a false story.
var ErrOutcome = errors.New("the outcome is not the one that the demo claims")

const (
	width       = 80 // of a line of output
	columnWidth = 30 // of the left column in a comparison
)

// stepPrinter narrates a demo as numbered steps, each followed by a small table
// of the resulting state.
type stepPrinter struct {
	out   io.Writer
	steps int // number of steps printed so far
}

func (s *stepPrinter) printText(format string, args ...any) {
	fmt.Fprintln(s.out, wrap(fmt.Sprintf(format, args...), ""))
}

// printEnd prints the last lines.
func (s *stepPrinter) printEnd(text string) { fmt.Fprintln(s.out, "\n"+wrap(text, "")) }

func (s *stepPrinter) printRow(label, left, right string) {
	line := fmt.Sprintf("    %-14s%-*s%s", label, columnWidth, left, right)
	fmt.Fprintln(s.out, strings.TrimRight(line, " "))
}

func (s *stepPrinter) printStep(format string, args ...any) {
	s.steps++
	text := fmt.Sprintf("%d. ", s.steps) + fmt.Sprintf(format, args...)
	fmt.Fprintln(s.out, "\n"+wrap(text, "   "))
}

// printExplanation prints the answer of `journald why`.
func (s *stepPrinter) printExplanation(
	ctx context.Context, journal *localJournal, component string,
) error {
	answer, err := journal.why(ctx, component)
	if err != nil {
		return err
	}
	fmt.Fprint(s.out, "\nThe journal of this demo explains the leader, as `journald why` does.\n\n")
	for _, line := range answer.Lines(answer.AsOf, false) {
		s.printText("%s", line)
	}
	return nil
}

// wrap breaks text into lines of at most width characters. All lines but the
// first begin with indent.
func wrap(text, indent string) string {
	var b strings.Builder
	column := 0
	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
		case column+1+len(word) > width:
			b.WriteString("\n" + indent)
			column = len(indent)
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += len(word)
	}
	return b.String()
}
