package redact

import (
	"os"
	"regexp"
	"slices"
	"strings"
)

// tokenPattern matches secrets by their own form. It also matches the start of
// one, since the text may have been cut. The submatch is the text before it.
var tokenPattern = regexp.MustCompile(
	// A private key in PEM (RFC 7468), and the end of one without its start.
	`(?s:-----BEGIN [A-Z0-9 ]*PRIVATE KEY.*?(?:-----END [A-Z0-9 ]*-----|\z))` +
		`|(?m:(?:^.*[A-Za-z0-9+/]{40}.*\n)+(?:.*\n)??.*?-----END [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----)` +
		// The character before a token may be the letter of an escape, as in \n.
		`|(\\[nrt]|\b)(?:` +
		`ljt_[\w-]{6,}` + // journald's token
		`|PRIVATE\+KEY\+[^\s"']+` + // journald's signing key
		`|eyJ[\w-]{8,}(?:\.[\w-]*)+` + // JSON Web Token (RFC 7519)
		`|LS0tLS1CRUdJTi[A-Za-z0-9+/=]+` + // PEM in base64, as in a kubeconfig
		`|S[UAO][A-Z2-7]{56}` + // seed of a NATS key
		`|(?:gh[pousr]_|github_pat_|glpat-|xox[abprs]-|hv[sb]\.)[\w-]{20,}` + // GitHub, GitLab, Slack, Vault
		`)`)

// mayHaveToken spares most texts the slower tokenPattern.
func mayHaveToken(text string) bool {
	markers := [...]string{
		"ljt_", "PRIVATE", "eyJ", "LS0tLS1", "SU", "SA", "SO",
		"ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-", "xox", "hvs.", "hvb.",
	}
	return slices.ContainsFunc(markers[:], func(marker string) bool { return strings.Contains(text, marker) })
}

// Tokens hides tokens and private keys. No ordinary word has their form, so it
// is fit for any text.
func Tokens(text string) string {
	if !mayHaveToken(text) {
		return text
	}
	return tokenPattern.ReplaceAllString(text, "${1}"+mask)
}

// value matches a word, or a text in quotes. The quotes may be escaped, as in
// JSON within JSON.
const value = `(?:\*\*\*|"(?:[^"\\]|\\.)*"|\\".*?\\"|'[^']*'|[^\s,;&]+)`

// argument matches an argument in a shell's trace, which quotes all separators.
const argument = `(?:"[^"]*"|'[^']*'|[^\s"'])+`

// passwordPatterns match secrets by the text before them, the submatch.
//
//nolint:gochecknoglobals // never changed
var passwordPatterns = []*regexp.Regexp{
	// Authorization: Bearer x, and other credentials in HTTP headers.
	regexp.MustCompile(`(?i)(\bauthorization: *(?:bearer|basic|token|apikey|negotiate) +)[\w.~+/=-]+`),
	regexp.MustCompile(`(?i)(\bbearer\s+)[\w.~+/=-]{6,}`),
	regexp.MustCompile(`(\b(?i:basic)\s+)[A-Za-z][a-z]*[A-Z0-9+/][\w+/=]{3,}`), // base64, and no word
	regexp.MustCompile(`(?i)(\bcookie: *)[\w.-]+=[^\r\n"']*`),

	// password=x, "token": "x", DB_PASS=x and --api-key x.
	regexp.MustCompile(
		`(?i)((?:passw(?:or)?d|passphrase|pwd|secret|token|credentials?|(?:api|access|private|account)[_-]?key)[\w-]*\\?["']?\s*[:=]\s*` +
			`|(?:(?:\b|_)pass|_pw|_auth|_key)=|-pass(?:in|out) +pass:` +
			`|--?[\w-]*(?:password|secret|token|key)\s+|--pass +)` + value),

	// Signed links, and the webhooks of Slack.
	regexp.MustCompile(`(?i)([?&](?:[\w-]*(?:sig|signature)|key|code|auth)=)` + value),
	regexp.MustCompile(`(\bhooks\.slack\.com/\w+/)[\w/]+`),

	// <password>x</password>, and SQL's PASSWORD 'x' and IDENTIFIED BY 'x'.
	regexp.MustCompile(`(?i)(<[\w:-]*(?:password|secret|token)>)[^<]+`),
	regexp.MustCompile(`(?i)(\b(?:password|identified by) +)'[^']*'`),

	// curl -u admin:x, and the programs for which a short flag is the password.
	regexp.MustCompile(`((?:^|\s)(?:-[A-Za-z]*[uU] *|--(?:proxy-)?user[ =]))(?:"[^":]+:[^"]*"|'[^':]+:[^']*'|[\w.@\\-]+:` + argument + `)`),
	regexp.MustCompile(`(\b(?:mysql|mariadb)[\w-]*(?: [^\n|;]*?)?? '?-p)` + argument),
	regexp.MustCompile(`(\b(?:sshpass|mongo\w*|cqlsh|(?:docker|podman|registry) login)(?: [^\n|;]*?)?? -p *)` + argument),
	regexp.MustCompile(`(\b(?:redis|valkey)-cli(?: [^\n|;]*?)?? -a +)` + argument),
	regexp.MustCompile(`(\bldap[a-z]+(?: [^\n|;]*?)?? -w *)` + argument),
	regexp.MustCompile(`(\b(?:sqlcmd|ipmitool)(?: [^\n|;]*?)?? -P *)` + argument),
}

// userPattern matches user:password@ in a text without a scheme.
var userPattern = regexp.MustCompile(`[^\s/:@"'=(]+:[^\s/@"']+@`)

// Secrets hides passwords and tokens in a text. Beyond [URLs] and [Tokens] it
// hides the values in queries, and everything that follows a word or a flag for
// a password, even a harmless one as in "token: rotated". Use it for the output
// of other programs.
func Secrets(text string) string { return hidePasswords(hideURLs(Tokens(text), true)) }

// Prose is [Secrets] for a text that a person has written. It keeps the
// other values in queries, so that a link to a ticket still leads there.
func Prose(text string) string { return hidePasswords(URLs(Tokens(text))) }

func hidePasswords(text string) string {
	for _, pattern := range passwordPatterns {
		text = pattern.ReplaceAllString(text, "${1}"+mask)
	}
	return userPattern.ReplaceAllString(text, mask+"@")
}

// pathPattern matches the usual forms of a path: one with a root, one of
// lower-case words, and one with an extension.
var pathPattern = regexp.MustCompile(`^(?:(?:[A-Za-z]:|~|\.\.?)?[/\\].*|[a-z_./\\-]*|[\w ./\\-]+\.[a-z]{2,6})$`)

// Path returns the path of a file with a secret, for a message. It hides one
// that may be the secret itself: no such file exists, and it has no usual form.
func Path(path string) string {
	if _, err := os.Lstat(path); err == nil || (pathPattern.MatchString(path) && Tokens(path) == path) {
		return path
	}
	return mask
}
