package seal

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"golang.org/x/mod/sumdb/note"

	"github.com/leadership-journal/journald/journal"
)

// An author can sign an event, so that an auditor need not take journald's word
// for where it came from. The public key and the signature travel with the
// event, in these CloudEvents extension attributes.
const (
	AuthorKeyAttribute       = "authorkey" // as [Key.Verifier] returns it
	AuthorSignatureAttribute = "authorsig" // in base64
)

// eventContext is prepended to the signed text for domain separation: the
// signature of an event can never pass as that of a checkpoint.
const eventContext = "journald event v1\n"

// NewAuthorKey creates the key with which an identity, such as token:alice,
// signs its events. The bytes of random must come from crypto/rand.
func NewAuthorKey(random io.Reader, identity string) (*Key, error) {
	secret, _, err := note.GenerateKey(random, keyName(identity))
	if err != nil {
		return nil, fmt.Errorf("make a signing key: %w", err)
	}
	return ParseKey(secret)
}

// SignEvent adds the public key and a signature to an event. The signature
// covers everything except the principal, the authenticated sender that
// journald adds when it receives the event.
func (k *Key) SignEvent(e *journal.Event) error {
	if err := e.SetAttribute(AuthorKeyAttribute, k.verifier); err != nil {
		return err
	}

	encoded, err := e.Encode()
	if err != nil {
		return err
	}
	text, err := signedText(encoded)
	if err != nil {
		return err
	}

	signature, err := k.signer.Sign(text)
	if err != nil {
		return fmt.Errorf("sign the event: %w", err)
	}
	return e.SetAttribute(AuthorSignatureAttribute, base64.StdEncoding.EncodeToString(signature))
}

// IsSigned reports whether an event claims to have its author's signature.
func IsSigned(e *journal.Event) bool {
	return e.Attribute(AuthorSignatureAttribute) != "" || e.Attribute(AuthorKeyAttribute) != ""
}

// VerifyEvent checks the signature of an event against its encoded form, and
// returns the public key. The caller decides whether it trusts that key.
func VerifyEvent(e *journal.Event, encoded []byte) (publicKey string, err error) {
	publicKey = e.Attribute(AuthorKeyAttribute)
	verifier, err := note.NewVerifier(publicKey)
	if err != nil {
		return "", errors.New(AuthorKeyAttribute + " is not a public key of the form name+hash+base64")
	}

	text, err := signedText(encoded)
	if err != nil {
		return "", err
	}
	signature, err := base64.StdEncoding.DecodeString(e.Attribute(AuthorSignatureAttribute))
	if err != nil || !verifier.Verify(text, signature) {
		return "", fmt.Errorf("the signature of %.128q does not match the event", verifier.Name())
	}

	// A key is named after its owner, which must be the authenticated
	// sender.
	if sender := e.Principal(); sender != "" && keyName(sender) != verifier.Name() {
		return "", fmt.Errorf("the key is that of %.128q, but the sender is %s",
			verifier.Name(), sender)
	}
	return publicKey, nil
}

// signedText returns the bytes that an event's signature covers: its canonical
// JSON (RFC 8785) without the attributes that are added after signing. Unlike
// in the RFC, integers are not rounded to float64, since revisions may exceed
// 2^53.
func signedText(encoded []byte) ([]byte, error) {
	var members map[string]jsontext.Value
	if err := json.Unmarshal(encoded, &members); err != nil {
		return nil, fmt.Errorf("read the signed event: %w", err)
	}
	delete(members, journal.PrincipalAttribute)
	delete(members, journal.AliasesAttribute)
	delete(members, AuthorSignatureAttribute)

	text, err := json.Marshal(members)
	if err == nil {
		err = (*jsontext.Value)(&text).Canonicalize(jsontext.CanonicalizeRawInts(false))
	}
	if err != nil {
		return nil, fmt.Errorf("canonicalize the signed event: %w", err)
	}
	return append([]byte(eventContext), text...), nil
}
