package program

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// firstProgram matches the start of a shell command, unless escapes or substitutions leave a doubt where its variables end.
var firstProgram = regexp.MustCompile(`^\s*(?:(?:exec|env|\w+=(?:[\w./:@,+$-]*|'[^']*'|"[^"\\(\x60]*"))\s+)*([\w./+-]+)(?:[\s;]|$)`)

// name returns what errors call the program. For a shell that is the program which it is
// told to run. The arguments and variables are left out, because they may be secrets.
func (p Program) name() string {
	isShell := slices.Contains([]string{"sh", "bash", "dash", "cmd"}, filepath.Base(p.Command[0]))
	if !isShell || len(p.Command) < 3 || (p.Command[1] != "-c" && p.Command[1] != "/c") {
		return p.Command[0]
	}
	switch found := firstProgram.FindStringSubmatch(p.Command[2]); {
	case found == nil || Find(found[1:]) != nil: // such as a keyword of the shell
		return p.Command[0]
	case strings.ContainsAny(strings.TrimSpace(p.Command[2]), ";|&\n"):
		return found[1] + " ..." // a later program may be the one that has failed
	default:
		return found[1]
	}
}
