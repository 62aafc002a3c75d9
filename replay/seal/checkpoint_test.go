package seal_test

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/replay/seal"
)

func newKey(t *testing.T, instance string) *seal.Key {
	t.Helper()
	key, err := seal.NewKey(rand.Reader, instance)
	require.NoError(t, err)
	return key
}

func TestOpenSignedCheckpoint(t *testing.T) {
	key, other := newKey(t, "j-1"), newKey(t, "j-1")
	c := seal.Checkpoint{Size: 7, Root: leafOf(1), View: "00ff"}
	signed, err := key.Sign(c)
	require.NoError(t, err)
	c.Origin = "journald/j-1"

	opened, err := seal.Open(signed, other.Verifier(), key.Verifier(), key.Verifier())
	require.NoError(t, err)
	require.Equal(t, c, opened)

	_, err = seal.Open(signed, other.Verifier())
	require.ErrorIs(t, err, seal.ErrUnknownKey)
	require.ErrorContains(t, err, "it is signed by journald/j-1+")
	_, err = seal.Open(signed)
	require.ErrorIs(t, err, seal.ErrUnknownKey)
	_, err = seal.Open(signed, "nonsense")
	require.ErrorContains(t, err, `"nonsense" is not a public key`)
}

func TestOpenEditedCheckpoint(t *testing.T) {
	key := newKey(t, "j-1")
	signed, err := key.Sign(seal.Checkpoint{Size: 7, Root: leafOf(1), View: "00ff"})
	require.NoError(t, err)
	// The last digit has unused bits, so changing it may have no effect.
	for at := range len(signed) - len("A==\n") {
		edited := []byte(string(signed))
		edited[at] ^= 1
		_, err := seal.Open(edited, key.Verifier())
		require.Error(t, err, "byte %d", at)
	}
	_, err = seal.Open([]byte(strings.Replace(string(signed), "\n7\n", "\n8\n", 1)), key.Verifier())
	require.ErrorIs(t, err, seal.ErrAltered)
}

// A trusted key can sign only checkpoints with its own name as the origin.
func TestOpenCheckpointWithOtherOrigin(t *testing.T) {
	_, skey, err := generateKey("journald/j-2")
	require.NoError(t, err)
	signer, err := note.NewSigner(skey)
	require.NoError(t, err)
	text := seal.Checkpoint{Origin: "journald/j-1", Size: 1, Root: leafOf(1)}.Text()
	signed, err := note.Sign(&note.Note{Text: text}, signer)
	require.NoError(t, err)
	key, err := seal.ParseKey(skey)
	require.NoError(t, err)
	_, err = seal.Open(signed, key.Verifier())
	require.ErrorIs(t, err, seal.ErrUnknownKey)
	require.ErrorContains(t, err, `in the name of "journald/j-1"`)
}

func generateKey(name string) (vkey, skey string, err error) {
	skey, vkey, err = note.GenerateKey(rand.Reader, name)
	return vkey, skey, err
}

func TestKeyRoundTripAndSecrecy(t *testing.T) {
	for _, instance := range []string{"j-1", "host with spaces+plus", "é"} {
		key := newKey(t, instance)
		reopened, err := seal.ParseKey(key.Secret())
		require.NoError(t, err)
		require.Equal(t, key.Verifier(), reopened.Verifier())
		_, err = note.NewVerifier(key.Verifier())
		require.NoError(t, err)
		var log strings.Builder
		slog.New(slog.NewTextHandler(&log, nil)).Info("x", "key", key)
		slog.New(slog.NewJSONHandler(&log, nil)).Info("x", "key", key)
		printed := log.String() + fmt.Sprintf("%v %+v %#v %s %q", key, key, key, key, key)
		require.NotContains(t, printed, "PRIVATE")
	}
}

func TestParseDamagedKeyHidesSecret(t *testing.T) {
	secret := newKey(t, "j-1").Secret()
	for _, damaged := range []string{"", "x", secret[:40], secret + "\n", " " + secret, strings.Replace(secret, "PRIVATE", "PUBLIC", 1), secret[1:]} {
		_, err := seal.ParseKey(damaged)
		require.ErrorContains(t, err, "not a signing key", "%q", damaged)
		require.NotContains(t, err.Error(), secret[len(secret)-20:])
	}
	for at := range len(secret) - 1 {
		damaged := []byte(secret)
		damaged[at] ^= 1
		if key, err := seal.ParseKey(string(damaged)); err == nil {
			require.Equal(t, secret, key.Secret(), "byte %d makes another key", at)
		}
	}
}

