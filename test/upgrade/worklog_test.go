//go:build faults && linux

package upgrade_test

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A worker prints a line for each step of its work, or one at each end of a term. The Go example does not print its name.
var (
	stepLine  = regexp.MustCompile(`(?P<holder>\S+) works (?:in epoch|at revision) (?P<epoch>\d+)`)
	beginLine = regexp.MustCompile(`(?:(?P<holder>\S+) begins (?P<component>\S+)|billing) in epoch (?P<epoch>\d+)`)
	endLine   = regexp.MustCompile(`(?m)^(?P<holder>\S+) ends (?P<component>\S+)$|^[\d/]+ [\d:]+ stopped: `)
)

// term is a time of work, by the worker's own account.
type term struct {
	holder   string // empty if it does not say
	epoch    uint64
	lastLine int
	isOpen   bool // it has announced its begin, and not its end
}

// workLog follows the output of all replicas of a service. They append to one file, so its lines are in their true order.
type workLog struct {
	component string // of the lines that name none
	terms     map[string][]term
	lines     int
	size      int // of the lines that were read
}

func newWorkLog(component string) *workLog {
	return &workLog{component: component, terms: map[string][]term{}}
}

// follow takes the whole log so far, and fails if two terms overlap or an epoch does not rise.
func (l *workLog) follow(log string) error {
	for line := range strings.Lines(log[l.size : strings.LastIndexByte(log, '\n')+1]) {
		l.lines, l.size = l.lines+1, l.size+len(line)
		if err := l.note(line); err != nil {
			return fmt.Errorf("line %d, %q: %w", l.lines, line, err)
		}
	}
	return nil
}

func (l *workLog) note(line string) error {
	if component, t, ok := l.parse(stepLine, line); ok {
		return l.work(component, t)
	}
	if component, t, ok := l.parse(beginLine, line); ok {
		t.isOpen = true
		return l.work(component, t)
	}
	// An agent also calls onRevoked when it starts as a standby.
	if component, t, ok := l.parse(endLine, line); ok && l.newest(component).holder == t.holder {
		l.newest(component).isOpen = false
	}
	return nil
}

func (l *workLog) parse(pattern *regexp.Regexp, line string) (component string, t term, ok bool) {
	fields := map[string]string{}
	for i, text := range pattern.FindStringSubmatch(line) {
		fields[pattern.SubexpNames()[i]] = text
	}
	epoch, _ := strconv.ParseUint(fields["epoch"], 10, 64) // an end has none
	return cmp.Or(fields["component"], l.component), term{holder: fields["holder"], epoch: epoch, lastLine: l.lines}, len(fields) > 0
}

func (l *workLog) work(component string, t term) error {
	switch former := l.newest(component); {
	case t.holder == former.holder && t.epoch == former.epoch:
		*former = t
	case former.isOpen:
		return fmt.Errorf("%s still works in epoch %d", former.holder, former.epoch)
	case t.epoch <= former.epoch:
		return fmt.Errorf("%s has already worked in epoch %d", former.holder, former.epoch)
	default:
		l.terms[component] = append(l.terms[component], t)
	}
	return nil
}

// newest returns a component's last term, or an empty one.
func (l *workLog) newest(component string) *term {
	if terms := l.terms[component]; len(terms) > 0 {
		return &terms[len(terms)-1]
	}
	return &term{}
}

func TestJudgeOfTheWork(t *testing.T) {
	const goBegins, goEnds = "2027/01/08 17:00:00 billing in epoch ", "2027/01/08 17:00:01 stopped: yield\n"
	for log, want := range map[string]string{
		"1.0 a works in epoch 4\n1.1 a works in epoch 4\n1.2 b works in epoch 7\n1.3 a works in epo": "",
		"1.0 a works in epoch 4\n1.1 b works in epoch 7\n1.2 a works in epoch 4\n":                   "b has already worked in epoch 7",
		"1.0 a works at revision 4\n1.1 b works at revision 4\n":                                     "a has already worked in epoch 4",
		"a begins s1 in epoch 4\nb begins s2 in epoch 3\na ends s1\nb begins s1 in epoch 7\n":        "",
		"a begins s1 in epoch 4\nb ends s1\na ends s2\nb begins s1 in epoch 7\n":                     "a still works in epoch 4",
		goBegins + "4\n" + goEnds + goBegins + "7\n":                                                 "",
		goBegins + "4\n" + goBegins + "7\n" + goEnds:                                                 "still works in epoch 4",
	} {
		if err := newWorkLog("job").follow(log); want == "" {
			require.NoError(t, err, log)
		} else {
			require.ErrorContains(t, err, want, log)
		}
	}
}
