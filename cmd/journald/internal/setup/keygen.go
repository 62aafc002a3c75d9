package setup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay/seal"
)

// newKeygen returns `journald auth keygen`. It writes the secret key to a new
// file that only its owner can read, and never overwrites an existing one. Only
// the public key is printed, so the output is safe to give to an auditor.
func newKeygen(p *cli.Process) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "keygen IDENTITY",
		Short: "Create a key that signs events, and print its public part",
		Long: "Create an Ed25519 key for --signing-key. The public key that it prints is a line for the\n" +
			"file of `journald verify --authors`. " +
			"IDENTITY is the name that `journald auth whoami` prints.",
		Example: "  journald auth keygen token:alice --file alice.key >> authors",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			key, err := seal.NewAuthorKey(rand.Reader, args[0])
			if err != nil {
				return cli.UsageError(fmt.Errorf("a key for %q: %w", args[0], err))
			}

			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return fmt.Errorf("create the key file: %w", err)
			}

			_, err = f.WriteString(key.Secret())
			if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
				return fmt.Errorf("write the key: %w", err)
			}
			_, err = fmt.Fprintln(p.Out, key.Verifier())
			return err
		},
	}

	c.Flags().StringVar(&file, "file", "", "new file for the secret key")
	_ = c.MarkFlagRequired("file") // fails only for an unknown flag
	return c
}
