package backends

import (
	"fmt"
	"log/slog"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/reread"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// What the one line of a file with credentials has.
const (
	userAndPassword = "user:password"
	bareToken       = "a token"
)

// followCredentials returns a function for the present line of a file, which may be
// replaced. A mistake in a later file leaves the line as it was. Without a path the
// function is nil.
func followCredentials(path, form string, logger *slog.Logger) (func() string, error) {
	if path == "" {
		return nil, nil
	}
	file := reread.New(logger, func(previous string) (string, error) {
		text, err := utf8text.ReadSecret(path)
		if err != nil {
			return previous, fmt.Errorf("credentials: %w", err)
		}
		line := strings.TrimSpace(string(text))
		user, password, _ := strings.Cut(line, ":")
		lacksPart := form == userAndPassword && (user == "" || password == "")
		if line == "" || lacksPart || strings.Contains(line, "\n") {
			return previous, fmt.Errorf("credentials: %s must have one line with %s", path, form)
		}
		return line, nil
	}, path)
	return file.Get, file.Err()
}
