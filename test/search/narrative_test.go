package search

import (
	"fmt"
	"strings"
	"time"
)

// narrative tells a schedule in numbered sentences. It leaves out rounds that change nothing, such as heartbeats.
type narrative struct {
	told, round []string
}

func (n *narrative) add(at time.Duration, sentence string) {
	n.round = append(n.round, fmt.Sprintf("%7.3f s  %s", at.Seconds(), sentence))
}

// amend adds to the last sentence.
func (n *narrative) amend(words string) { n.round[len(n.round)-1] += words }

func (n *narrative) endRound(hasChanged bool) {
	if hasChanged {
		n.told = append(n.told, n.round...)
	}
	n.round = nil
}

func (n *narrative) String() string {
	var text strings.Builder
	for i, sentence := range n.told {
		fmt.Fprintf(&text, "%4d. %s.\n", i+1, sentence)
	}
	return text.String()
}
