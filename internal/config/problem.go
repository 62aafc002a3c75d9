package config

import (
	"fmt"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

// Problem is one error in a configuration.
type Problem struct {
	// From is the position in the file, or the name of the variable or
	// flag. It is empty for a default value.
	From string
	Key  string // key as in the file, such as nats.listen or groups[2].policy.flapping
	Text string // description of the problem and its solution
}

// Error returns the position, the key and the description, in one line. It
// hides a token that the description quotes.
func (p *Problem) Error() string {
	text := p.Text
	if p.Key != "" {
		text = p.Key + ": " + text
	}
	if p.From != "" {
		text = p.From + ": " + text
	}
	return redact.Tokens(text)
}

// Problems are all errors in a configuration.
type Problems []*Problem

// Error returns a single problem in one line. If there are several, it returns
// their number, and a line for each.
func (p Problems) Error() string {
	if len(p) == 1 {
		return p[0].Error()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d problems", len(p))
	for _, problem := range p {
		b.WriteString("\n  " + problem.Error())
	}
	return b.String()
}
