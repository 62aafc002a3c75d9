// Package identity tells one journal from another, and from its own past. See
// docs/internals/design.md.
package identity

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// Metadata is the key under which the journal's stream has its identity.
const Metadata = "journald-identity"

// Journal has the form ID.GENERATION.SUFFIX. A restore keeps the id, and raises
// the generation. The random suffix tells two restores of one backup apart.
type Journal string

// upgraded is the suffix of a journal that was created without an identity.
const upgraded = "0"

var form = regexp.MustCompile(`^[0-9a-f]{16}\.[1-9]\d{0,8}\.[0-9a-f]{1,8}$`)

// Parse returns "" for a text that is no identity.
func Parse(text string) Journal {
	if !form.MatchString(text) {
		return ""
	}
	return Journal(text)
}

// New returns the identity of a new journal.
func New() Journal { return Journal(randomHex(8) + ".1." + randomHex(4)) }

// Restored returns the next generation. A backup without an identity gets a new id.
func (j Journal) Restored() Journal {
	if j == "" {
		j = New()
	}
	return Journal(fmt.Sprintf("%s.%d.%s", j.ID(), j.Generation()+1, randomHex(4)))
}

func randomHex(size int) string {
	random := make([]byte, size)
	rand.Read(random)
	return hex.EncodeToString(random)
}

func (j Journal) part(i int) string { return strings.Split(string(j)+"..", ".")[i] }

// ID returns the part that all generations share.
func (j Journal) ID() string { return j.part(0) }

// Generation is 1 until the first restore.
func (j Journal) Generation() int {
	n, _ := strconv.Atoi(j.part(1)) // 0 without an identity
	return n
}

// WasUpgraded reports whether the journal may have members that know no identity.
func (j Journal) WasUpgraded() bool { return j.part(2) == upgraded }

// Describe returns the identity in words.
func (j Journal) Describe() string {
	return fmt.Sprintf("journal %s, generation %d (%s)", j.ID(), j.Generation(), j.part(2))
}

// Of returns the identity of a stream. If it has none, that follows from the time
// of its creation, so instances that are upgraded at once agree on it.
func Of(info *jetstream.StreamInfo) Journal {
	if stored := Parse(info.Config.Metadata[Metadata]); stored != "" {
		return stored
	}
	sum := sha256.Sum256([]byte(info.Created.UTC().Format(time.RFC3339Nano)))
	return Journal(hex.EncodeToString(sum[:8]) + ".1." + upgraded)
}

// Lookup returns a value in the metadata of the journal's stream, or "".
func Lookup(ctx context.Context, js jetstream.JetStream, key string) (value string, err error) {
	err = natsconn.Retry(ctx, func(ctx context.Context) error {
		s, err := js.Stream(ctx, natsnames.Journal)
		if err == nil {
			value = s.CachedInfo().Config.Metadata[key]
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read the metadata of the journal's stream: %w", err)
	}
	return value, nil
}

// Store sets a value in that metadata, unless it is there.
func Store(ctx context.Context, js jetstream.JetStream, key, value string) error {
	err := natsconn.Retry(ctx, func(ctx context.Context) error {
		s, err := js.Stream(ctx, natsnames.Journal)
		if err == nil && s.CachedInfo().Config.Metadata[key] != value {
			_, err = js.UpdateStream(ctx, With(s.CachedInfo().Config, key, value))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("change the metadata of the journal's stream: %w", err)
	}
	return nil
}

// With returns the settings of a stream with one more value in their metadata.
func With(config jetstream.StreamConfig, key, value string) jetstream.StreamConfig {
	metadata := map[string]string{}
	maps.Copy(metadata, config.Metadata)
	metadata[key], config.Metadata = value, metadata
	return config
}
