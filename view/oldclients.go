package view

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

// A released client over NATS folds its group itself, from the first record, and heeds a decision
// only if its basis is the version that the client has counted. After one record with another
// verdict there, it would miss every later yield. So from that record on the group is also folded
// by the released rules, and decisions state that version as their basis (rule ReleasedFold).
//
// Such a client may start at any later time, so the second fold lasts as long as it could.

// releasedRules is the newest version of the rules that released clients know.
const releasedRules = int(feature.TermOrder) - 1

// mayBeFolded reports whether clients may read the group's records. Under retention they ask journald.
func (g *Group) mayBeFolded() bool { return g.forgetAfter == 0 }

// mayFoldReleasedRules reports whether a candidate, which may be nil, may be such a client.
func (k *Candidate) mayFoldReleasedRules() bool {
	return k != nil && k.Joined != 0 && !k.KnowsTermOrder
}

// departFromReleasedRules begins the second fold. Call it before the current record makes
// a change that released rules would not make.
func (f *recordApplier) departFromReleasedRules() {
	if g := f.group; f.view.beginReleasedFold(g) && f.isDeduplicatedByID() { // the copy is yet to get the current record
		g.Released.Recent = g.Released.Recent[:len(g.Released.Recent)-1]
	}
}

// beginReleasedFold copies a group, and reports false if it needs no copy or has one.
func (v *View) beginReleasedFold(g *Group) bool {
	if g.Released != nil || !g.mayBeFolded() {
		return false
	}
	copied, err := g.clone()
	if err != nil { // only for a type that has no JSON form, which is a bug in this program
		panic(fmt.Sprintf("copy a part of the view: %v", err))
	}
	for _, c := range copied.Components {
		c.Claim, c.Evidence = packedClaim{}, nil
	}
	copied.Early = nil
	g.Released = copied
	v.openReleasedFold(g)
	return true
}

// openReleasedFold gives Group.Released a view of its own.
func (v *View) openReleasedFold(g *Group) {
	g.releasedFold = New()
	g.releasedFold.rulesVersion, g.releasedFold.projectorEpoch = min(v.rulesVersion, releasedRules), v.projectorEpoch
	g.releasedFold.adoptGroup(g.Released)
}

// foldAsReleased passes a record to a group's second fold, and reports whether it has raised the version there.
func (v *View) foldAsReleased(g *Group, r *journal.Record) bool {
	g.hashCache.valid = false
	if !g.mayBeFolded() {
		g.Released, g.releasedFold = nil, nil
		delete(v.clock.Released, g.Name)
		return false
	}
	before := g.Released.Version
	g.releasedFold.time, g.releasedFold.lastProjectorRecord = maxTime(v.time, v.clock.Released[g.Name]), v.lastProjectorRecord
	g.releasedFold.Apply(r)
	return g.Released.Version != before
}

// takeOverReleasedFolds passes a takeover to all second folds.
func (v *View) takeOverReleasedFolds(r journal.Record) {
	r.Event.Data = &journal.Takeover{Rules: min(v.rulesVersion, releasedRules)}
	for _, g := range v.groups {
		if g.Released != nil {
			v.foldAsReleased(g, &r)
		}
	}
}

// versionsAhead returns how far the group's version is above that of released clients.
func (g *Group) versionsAhead() uint64 {
	if g.Released == nil {
		return 0
	}
	return g.Version - g.Released.Version
}

// senderKnows reports whether the sender of a join gets its standing by rules with a feature.
// One with a principal asks journald.
func senderKnows(join *journal.Event, f feature.Feature) bool {
	rules, err := strconv.Atoi(join.Attribute(journal.RulesAttribute))
	return join.Principal() != "" || (err == nil && f.In(rules))
}

// freezeReleasedFold follows a released client, whose time never goes back. It reads
// the takeovers and its own group.
func (v *View) freezeReleasedFold(g *Group, step *ClockStep) {
	hasSeenOldClock := max(v.projectorEpoch, g.Changed) >= step.AheadSince
	for _, c := range g.Components {
		hasSeenOldClock = hasSeenOldClock || c.Changed >= step.AheadSince
	}
	if hasSeenOldClock && slices.ContainsFunc(slices.Collect(maps.Values(g.Candidates)), (*Candidate).mayFoldReleasedRules) {
		v.beginReleasedFold(g)
	}
	if hasSeenOldClock && g.Released != nil {
		if v.clock.Released == nil {
			v.clock.Released = map[string]time.Time{}
		}
		v.clock.Released[g.Name] = maxTime(v.clock.Released[g.Name], step.From)
	}
}

// legacyRulesAcceptTransfer reports whether the legacy rules would accept a
// transfer. Only such a transfer raises the group's version. An older journald
// that reads the same journal thus counts the same version, and ignores the
// same decisions as outdated.
func (f *recordApplier) legacyRulesAcceptTransfer(d *journal.Transfer) bool {
	t := f.component.Term
	if !f.group.has(feature.LastingTransfers) || t == nil || t.Yield != nil {
		return false
	}

	legacy := *f.group
	legacy.rulesVersion = 1
	return legacy.transferRejection(f.component, d.To, d.Force, f.view.time) == ""
}

func (g *Group) mayHaveOldClient(now time.Time, live Liveness) bool {
	for _, k := range g.Candidates {
		goneSince := live.Stale[k.holderKey(g)]
		if k.Joined == 0 {
			goneSince = k.LeftAt
		}
		isGone := (k.Joined == 0 || !goneSince.IsZero()) && now.Sub(goneSince) > mayReturnWithin
		if !k.KnowsBatches && !isGone {
			return true
		}
	}
	return false
}
