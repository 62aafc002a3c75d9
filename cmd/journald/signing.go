package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/keyfile"
	"github.com/leadership-journal/journald/internal/shortform"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

func (p *process) newKeygen() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "keygen IDENTITY",
		Short: "Create a key that signs events, and print its public part",
		Long: "Create an Ed25519 key for --signing-key. The public key that it prints is a line for the\n" +
			"file of `journald verify --authors`. IDENTITY is the name that `journald auth whoami` prints.",
		Example: "  journald auth keygen token:alice --file alice.key >> authors",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			key, err := seal.NewAuthorKey(rand.Reader, args[0])
			if err != nil {
				return usageError(fmt.Errorf("a key for %q: %w", args[0], err))
			}
			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return fmt.Errorf("create the file of the key: %w", err)
			}
			_, err = f.WriteString(key.Secret())
			if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
				return fmt.Errorf("write the key: %w", err)
			}
			_, err = fmt.Fprintln(p.out, key.Verifier())
			return err
		},
	}
	c.Flags().StringVar(&file, "file", "", "new file for the secret key")
	_ = c.MarkFlagRequired("file") // fails only for an unknown flag
	return c
}

func (r *remote) addSigningFlag(c *cobra.Command) {
	c.Flags().StringVar(&r.signingKey, "signing-key", r.env("JOURNALD_SIGNING_KEY"),
		"sign with the key in `FILE` (JOURNALD_SIGNING_KEY)")
}

// author signs events.
type author struct {
	key *seal.Key
	// identity is the actor that the server puts into orders, and so the one
	// to sign. It is empty if the server has no identities.
	identity string
}

// loadAuthor returns the author of --signing-key, or nil without that flag.
func (r *remote) loadAuthor(ctx context.Context) (*author, error) {
	if r.signingKey == "" {
		return nil, nil
	}
	key, err := keyfile.ReadKey(r.signingKey)
	if err != nil {
		return nil, usageError(fmt.Errorf("--signing-key: %w", err))
	}
	var id api.Identity
	if err := r.get(ctx, "/v1/identity", &id); err != nil {
		return nil, err
	}
	return &author{key, id.Name}, nil
}

// eventFunc returns the event that the server makes of an order's body.
type eventFunc func(body []byte) (journal.Event, error)

// signOrder returns the body of an order with the signature of its event.
func (a *author) signOrder(body []byte, eventOf eventFunc) ([]byte, error) {
	e, err := eventOf(body)
	if err != nil {
		return nil, err
	}
	e.Time = time.Now().UTC()
	if err := a.key.SignEvent(&e); err != nil {
		return nil, usageError(err)
	}
	return json.Marshal(&struct {
		api.Signature
		Order jsontext.Value `json:",embed"`
	}{api.Signature{Time: e.Time, AuthorKey: a.key.Verifier(), AuthorSig: e.Attribute(seal.AuthorSignatureAttribute)}, body})
}

// orderEvent returns the event of an order about GROUP or GROUP/COMPONENT.
func orderEvent(kind, about string, body []byte) (journal.Event, error) {
	group, component, _ := strings.Cut(about, "/")
	text, err := json.Marshal(&shortform.Event{Kind: kind, Group: group, Component: component, Data: body})
	if err != nil {
		return journal.Event{}, usageError(err)
	}
	e, err := shortform.Decode(text, time.Now())
	if err != nil {
		return e, usageError(err)
	}
	return e, nil
}

// signEvents turns the event on each line into a signed CloudEvent. Without
// --signing-key it returns the lines as they are.
func (r *remote) signEvents(ctx context.Context, lines []byte) ([]byte, error) {
	a, err := r.loadAuthor(ctx)
	if a == nil {
		return lines, err
	}
	var signed [][]byte
	for line := range bytes.Lines(lines) {
		text, err := a.signEvent(line)
		if err != nil {
			return nil, usageError(fmt.Errorf("sign %.100s: %w", printable(string(bytes.TrimSpace(line))), err))
		}
		signed = append(signed, text)
	}
	return bytes.Join(signed, []byte("\n")), nil
}

func (a *author) signEvent(text []byte) ([]byte, error) {
	e, err := journal.Decode(text)
	if err != nil && !shortform.IsCloudEvent(text) {
		e, err = shortform.Decode(text, time.Now())
	}
	if err != nil {
		return nil, err
	}
	if a.identity != "" {
		e.SetActor(a.identity)
	}
	if err := a.key.SignEvent(&e); err != nil {
		return nil, err
	}
	return e.Encode()
}
