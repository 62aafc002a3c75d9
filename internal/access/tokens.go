package access

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/utf8text"
)

// tokenPrefix is the beginning of all tokens, so that scanners for leaked
// secrets recognize them.
const tokenPrefix = "ljt_"

// hashPrefix is the beginning of a token's hash in the file.
const hashPrefix = "sha256:"

// Tokens is the [Authenticator] for static bearer tokens. They are listed in a
// file that holds only their hashes, so reading it reveals no secret:
//
//	alice sha256:HEX  # authenticates as token:alice
//
// Tokens can be added and revoked without a restart: requests check the file
// for changes once every checkInterval, and before an unknown token is refused.
// It is safe for concurrent use.
type Tokens struct {
	path   string
	logger *slog.Logger

	mu          sync.Mutex // protects the fields below
	owners      tokenOwners
	fileVersion string    // modification time and size at the last successful read
	checkedAt   time.Time // when the file was last checked for changes
	loggedError string    // the last error logged; empty after a successful reload
}

// tokenOwners maps the SHA-256 hash of a token to its identity.
type tokenOwners map[[sha256.Size]byte]*Identity

// OpenTokens reads a file with tokens.
func OpenTokens(path string, logger *slog.Logger) (*Tokens, error) {
	t := &Tokens{path: path, logger: logger}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t, t.reload()
}

// NewToken returns a new token, and its line for the file.
func NewToken(name string) (token, line string, err error) {
	if name == "" || strings.ContainsAny(name, " \t\r\n#:*") {
		return "", "", fmt.Errorf("the name %q is empty, or has a blank, #, : or *", name)
	}

	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	token = tokenPrefix + base64.RawURLEncoding.EncodeToString(secret)
	return token, name + " " + hashToken(token) + "\n", nil
}

// hashToken returns the hash of a token. Tokens are random, so a fast hash
// without salt is enough.
func hashToken(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hashPrefix + hex.EncodeToString(sum[:])
}

// checkInterval is the longest time for which a removed token stays valid.
const checkInterval = time.Second

// Authenticate implements [Authenticator].
func (t *Tokens) Authenticate(r *http.Request) (*Identity, error) {
	token := bearerToken(r)
	if !strings.HasPrefix(token, tokenPrefix) {
		return nil, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()

	// An unknown token may have just been added. An invalid file is not parsed
	// again for each such request.
	hash := sha256.Sum256([]byte(token))
	mayBeNew := t.owners[hash] == nil && t.loggedError == ""
	if mayBeNew || time.Since(t.checkedAt) > checkInterval {
		t.reloadOrLog(r.Context())
	}

	id, ok := t.owners[hash]
	if !ok {
		return nil, fmt.Errorf("%w: the token is unknown, or was removed", ErrRefused)
	}
	return id, nil
}

// reloadOrLog calls reload and logs its error, unless that repeats the previous
// one. The caller must hold t.mu.
func (t *Tokens) reloadOrLog(ctx context.Context) {
	err := t.reload()
	switch {
	case err == nil:
		t.loggedError = ""
	case err.Error() != t.loggedError:
		t.loggedError = err.Error()
		t.logger.ErrorContext(ctx, "tokens not read again; those from before stay valid",
			"error", err)
	}
}

// reload reads the file if it has changed. After an error the previous tokens
// stay valid, so that a typo locks nobody out. The caller must hold t.mu.
func (t *Tokens) reload() error {
	t.checkedAt = time.Now()
	info, err := os.Stat(t.path)
	if err != nil {
		return fmt.Errorf("read the tokens: %w", err)
	}
	fileVersion := fmt.Sprint(info.ModTime().UnixNano(), info.Size())
	if fileVersion == t.fileVersion {
		return nil
	}

	text, err := os.ReadFile(t.path)
	if err == nil {
		text, err = utf8text.Clean(text)
	}
	if err != nil {
		return fmt.Errorf("read the tokens: %w", err)
	}
	owners, err := parseTokens(text)
	if err != nil {
		return fmt.Errorf("read the tokens in %s: %w", t.path, err)
	}

	t.owners = owners
	t.fileVersion = fileVersion
	return nil
}

// parseTokens parses a token file. One malformed line fails the whole file.
func parseTokens(text []byte) (tokenOwners, error) {
	owners := tokenOwners{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for number := 1; lines.Scan(); number++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		if len(fields) != 2 {
			return nil, fmt.Errorf("line %d is not NAME HASH, as `journald token create` prints it",
				number)
		}

		name, hash := fields[0], strings.ToLower(fields[1])
		digest, ok := strings.CutPrefix(hash, hashPrefix)
		sum, err := hex.DecodeString(digest)
		if !ok || err != nil || len(sum) != sha256.Size {
			return nil, fmt.Errorf("line %d: the hash of %s is not sha256: and 64 hexadecimal digits",
				number, name)
		}
		owners[[sha256.Size]byte(sum)] = &Identity{Name: "token:" + name, Candidates: fields[:1]}
	}
	return owners, errors.Join(lines.Err())
}
