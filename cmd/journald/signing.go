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
			"file of `journald verify --authors`. " +
			"IDENTITY is the name that `journald auth whoami` prints.",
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

// author signs events on the client, with a key that the server never sees. An
// auditor can then verify the origin of an event without trusting the server.
//
// The signature must cover the event as it will be stored. The client therefore
// does the server's work in advance: it expands the request into a full event,
// sets the actor, and signs the result.
type author struct {
	key *seal.Key
	// identity is the name under which the server has authenticated the client,
	// and which it stores as the actor. It is empty if the server does not use
	// authentication.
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
	return &author{key: key, identity: id.Name}, nil
}

// eventFunc builds the event that the server will store for the request body of
// an operator's order, such as a transfer.
type eventFunc func(body []byte) (journal.Event, error)

// signOrder signs the event for an order, and returns body with the signature,
// the public key and the signed time added.
func (a *author) signOrder(body []byte, eventOf eventFunc) ([]byte, error) {
	e, err := eventOf(body)
	if err != nil {
		return nil, err
	}

	e.Time = time.Now().UTC()
	if err := a.key.SignEvent(&e); err != nil {
		return nil, usageError(err)
	}

	signature := api.Signature{
		Time:      e.Time,
		AuthorKey: a.key.Verifier(),
		AuthorSig: e.Attribute(seal.AuthorSignatureAttribute),
	}
	return json.Marshal(&struct {
		api.Signature
		Order jsontext.Value `json:",embed"`
	}{Signature: signature, Order: body})
}

// orderEvent returns the event of an order about GROUP or GROUP/COMPONENT.
func orderEvent(kind, about string, body []byte) (journal.Event, error) {
	group, component, _ := strings.Cut(about, "/")
	text, err := json.Marshal(&shortform.Event{
		Kind:      kind,
		Group:     group,
		Component: component,
		Data:      body,
	})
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
			return nil, usageError(fmt.Errorf("sign %.100s: %w",
				printable(string(bytes.TrimSpace(line))), err))
		}
		signed = append(signed, text)
	}
	return bytes.Join(signed, []byte("\n")), nil
}

// signEvent signs a CloudEvent or an event in the flat short form, and returns
// it as a CloudEvent.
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
