package snapshot

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// A NATS object store is a stream. A writer publishes an object's parts
// (chunks) to one subject, and then a message that describes the object (ADR-20
// of NATS). If it is killed in between, the parts take up space but appear in
// no listing, so they can be found only in the underlying stream.
const (
	streamName = natsnames.Objects + Bucket
	partPrefix = "$O." + Bucket + ".C."
)

// abandonedAfter is how old the last part of an incomplete object must be
// before the object is removed. It is well above saveTimeout, so the writer has
// given up by then.
const abandonedAfter = 3 * saveTimeout

// removeUnfinished removes abandoned parts that belong to no complete object.
func (s *Store) removeUnfinished(ctx context.Context, objects jetstream.ObjectStore) error {
	// List the parts before the objects, because a writer stores the parts
	// first.
	unfinished, err := s.countParts(ctx, partPrefix+">")
	if err != nil {
		return err
	}
	complete, err := completeObjects(ctx, objects)
	if err != nil {
		return err
	}

	for _, object := range complete {
		delete(unfinished, partPrefix+object.NUID)
	}
	for subject := range unfinished {
		if err := s.removeParts(ctx, subject); err != nil {
			return fmt.Errorf("remove an unfinished snapshot: %w", err)
		}
	}
	return nil
}

// countParts counts the parts of each object on the subjects that match a
// filter.
func (s *Store) countParts(ctx context.Context, subjects string) (map[string]uint64, error) {
	stream, err := s.js.Stream(ctx, streamName)
	if err != nil {
		return nil, fmt.Errorf("count parts of snapshots: %w", err)
	}
	info, err := stream.Info(ctx, jetstream.WithSubjectFilter(subjects))
	if err != nil {
		return nil, fmt.Errorf("count parts of snapshots: %w", err)
	}
	return info.State.Subjects, nil
}

// removeParts removes the parts of an incomplete object, unless its writer may
// still be active.
func (s *Store) removeParts(ctx context.Context, subject string) error {
	stream, err := s.js.Stream(ctx, streamName)
	if err != nil {
		return err
	}
	newest, err := stream.GetLastMsgForSubject(ctx, subject)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil // removed already
	}
	if err != nil {
		return err
	}

	if age := time.Since(newest.Time); age.Abs() < s.abandonedAfter {
		return nil
	}
	s.opts.Logger.InfoContext(ctx, "removed an incomplete snapshot",
		"object", strings.TrimPrefix(subject, partPrefix))
	return stream.Purge(ctx, jetstream.WithPurgeSubject(subject))
}
