package why

import "strings"

// Summary returns the sentences of an answer about the leader and the downtime,
// for a message that has no room for the rest.
func (a *Answer) Summary() string {
	var sentences []string
	for _, p := range a.Points {
		if p.About == "leader" || p.About == "downtime" {
			sentences = append(sentences, p.Says)
		}
	}
	return strings.Join(sentences, " ")
}
