package seal

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/mod/sumdb/note"
)

// ErrUnknownKey reports a note without a signature of any trusted key.
var ErrUnknownKey = errors.New("not signed with a key that is trusted")

// Key is a private Ed25519 key (RFC 8032) that signs checkpoints and events. It
// uses the formats of golang.org/x/mod/sumdb/note, so that existing tools can
// verify a checkpoint.
//
// Only [Key.Secret] reveals the private part. Printing or logging a *Key shows
// the public key.
type Key struct {
	secret   string // PRIVATE+KEY+name+hash+base64
	verifier string // the public key, name+hash+base64
	signer   note.Signer
}

// NewKey creates the key of an instance. The bytes of random must come from
// crypto/rand or an equal source.
func NewKey(random io.Reader, instance string) (*Key, error) {
	secret, _, err := note.GenerateKey(random, Origin(instance))
	if err != nil {
		return nil, fmt.Errorf("make a signing key: %w", err)
	}
	return ParseKey(secret)
}

// Origin returns the name of an instance's key, which is the origin of its
// checkpoints.
func Origin(instance string) string { return "journald/" + keyName(instance) }

// keyName replaces the characters that a key's name can't have: white space and
// plus signs.
func keyName(instance string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '+' || r == unicode.ReplacementChar {
			return '_'
		}
		return r
	}, instance)
}

// ParseKey parses the text of [Key.Secret]. Its errors contain no part of the
// key.
func ParseKey(text string) (*Key, error) {
	secret := strings.TrimSuffix(text, "\n")
	signer, err := note.NewSigner(secret)
	if err != nil || strings.ContainsAny(secret, "\r\n") {
		return nil, errors.New("this is not a signing key: " +
			"expected a line PRIVATE+KEY+name+hash+base64, with a matching hash")
	}

	// A note.Signer does not expose its public key, so derive that from the
	// seed. NewSigner has already checked the five parts and their lengths.
	encoded := strings.SplitN(secret, "+", 5)[4]
	seed, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, errors.New("this is not a signing key: its last part is not base64")
	}
	private := ed25519.NewKeyFromSeed(seed[1:]) // byte 0 names the algorithm
	public := ed25519.PublicKey(private[ed25519.SeedSize:])
	verifier, err := note.NewEd25519VerifierKey(signer.Name(), public)
	if err != nil {
		return nil, errors.New("this is not a signing key: it has no public part")
	}
	return &Key{secret: secret, verifier: verifier, signer: signer}, nil
}

// Secret returns the text of the key's file.
func (k *Key) Secret() string { return k.secret + "\n" }

// Verifier returns the public key for [Open], a line name+hash+base64.
func (k *Key) Verifier() string { return k.verifier }

// String returns the public key, so that a printed or logged key reveals no
// secret.
func (k *Key) String() string { return k.verifier }

// GoString returns the public key, as String does.
func (k *Key) GoString() string { return k.verifier }

// Sign returns a checkpoint as a signed note. The checkpoint's origin becomes
// the key's name.
func (k *Key) Sign(c Checkpoint) ([]byte, error) {
	c.Origin = k.signer.Name()
	signed, err := note.Sign(&note.Note{Text: c.Text()}, k.signer)
	if err != nil {
		return nil, fmt.Errorf("sign the checkpoint of %d records: %w", c.Size, err)
	}
	return signed, nil
}

// Open verifies a signed note and returns its checkpoint. One of the public
// keys must have signed it, and the name of that key must be the checkpoint's
// origin. The error wraps [ErrUnknownKey] if none of them has signed it, and
// [ErrAltered] if the note was edited later.
func Open(signed []byte, verifiers ...string) (Checkpoint, error) {
	known, err := readVerifiers(slices.Clone(verifiers))
	if err != nil {
		return Checkpoint{}, err
	}

	n, err := note.Open(signed, note.VerifierList(known...))
	if unverified, ok := errors.AsType[*note.UnverifiedNoteError](err); ok {
		return Checkpoint{}, unknownKey(unverified.Note)
	}
	if _, ok := errors.AsType[*note.InvalidSignatureError](err); ok {
		return Checkpoint{}, fmt.Errorf("open a signed checkpoint: %w: it was edited after it was signed: %w",
			ErrAltered, err)
	}
	if err != nil {
		return Checkpoint{}, fmt.Errorf("open a signed checkpoint: %w", err)
	}

	c, err := ParseCheckpoint(n.Text)
	if err != nil {
		return Checkpoint{}, err
	}

	// One trusted key must not be able to sign in the name of another.
	for _, s := range n.Sigs {
		if s.Name == c.Origin {
			return c, nil
		}
	}
	return Checkpoint{}, fmt.Errorf("open a signed checkpoint: %w: it is in the name of %.100q",
		ErrUnknownKey, c.Origin)
}

// CheckVerifiers returns an error that names the first invalid public key.
func CheckVerifiers(verifiers ...string) error {
	_, err := readVerifiers(slices.Clone(verifiers))
	return err
}

// readVerifiers parses public keys. It drops duplicates, which package note
// would reject as ambiguous, and modifies texts in doing so.
func readVerifiers(texts []string) ([]note.Verifier, error) {
	slices.Sort(texts)
	var known []note.Verifier
	for _, text := range slices.Compact(texts) {
		v, err := note.NewVerifier(text)
		if err != nil {
			return nil, fmt.Errorf("%.200q is not a public key: expected a line name+hash+base64: %w",
				text, err)
		}
		known = append(known, v)
	}
	return known, nil
}

// unknownKey returns an error that names the keys with which the note was
// signed.
func unknownKey(n *note.Note) error {
	names := make([]string, len(n.UnverifiedSigs))
	for i, s := range n.UnverifiedSigs {
		names[i] = fmt.Sprintf("%s+%08x", s.Name, s.Hash)
	}
	return fmt.Errorf("open a signed checkpoint: %w: it is signed by %s",
		ErrUnknownKey, strings.Join(names, ", "))
}

// OriginOf shortens a key name of the form "journald/INSTANCE/RANDOM"
// to "journald/INSTANCE", which all keys of an instance have in common. Other
// names are returned unchanged.
func OriginOf(name string) string {
	const randomLength = 8
	i := strings.LastIndexByte(name, '/')
	if strings.Count(name, "/") > 1 && len(name[i+1:]) == randomLength {
		return name[:i]
	}
	return name
}
