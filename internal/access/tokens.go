package access

import (
	"bufio"
	"bytes"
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

// Tokens verifies the tokens in a file. Each line has a name and the hash of
// its token. The file is read again when it changes.
type Tokens struct {
	path   string
	logger *slog.Logger

	mu      sync.Mutex
	names   tokenOwners
	version string // time and size of the file when it was read
	checked time.Time
	failure string // last error in the log, which is not repeated
}

// tokenOwners has the identities by the hashes of their tokens.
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

// hashToken returns the hash of a token. Tokens are random, so that a fast hash
// without salt is enough.
func hashToken(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hashPrefix + hex.EncodeToString(sum[:])
}

// checkInterval is the time between two looks at the file.
const checkInterval = time.Second

// Authenticate implements [Authenticator].
func (t *Tokens) Authenticate(r *http.Request) (*Identity, error) {
	token := bearerToken(r)
	if !strings.HasPrefix(token, tokenPrefix) {
		return nil, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.checked) > checkInterval {
		if err := t.reload(); err == nil {
			t.failure = ""
		} else if err.Error() != t.failure {
			t.failure = err.Error()
			t.logger.ErrorContext(r.Context(), "tokens not read again; those from before stay valid", "error", err)
		}
	}
	id, ok := t.names[sha256.Sum256([]byte(token))]
	if !ok {
		return nil, fmt.Errorf("%w: the token is unknown, or was removed", ErrRefused)
	}
	return id, nil
}

// reload reads the file if it has changed. After an error the tokens from before
// stay valid, so that a typing error locks nobody out.
func (t *Tokens) reload() error {
	t.checked = time.Now()
	info, err := os.Stat(t.path)
	if err != nil {
		return fmt.Errorf("read the tokens: %w", err)
	}
	version := fmt.Sprint(info.ModTime().UnixNano(), info.Size())
	if version == t.version {
		return nil
	}
	text, err := os.ReadFile(t.path)
	if err == nil {
		text, err = utf8text.Clean(text)
	}
	if err != nil {
		return fmt.Errorf("read the tokens: %w", err)
	}
	names, err := parseTokens(text)
	if err != nil {
		return fmt.Errorf("read the tokens in %s: %w", t.path, err)
	}
	t.names, t.version = names, version
	return nil
}

func parseTokens(text []byte) (tokenOwners, error) {
	names := tokenOwners{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for number := 1; lines.Scan(); number++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		if len(fields) != 2 {
			return nil, fmt.Errorf("line %d is not NAME HASH, as `journald token create` prints it", number)
		}
		hash := strings.ToLower(fields[1])
		digest, ok := strings.CutPrefix(hash, hashPrefix)
		sum, err := hex.DecodeString(digest)
		if !ok || err != nil || len(sum) != sha256.Size {
			return nil, fmt.Errorf("line %d: the hash of %s is not sha256: and 64 hexadecimal digits", number, fields[0])
		}
		names[[sha256.Size]byte(sum)] = &Identity{Name: "token:" + fields[0], Candidates: fields[:1]}
	}
	return names, errors.Join(lines.Err())
}
