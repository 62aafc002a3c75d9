package node

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/journal/natslog"
)

// repairShownFor is the time for which a repair is a warning. The journal is whole again, but its disk may be failing.
const repairShownFor = 24 * time.Hour

// storageConcerns returns the findings about damaged records, and about the limits of NATS.
func (n *Node) storageConcerns() (concerns []api.Concern) {
	instance := n.config.Settings.Instance
	if known := n.Log.Damage(); len(known) > 0 {
		damage := api.Concern{Name: api.FindingDamage, Severity: api.Critical, Detail: n.describeDamage(known)}
		if !n.config.Settings.NATS.Embedded { // embedded members tell each other
			damage.Instance = instance
		}
		concerns = append(concerns, damage)
	}
	if until := n.lastRepair.At.Add(repairShownFor); time.Now().Before(until) {
		concerns = append(concerns, api.Concern{Name: api.FindingRepair, Severity: api.Warning, Instance: instance, Detail: fmt.Sprintf(
			"when %s started at %s, %s; check its disk and memory; this warning lasts until %s",
			instance, n.lastRepair.At.Format(time.RFC3339), n.lastRepair.What, until.Format(time.RFC3339))})
	}
	for _, limit := range n.Log.ReachedLimits() {
		concerns = append(concerns,
			api.Concern{Name: api.FindingNATSLimit, Severity: api.Warning, Instance: instance, Subject: limit.Stream, Detail: limit.Detail})
	}
	return concerns
}

func (n *Node) describeDamage(known []natslog.Damage) string {
	text := fmt.Sprintf("record %d is damaged or lost", known[0].Sequence)
	if len(known) > 1 {
		text += fmt.Sprintf(", as are at least %d more", len(known)-1)
	}

	var remedy string
	switch nats, server := &n.config.Settings.NATS, known[0].Server; {
	case !nats.Embedded:
		remedy = "replace the copy of " + cmp.Or(server, "the NATS server") + " before journald restarts"
	case nats.Cluster.Name != "":
		remedy = "restart the member " + server + ", which then fetches its copy again"
	default:
		remedy = "a restart corrects a flipped bit, but any other damage keeps journald from starting, so have a backup ready"
	}
	return text + "; " + remedy + `; see "Damaged files" in docs/operations/backup.md`
}

func (n *Node) readLastRepair(ctx context.Context) {
	if !n.effective.NATS.Embedded {
		return
	}
	var err error
	if n.lastRepair, err = journalfiles.LastRepair(n.effective.Data); err != nil {
		n.logger.WarnContext(ctx, "the note on the last repair of the journal can't be read", "error", err)
	}
}
