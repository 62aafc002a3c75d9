// Package keyfile reads keys and other secrets from files.
package keyfile

import (
	"fmt"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/replay/seal"
)

// ReadKey reads a signing key. Its errors contain no part of the key.
func ReadKey(path string) (*seal.Key, error) {
	text, err := ReadText(path)
	if err != nil {
		return nil, err
	}
	key, err := seal.ParseKey(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// ReadPublicKeys reads a file with a public key on each line. It skips blank
// lines and those that begin with #.
func ReadPublicKeys(path string) ([]string, error) {
	text, err := utf8text.ReadSecret(path)
	if err != nil {
		return nil, err
	}

	var keys []string
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}

		// Don't wrap the parser's error. It quotes the line, which may
		// be a secret key that was put here by mistake.
		if seal.CheckVerifiers(line) != nil {
			return nil, fmt.Errorf("%s:%d is not a public key of the form name+hash+base64", path, i+1)
		}
		keys = append(keys, line)
	}

	if len(keys) == 0 {
		return nil, fmt.Errorf("%s has no public key", path)
	}
	return keys, nil
}

// ReadText returns the secret in a file, without the white space around it.
func ReadText(path string) (string, error) {
	text, err := utf8text.ReadSecret(path)
	if err != nil {
		return "", err
	}
	secret := strings.TrimSpace(string(text))
	if secret == "" {
		return "", fmt.Errorf("%s is empty", path)
	}
	return secret, nil
}
