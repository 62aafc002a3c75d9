package redact

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// secretVariable matches NAME=value. A shorter value would also be found where it is not meant.
	secretVariable = regexp.MustCompile(`(?is)^\w*(?:pass|passw(?:or)?d|passphrase|secret|token|apikey|_key|_pwd?|_auth)=(.{6,})$`)
	// pathOfSecret matches the value of a variable such as TLS_KEY.
	pathOfSecret = regexp.MustCompile(`^/[a-z0-9_./-]+$`)
)

// Variables hides the values of those variables whose names mark them as secrets, wherever a text has them.
// It includes [Secrets], since a value may also be the word by which that finds another secret.
func Variables(text string, environment []string) string {
	var values []string
	for _, variable := range environment {
		_, value, _ := strings.Cut(variable, "=")
		if strings.Contains(text, value) && secretVariable.MatchString(variable) && !pathOfSecret.MatchString(value) {
			values = append(values, value)
		}
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // one may be part of another
	for _, value := range values {
		if strings.ContainsAny(value, " \t\n,;&'\"") { // Secrets would hide only a part of it
			text = strings.ReplaceAll(text, value, mask)
		}
	}
	text = Secrets(text)
	for _, value := range values {
		text = strings.ReplaceAll(text, value, mask)
	}
	return text
}
