package keys

import (
	"fmt"
	"net/url"
	"strings"
)

// escape returns the name of a component for the name of an election. It
// percent-encodes the characters that components can't have.
func escape(election string) string {
	var b strings.Builder
	for i := range len(election) {
		c := election[i]
		isAlphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if isAlphanumeric || strings.IndexByte("._-:/%", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// unescape is the reverse of escape. That keeps a percent sign, so the result is only the likeliest name.
func unescape(component string) string {
	if name, err := url.PathUnescape(component); err == nil && escape(name) == component {
		return name
	}
	return component
}
