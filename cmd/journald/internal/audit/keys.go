package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/access/keyfile"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/replay/seal"
)

// keysSuffix names the file of public keys beside a saved checkpoint. A signed
// note has no place for them, and other tools must still be able to read it.
const keysSuffix = ".keys"

// trustSavedKeys adds the keys that were saved with a checkpoint, if any were.
func (r *checkpointReader) trustSavedKeys(checkpointFile string) error {
	keys, err := keyfile.ReadPublicKeys(checkpointFile + keysSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return cli.UsageError(fmt.Errorf("read the keys of the checkpoint: %w", err))
	}
	r.keys, r.keysFile = append(r.keys, keys...), checkpointFile+keysSuffix
	fmt.Fprintf(r.Err, "Trusting %s in %s.\n", cli.Plural(len(keys), "key"), r.keysFile)
	return nil
}

// trustedKeys returns the auditor's keys, or without any the offered ones.
func (r *checkpointReader) trustedKeys(offered ...string) []string {
	if len(r.keys) > 0 {
		return r.keys
	}
	return offered
}

// presentKeys returns the keys of a checkpoint's signer and of all instances.
func presentKeys(c *api.Checkpoint) []string { return distinct(append([]string{c.Key}, c.Keys...)) }

func distinct(keys []string) []string { return slices.Compact(slices.Sorted(slices.Values(keys))) }

func keyLines(indent string, keys []string) string {
	var text strings.Builder
	for _, key := range distinct(keys) {
		fmt.Fprintln(&text, indent+cli.Printable(key))
	}
	return text.String()
}

// printKeyHint prints the public keys that were used because the auditor has none.
func (r *checkpointReader) printKeyHint(source string, keys ...string) {
	if len(r.keys) == 0 {
		fmt.Fprintf(r.Err, "Signed with the key of %s. To check it against a key from elsewhere, use --key:\n%s", source, keyLines("  ", keys))
	}
}

// openNewest verifies the checkpoint that a server or a file offers with its key.
//
// A replaced member has a new key, and so has a forger. A kept checkpoint shows
// whether its own records have changed, whoever has signed the later ones. So with
// one the audit goes on, and notes its doubt. Without one nothing is proven.
func (r *checkpointReader) openNewest(note, offeredKey string) (seal.Checkpoint, error) {
	c, err := seal.Open([]byte(note), r.trustedKeys(offeredKey)...)
	if !errors.Is(err, seal.ErrUnknownKey) {
		return c, err
	}
	c, offeredErr := seal.Open([]byte(note), offeredKey)
	if offeredErr != nil {
		return c, err
	}

	remedy := "An instance gets a new key when it is added, replaced or restored. If the operator confirms this one, "
	if r.keysFile != "" {
		remedy += "add it as a line to " + r.keysFile + ", or "
	}
	remedy += "add --key " + cli.Printable(shell.Word(offeredKey))
	if r.kept == nil {
		return c, fmt.Errorf("%w. %s", err, remedy)
	}
	r.doubt = "the later ones are signed with a new key.\n" + remedy
	return c, nil
}

// doubtError ends an audit that has found no change.
func (r *checkpointReader) doubtError() error {
	if r.doubt == "" {
		return nil
	}
	return &cli.ExitError{Code: cli.ExitUnknown, Err: fmt.Errorf("the records up to %d are unchanged, but %s", r.kept.Size, r.doubt)}
}
