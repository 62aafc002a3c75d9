// Package tokenfile authenticates HTTP requests with a bearer token from a
// file.
package tokenfile

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// File is the path of a file that contains a token. If it is empty, requests
// are sent without one.
type File string

// InPod is the path of the token that a pod gets for journald, if its service
// account has a projected volume there.
const InPod File = "/var/run/secrets/leader-journald/token"

// Default returns [InPod] if the file exists, and otherwise an empty path.
func Default() File {
	if _, err := os.Stat(string(InPod)); err != nil {
		return ""
	}
	return InPod
}

// AddTo adds the token to a request. It reads the file each time, since
// Kubernetes replaces tokens after a while.
func (f File) AddTo(request *http.Request) error {
	if f == "" {
		return nil
	}
	token, err := f.Read()
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	return nil
}

// Read returns the token.
func (f File) Read() (string, error) {
	text, err := utf8text.ReadSecret(string(f))
	if err != nil && f.looksLikeToken() {
		// The user passed the token in place of its path. err quotes
		// the path, so wrapping it would leak the token.
		return "", errors.New("read the token: the path is itself a token; save it in a file, and name that")
	}
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}

	token := strings.TrimSpace(string(text))
	if token == "" || strings.ContainsAny(token, " \t\r\n") {
		return "", errors.New("read the token: " + string(f) + " is empty, or has more than a token")
	}
	return token, nil
}

// looksLikeToken reports whether the path begins like a token of journald or a
// JSON Web Token. Such a path must not appear in an error.
func (f File) looksLikeToken() bool {
	return strings.HasPrefix(string(f), "ljt_") || strings.HasPrefix(string(f), "eyJ")
}