func TestParseCheckpoint(t *testing.T) {
	root := leafOf(1).String()
	for text, want := range map[string]string{
		"":                                          "three lines",
		"o\n1\n" + root:                             "three lines",
		"\n1\n" + root + "\n":                       "origin, is empty",
		"o\n0\n" + root + "\n":                      `size "0"`,
		"o\n01\n" + root + "\n":                     `size "01"`,
		"o\n-1\n" + root + "\n":                     `size "-1"`,
		"o\n9223372036854775807\n" + root + "\n":    "size",
		"o\n1\nroot\n":                              `root "root"`,
		"o\n1\n" + root + "\n\n":                    "empty line",
		"o\n1\n" + root + "\nview xyz\n":            `view "xyz"`,
		"o\n1\n" + root + "\nview \n":               `view ""`,
		"o\n1\n" + root + "\nview 00\nview 00\n":    "two views",
		"o\n1\n" + root[:len(root)-2] + "F=" + "\n": "is not a hash",
	} {
		_, err := seal.ParseCheckpoint(text)
		require.ErrorContains(t, err, want, "%q", text)
	}
	c, err := seal.ParseCheckpoint("o\n1\n" + root + "\nsomething new\nview 00\n")
	require.NoError(t, err)
	require.Equal(t, seal.Checkpoint{Origin: "o", Size: 1, Root: leafOf(1), View: "00"}, c)
	c, err = seal.ParseCheckpoint("o\n1\n" + root + "\n")
	require.NoError(t, err)
	require.Empty(t, c.View)
}

// A proof is valid for its own statement only.
func TestProofsAreSpecific(t *testing.T) {
	tree, tiles := buildTree(3000)
	checkpointAt := func(size uint64) seal.Checkpoint {
		root, err := tree.RootAt(size, tiles.get)
		require.NoError(t, err)
		return seal.Checkpoint{Origin: "o", Size: size, Root: root}
	}
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.Uint64Range(2, 3000).Draw(t, "size")
		n := rapid.Uint64Range(1, size).Draw(t, "n")
		other := rapid.Uint64Range(1, size).Filter(func(x uint64) bool { return x != n }).Draw(t, "other")
		c := checkpointAt(size)

		proof, err := tree.ProveRecord(size, n, tiles.get)
		require.NoError(t, err)
		require.NoError(t, c.Includes(n, leafOf(n), proof))
		require.ErrorIs(t, c.Includes(n, leafOf(other), proof), seal.ErrAltered)
		require.ErrorIs(t, c.Includes(other, leafOf(n), proof), seal.ErrAltered)
		require.ErrorIs(t, c.Includes(n, leafOf(n), damageProof(t, proof)), seal.ErrAltered)
		require.ErrorContains(t, c.Includes(size+1, leafOf(n), proof), "not under the checkpoint")

		extends, err := tree.ProveTree(size, n, tiles.get)
		require.NoError(t, err)
		require.NoError(t, c.Extends(checkpointAt(n), extends))
		changed := checkpointAt(n)
		changed.Root[0] ^= 1
		require.ErrorIs(t, c.Extends(changed, extends), seal.ErrAltered)
		require.Error(t, c.Extends(checkpointAt(other), extends))
		require.ErrorIs(t, c.Extends(checkpointAt(n), damageProof(t, extends)), seal.ErrAltered)
		require.Error(t, c.Extends(seal.Checkpoint{Size: size + 1}, extends))
	})
}

func damageProof(t *rapid.T, proof []tlog.Hash) []tlog.Hash {
	damaged := append([]tlog.Hash{}, proof...)
	at := rapid.IntRange(0, len(proof)).Draw(t, "at")
	if at == len(proof) {
		return append(damaged, tlog.Hash{})
	}
	damaged[at][5] ^= 4
	return damaged
}
