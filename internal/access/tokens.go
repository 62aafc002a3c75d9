package access

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/reread"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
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
// Tokens can be added and removed without a restart. A new one counts at once,
// and a removed one ends a second after the file was written. It is safe for
// concurrent use.
type Tokens struct{ file *reread.File[tokenOwners] }

// tokenOwners maps the SHA-256 hash of a token to its owner.
type tokenOwners map[[sha256.Size]byte]tokenOwner

type tokenOwner struct {
	identity *Identity
	endsAt   time.Time // zero while the file has the token
}

func (o tokenOwner) isValid() bool {
	return o.identity != nil && (o.endsAt.IsZero() || time.Now().Before(o.endsAt))
}

// OpenTokens reads a file with tokens.
func OpenTokens(path string, logger *slog.Logger) (*Tokens, error) {
	read := func(previous tokenOwners) (tokenOwners, error) { return readTokens(path, previous) }
	t := &Tokens{reread.New(logger, read, path)}
	return t, t.Err()
}

// Err tells why the file can't be read in full now, or returns nil.
func (t *Tokens) Err() error { return t.file.Err() }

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

// Authenticate implements [Authenticator].
func (t *Tokens) Authenticate(r *http.Request) (*Identity, error) {
	token := BearerToken(r)
	if !strings.HasPrefix(token, tokenPrefix) {
		return nil, nil
	}

	hash := sha256.Sum256([]byte(token))
	owner := t.file.Get()[hash]
	if !owner.isValid() {
		owners, _ := t.file.Latest() // it may have just been added; the error is logged
		owner = owners[hash]
	}
	if !owner.isValid() {
		return nil, Refusef("the token is unknown, or was removed")
	}
	return owner.identity, nil
}

// readTokens returns the tokens of a file. A typo neither locks anybody out nor
// holds up a removal: the other lines count, and a token from before stays valid
// while its hash is on a malformed line.
func readTokens(path string, previous tokenOwners) (tokenOwners, error) {
	text, err := utf8text.ReadRaw(path)
	if err != nil {
		return previous, fmt.Errorf("read the tokens: %w", err)
	}
	if text, err = utf8text.Clean(text); err != nil {
		return previous, fmt.Errorf("read the tokens in %s: %w", path, err)
	}

	owners, malformed, err := parseTokens(string(text))
	if err != nil {
		err = fmt.Errorf("read the tokens in %s: %w", path, err)
	}
	settlesAt := reread.SettlesAt(path)
	for hash, owner := range previous {
		switch {
		case owners[hash].isValid() || !owner.isValid():
		case strings.Contains(malformed, hex.EncodeToString(hash[:])):
			owners[hash] = tokenOwner{identity: owner.identity}
		default:
			owners[hash] = tokenOwner{owner.identity, cmp.Or(owner.endsAt, settlesAt)}
		}
	}
	return owners, err
}

// parseTokens returns the tokens of the well-formed lines, the other lines in
// lower case and without comments, and the fault of the first of those.
func parseTokens(text string) (owners tokenOwners, malformed string, first error) {
	owners = tokenOwners{}
	var others strings.Builder
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		line, _, _ = strings.Cut(line, "#")
		if err := owners.add(i+1, strings.Fields(line)); err != nil {
			first = cmp.Or(first, err)
			others.WriteString(strings.ToLower(line) + "\n")
		}
	}
	return owners, others.String(), first
}

// add adds the token of a line, if it is not blank.
func (owners tokenOwners) add(number int, fields []string) error {
	if len(fields) == 0 {
		return nil
	}
	if len(fields) != 2 {
		return fmt.Errorf("line %d is not NAME HASH, as `journald token create` prints it", number)
	}

	name, hash := fields[0], strings.ToLower(fields[1])
	digest, ok := strings.CutPrefix(hash, hashPrefix)
	sum, err := hex.DecodeString(digest)
	if !ok || err != nil || len(sum) != sha256.Size {
		return fmt.Errorf("line %d: the hash of %s is not sha256: and 64 hexadecimal digits", number, name)
	}
	owners[[sha256.Size]byte(sum)] = tokenOwner{identity: &Identity{Name: "token:" + name, Candidates: fields[:1]}}
	return nil
}
