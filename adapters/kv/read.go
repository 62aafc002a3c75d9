package kv

import (
	"context"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Target returns the target that shows the leaders of a group in this bucket.
func (b *Bucket) Target(group string) projector.Target { return &target{Bucket: b, group: group} }

// target binds the shared bucket to one group. Only Read needs this, because a
// pushed document names its group itself.
type target struct {
	*Bucket
	group string
}

// Read implements [projector.Target]. An invalid value is treated like a
// missing leader.
func (t *target) Read(ctx context.Context, components []string) ([]projector.Observation, error) {
	observations := make([]projector.Observation, 0, len(components))
	for _, component := range components {
		e, err := t.read(ctx, journal.Key(t.group, component))
		if err != nil {
			return nil, err
		}
		observations = append(observations, projector.Observation{
			Component: component,
			Revision:  e.revision,
			Sequence:  e.leader.Sequence,
			Entry:     e.leader.asEntry().Leader,
			State:     e.leader.State,
		})
	}
	return observations, nil
}
