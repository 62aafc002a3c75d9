package foreign

import (
	"bytes"
	"regexp"
)

// HeadSize is the number of bytes from the start of a file that [Kind] needs.
const HeadSize = 64 << 10

// Kind guesses the format of a log from its first bytes, which may be
// compressed. It returns "k8s-audit", "patroni-history", or "" for any other
// file.
func Kind(head []byte) string {
	in, err := openText(bytes.NewReader(head))
	if err != nil {
		return ""
	}
	text, _ := in.Peek(HeadSize) // an error is expected, since head is cut off
	switch {
	case bytes.HasPrefix(text, []byte(`{"journald":`)):
		return "" // an exported journal, even if it mentions audit events
	case isAudit(text):
		return "k8s-audit"
	case historyStart.Match(text):
		return "patroni-history"
	}
	return ""
}

// historyStart matches the first timeline in a history of Patroni, which may
// follow the key that etcdctl prints.
var historyStart = regexp.MustCompile(`^(?:/\S*\n)?\s*\[\s*(?:\[\s*\d+\s*,\s*\d+\s*,\s*"|\{\s*"TL")`)
