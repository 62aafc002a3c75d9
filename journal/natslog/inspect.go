package natslog

import (
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// Inspect returns what keeps an open journal from its guarantees, each with its
// remedy: settings that [Open] would refuse, and missing records. It sends no
// request, and info must come from the stream's leader.
func (l *Log) Inspect(info *jetstream.StreamInfo) error {
	faults := []error{l.syncCheck.lastFault()}
	if isClosed(info) {
		return faults[0] // a rebuild or a restore is under way
	}

	want := l.opts.streamConfig()
	if l.opts.Server != nil {
		want.Replicas = 1 // an embedded cluster adds replicas when it has the members
	}
	if unmet := unmetRequirements(&info.Config, &want); len(unmet) > 0 {
		faults = append(faults, &unmetRequirementsError{unmet: unmet})
	}

	before := l.skipped
	if HasRetention(info) {
		before = max(info.State.FirstSeq, 1) - 1
	}
	expected := info.State.LastSeq - min(before, info.State.LastSeq)
	if have := info.State.Msgs; have < expected {
		faults = append(faults, fmt.Errorf("stream %s has lost %d of its %d records; %s", Name, expected-have, expected, natsconn.LossRemedy))
	}
	return errors.Join(faults...)
}
