package node

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/api"
)

// targetConcerns returns the faults of targets that the journal has no record of.
// They name no group, since anybody may read a check.
func (n *Node) targetConcerns() []api.Concern {
	concerns := n.targets.ServiceConcerns()
	if groups := n.Projector.GroupsWithoutFile(); len(groups) > 0 {
		detail := fmt.Sprintf("this instance has no configuration file, but the journal has targets or managed elections from one "+
			"(groups: %d); start it with --config, with an empty file to remove them", len(groups))
		concerns = append(concerns, api.Concern{
			Name: api.FindingConfiguration, Severity: api.Warning, Instance: n.config.Settings.Instance, Detail: detail,
		})
	}
	if n.Projector.IsBucketWrong() {
		severity := api.Warning
		if n.Projector.IsBucketMisleading() {
			severity = api.Critical
		}
		concerns = append(concerns, api.Concern{
			Name: api.FindingBucket, Severity: severity,
			Detail: "the bucket leaders stays wrong or can't be read; `journald diff` lists the keys, and the active instance's log has the cause",
		})
	}
	return concerns
}

// compareAfterReconnects lets the projector find a bucket that has changed while NATS was away.
func (n *Node) compareAfterReconnects(ctx context.Context) error {
	conn := n.Log.JetStream().Conn()
	reconnects := conn.StatusChanged(nats.CONNECTED)
	defer conn.RemoveStatusListener(reconnects)
	for {
		select {
		case <-reconnects:
			n.Projector.CompareBucket(ctx)
		case <-ctx.Done():
			return nil
		}
	}
}
