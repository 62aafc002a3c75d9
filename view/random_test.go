package view_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// generator makes random journals with few names, so that the events interact.
// They include correct and wrong decisions, and repeated records. It applies
// them to a view to choose likely events.
type generator struct {
	t       *rapid.T
	random  *rand.Rand // uniform; nil: use rapid's values
	view    *view.View
	now     time.Time
	records []journal.Record

	rules       int      // of the last takeover
	epochs      []uint64 // of takeovers
	runs        uint64   // last health run
	revisions   uint64   // last revision of a target
	delistAfter policy.Duration
	live        view.Liveness
	fixed       bool // no changes of rules, policy and targets, and no gaps
	redelivered bool // repeat some records
	batches     bool // the groups decide in batches, and some are balanced
}

func newGenerator(t *rapid.T) *generator {
	return newGeneratorWith(t, rapid.SampledFrom([]bool{false, false, true}).Draw(t, "batches"))
}

func newGeneratorWith(t *rapid.T, batches bool) *generator {
	g := &generator{t: t, view: view.New(), now: epoch, redelivered: true, live: emptyLiveness(), batches: batches}
	if rapid.SampledFrom([]bool{true, true, false}).Draw(t, "evenly") {
		g.random = rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	}
	g.takeover()
	g.add(g.policy("plain"))
	g.add(g.policy("guarded"))
	if batches { // any decision of a batch begins them
		for _, group := range []string{"plain", "guarded"} {
			first := &journal.Alert{Name: "ObserversSilent", Reason: "test", Decision: journal.Decision{Projector: 1, Seen: g.view.Sequence()}}
			g.add(journal.Event{Source: "projector/p", Group: group, Data: first})
			g.view.RequeueGroup(group)
		}
	}
	return g
}

// journal returns a whole journal.
func (g *generator) journal() []journal.Record {
	for range g.length(150) {
		g.step()
	}
	return g.records
}

func (g *generator) length(most int) int { return 1 + g.below("length", most) }

// below returns a number from 0 to n-1.
func (g *generator) below(label string, n int) int {
	if g.random != nil {
		return g.random.IntN(n)
	}
	return rapid.IntRange(0, n-1).Draw(g.t, label)
}

func (g *generator) pick(label string, from ...string) string { return from[g.below(label, len(from))] }

func (g *generator) number(label string, most int) uint64 { return uint64(1 + g.below(label, most)) }

func (g *generator) chance(label string, percent int) bool { return g.below(label, 100) < percent }

// step appends a record and returns it with its result.
func (g *generator) step() (*journal.Record, view.Result) {
	if g.chance("time passes", 30) {
		g.now = g.now.Add([]time.Duration{time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 10 * time.Minute}[g.below("time", 5)])
	}
	if g.chance("a sign of life, or none", 10) {
		g.changeHeartbeat()
	}
	if g.redelivered && g.chance("again", 10) {
		return g.redeliver(g.below("which", len(g.records)))
	}
	if p := g.proposals(); len(p) > 0 && g.chance("the projector acts", 60) {
		return g.add(p[0])
	}
	return g.add(g.event())
}

// proposals returns the events of the decisions that are due.
func (g *generator) proposals() []journal.Event {
	var all []journal.Event
	for _, p := range g.view.Decide(g.now, g.live, neverBusy) {
		current, _ := g.view.Projector()
		all = append(all, p.Events("projector/p", current, g.now)...)
	}
	return all
}

func (g *generator) add(e journal.Event) (*journal.Record, view.Result) {
	if e.ID == "" {
		e.ID = fmt.Sprintf("id-%d", len(g.records)+1)
	}
	e.Time = g.now
	if g.chance("late, or a wrong clock", 15) {
		e.Time = g.now.Add([]time.Duration{-time.Hour, -20 * time.Second, -3 * time.Second, time.Minute}[g.below("lag", 4)])
	}
	r := newRecord(g.t, uint64(len(g.records))+1, g.now, e)
	return g.apply(r)
}

// redeliver appends an old record again.
func (g *generator) redeliver(i int) (*journal.Record, view.Result) {
	r := g.records[i]
	r.Sequence, r.Time = uint64(len(g.records))+1, g.now
	return g.apply(r)
}

func (g *generator) apply(r journal.Record) (*journal.Record, view.Result) {
	if _, ok := r.Event.Data.(*journal.Takeover); ok {
		g.epochs = append(g.epochs, r.Sequence)
	}
	g.records = append(g.records, r)
	switch d := r.Event.Data.(type) { // a sign of life
	case *journal.Join:
		g.hear(view.Holder{Group: r.Event.Group, Candidate: d.Candidate, Incarnation: d.Incarnation})
	case *journal.Health:
		g.hear(view.Holder{Group: r.Event.Group, Candidate: d.Candidate, Incarnation: d.Incarnation})
	}
	return &r, g.view.Apply(&r)
}

// hear ends a silence as the projector does. The record itself may be a repeated one, which queues nothing.
func (g *generator) hear(h view.Holder) {
	if _, isSilent := g.live.Stale[h]; isSilent {
		delete(g.live.Stale, h)
		g.view.Requeue(h.Group, h.Candidate)
	}
}

// changeHeartbeat changes what the projector has seen of a candidate's
// heartbeats.
func (g *generator) changeHeartbeat() {
	h := view.Holder{Group: "plain", Candidate: g.candidate(), Incarnation: g.incarnation()}
	switch g.pick("liveness", "silent", "overdue", "expired", "alive", "alive") {
	case "silent":
		g.live.Stale[h] = g.now
	case "overdue":
		g.live.Lapsed[h] = g.now
	case "expired":
		g.live.Lapsed[h] = g.now
		g.live.Ended[h] = view.Ending{Since: g.now, Sequence: g.view.Sequence()}
	case "alive":
		delete(g.live.Stale, h)
		delete(g.live.Lapsed, h)
	}
	g.view.Requeue(h.Group, h.Candidate)
}

func (g *generator) takeover() {
	g.add(journal.Event{Source: "projector/p", Group: "_", Data: g.newTakeover()})
}

// newTakeover mostly keeps the version of the rules.
func (g *generator) newTakeover() *journal.Takeover {
	if g.batches || g.fixed {
		g.rules = view.Rules
	} else if g.rules == 0 || g.chance("other rules", 20) {
		g.rules = view.Rules - g.below("rules", view.Rules)
	}
	return &journal.Takeover{Instance: "p", Rules: g.rules, DelistAfter: g.delistAfter}
}

func (g *generator) group() string {
	return g.pick("group", "plain", "plain", "plain", "plain", "guarded", "guarded", "unnamed")
}

func (g *generator) component() string { return g.pick("component", "a", "a", "a", "b") }

func (g *generator) candidate() string { return g.pick("candidate", "k1", "k2", "k3") }

func (g *generator) session() string { return g.pick("session", "S1", "S2", "S3", "S4", "S5", "S6") }

func (g *generator) address() string { return g.pick("address", "http://one", "http://two") }

func (g *generator) incarnation() string {
	return g.pick("incarnation", "1", "1", "1", "1", "1", "2", "3")
}

func (g *generator) end() string {
	return g.pick("end", journal.EndLapsed, journal.EndUnmeasured, journal.EndReleased, journal.EndFinished,
		journal.EndAbandoned, journal.EndDeleted)
}

func (g *generator) target() string { return g.pick("target", "cm", "cm", "zk", "mirror", "nowhere") }

// revision returns a revision that is mostly a new one.
func (g *generator) revision() uint64 {
	if g.chance("an old revision", 20) {
		return g.number("revision", 40)
	}
	g.revisions++
	return g.revisions
}

// event returns an event of a random kind. Most concern an open session or the
// newest intent, since others have no effect.
func (g *generator) event() journal.Event {
	e := journal.Event{Source: "candidate/k", Group: g.group()}
	kind := g.pick("kind",
		"grant", "grant", "grant", "confirm", "confirm", "confirm", "revoke", "release", "ready", "retry", "withdraw", "join", "join", "leave",
		"health", "health", "health", "health", "health", "watch", "watch", "watch", "push", "push", "push", "transfer", "exclude",
		"include", "pause", "resume", "policy", "takeover", "yield", "hold", "stale", "alert", "clear", "checkpoint", "garbage",
	)
	switch kind {
	case "grant", "confirm", "revoke", "release", "ready", "retry", "withdraw":
		e.Component = g.component()
		g.sessionEvent(g.applicableKind(kind, &e), &e)
	case "join", "leave", "health":
		e.Data = g.candidateEvent(kind, e.Group)
	case "watch":
		e.Source = "observer/o"
		e.Data = g.watch(&e)
	case "transfer", "exclude", "include", "pause", "resume":
		e.Source = "operator/alice"
		e.Data = g.order(kind, &e)
	case "policy":
		if !g.fixed {
			return g.policy(e.Group)
		}
		e.Data = &journal.Leave{Candidate: "unknown", Incarnation: "1"}
	case "takeover", "checkpoint":
		e.Source, e.Group = "projector/p", "_"
		e.Data = g.newTakeover()
		if kind == "checkpoint" {
			e.Data = &journal.Checkpoint{Sequence: 1, ViewHash: "h", TreeSize: 1, RootHash: "r"}
		}
	case "garbage": // an unknown component
		e.Component, e.Data = "unknown", &journal.Release{Session: "S9", Reason: "test"}
	default:
		e.Component = g.component()
		if better := g.applicableKind(kind, &e); better != kind {
			g.sessionEvent(better, &e)
			break
		}
		e.Source = "projector/p"
		g.decision(kind, &e)
	}
	return e
}

// applicableKind mostly returns grant if the event would need a term, and
// confirm if it would need an intent.
func (g *generator) applicableKind(kind string, e *journal.Event) string {
	c := g.componentOf(e)
	switch {
	case g.chance("senseless", 20):
	case c.Term == nil && kind != "push":
		return "grant"
	case c.Intent == nil && c.Term != nil && (kind == "push" || kind == "revoke"):
		return "confirm"
	}
	return kind
}

// componentOf returns the component of an event, or an empty one.
func (g *generator) componentOf(e *journal.Event) *view.Component {
	if group := g.view.Group(e.Group); group != nil && group.Components[e.Component] != nil {
		return group.Components[e.Component]
	}
	return &view.Component{}
}

func (g *generator) sessionEvent(kind string, e *journal.Event) {
	session, candidate := g.session(), g.candidate()
	if t := g.componentOf(e).Term; t != nil && kind != "grant" && g.chance("the open one", 60) {
		session, candidate = t.Session, t.Candidate
	}
	if g.chance("an observer", 20) {
		e.Source = "observer/o"
	}
	switch kind {
	case "grant":
		d := &journal.Grant{Candidate: candidate, Session: session, Continues: g.pick("continues", "", "", g.session())}
		d.Follows = g.pick("follows", "", "", journal.AnySession, g.session())
		if g.chance("lock", 20) {
			d.Lock = &journal.Lock{Kind: "lease", Revision: g.number("lock revision", 4)}
		}
		if g.chance("the projector elects", 10) {
			e.Source, d.Decision = "projector/p", g.newDecision(e.Group)
		}
		e.Data = d
	case "confirm":
		d := &journal.Confirm{Session: session, Candidate: candidate, Address: g.address(), Attempt: g.number("attempt", 5)}
		if g.chance("properties", 20) {
			d.Properties = map[string]string{"zone": g.pick("zone", "x", "y")}
		}
		e.Data = d
	case "revoke":
		d := &journal.Revoke{Session: session, Reason: "lost", End: g.pick("end", "", g.end())}
		if g.chance("expired", 20) {
			d.Lease = &journal.LeaseEnd{Renewed: g.now.Add(-15 * time.Second)}
		}
		if g.chance("the projector revokes", 10) {
			e.Source, d.Decision = "projector/p", g.newDecision(e.Group)
		}
		e.Data = d
	case "release":
		e.Data = &journal.Release{Session: session, Reason: "stopped"}
	case "ready":
		e.Data = &journal.Ready{Session: session, Ready: g.chance("ready", 50)}
	case "retry":
		e.Data = &journal.Retry{Session: session, Attempt: 1, Error: "503"}
	case "withdraw":
		d := &journal.Withdraw{Session: session, Reason: "test", Ends: g.chance("ends", 30)}
		if g.chance("an operator withdraws", 30) {
			e.Source, d.Session = "operator/alice", ""
		}
		e.Data = d
	}
}

func (g *generator) candidateEvent(kind, group string) journal.Data {
	name, incarnation := g.candidate(), g.incarnation()
	if state := g.view.Group(group); state != nil && state.Candidates[name] != nil && g.chance("the present incarnation", 80) {
		incarnation = max(state.Candidates[name].Incarnation, "1")
	}
	switch kind {
	case "join":
		components := []string{"a", "b"}[:g.number("components", 2)]
		if g.chance("named twice", 10) {
			components = append(components, "a")
		}
		return &journal.Join{Candidate: name, Incarnation: incarnation, Components: components, Priority: int(g.number("priority", 2))}
	case "leave":
		return &journal.Leave{Candidate: name, Incarnation: incarnation}
	}
	d := &journal.Health{
		Candidate: name, Incarnation: incarnation, Check: g.pick("check", "disk", "disk", "disk", "http"),
		Status: g.pick("status", "pass", "fail"), Run: g.number("run", 12),
	}
	if g.chance("the next run", 80) {
		g.runs++
		d.Run = 12 + g.runs
	}
	return d
}

func (g *generator) watch(e *journal.Event) journal.Data {
	d := &journal.Watch{Target: g.target(), Gap: !g.fixed && g.chance("gap", 10)}
	if d.Gap && g.chance("a note", 50) {
		e.Component, d.Since, d.Reason = g.component(), g.now.Add(-time.Second), "paused"
		switch g.pick("note", "begins", "ends", "vacant") {
		case "ends":
			d.Until = g.now
		case "vacant":
			d.Vacant = g.end()
		}
		return d
	}
	if d.Gap && g.chance("bare gap", 50) {
		return d
	}
	e.Component = g.component()
	d.Revision = g.revision()
	if g.chance("fence", 60) {
		d.Sequence = g.number("sequence", len(g.records))
	}
	if i := g.componentOf(e).Intent; i != nil && g.chance("the intent's fence", 50) {
		d.Sequence = i.Sequence
	}
	if g.chance("holder", 70) {
		d.Holder = g.candidate()
	}
	if g.chance("entry", 60) {
		d.Entry = &journal.LeaderInfo{Session: g.session(), Address: g.address()}
		if l := g.componentOf(e).Leader(); l != nil && g.chance("the intent", 40) {
			d.Entry = &journal.LeaderInfo{Session: l.Session, Address: l.Address, Candidate: l.Candidate}
		}
		if g.chance("what no confirmation could say", 5) {
			d.Entry.Session = "not\nprintable"
		}
	}
	return d
}

func (g *generator) order(kind string, e *journal.Event) journal.Data {
	until := time.Time{}
	if g.chance("until", 50) {
		until = g.now.Add(time.Duration(g.number("minutes", 20)) * time.Minute)
	}
	switch kind {
	case "transfer":
		e.Component = g.component()
		return &journal.Transfer{To: g.pick("to", "", "k1", "k2", "k3"), Force: g.chance("force", 30), Order: newOrder()}
	case "exclude":
		return &journal.Exclude{Candidate: g.candidate(), Until: until, Order: newOrder()}
	case "include":
		return &journal.Include{Candidate: g.candidate(), Order: newOrder()}
	case "pause":
		return &journal.Pause{Until: until, Order: newOrder()}
	}
	return &journal.Resume{Order: newOrder()}
}

func (g *generator) policy(group string) journal.Event {
	e := journal.Event{Source: "operator/alice", Group: group}
	d := &journal.Policy{Policy: defaultPolicy(), Order: newOrder()}
	d.Policy.OnRevoke = g.pick("onRevoke", policy.Retain, policy.Clear)
	d.Policy.OnErase.Default = g.pick("onErase", policy.Restore, policy.Alert)
	d.Policy.Flapping = int(g.number("flapping", 4))
	d.Policy.Health.MaxYields = int(g.number("maxYields", 2))
	d.Policy.Health.FailureThreshold = int(g.number("failureThreshold", 2))
	d.Policy.Health.SilentLeader = g.pick("silentLeader", policy.Hold, policy.Yield)
	if group == "guarded" {
		d.Policy.Authority = policy.Backend
	} else if g.chance("managed", 40) {
		d.Policy.Election = policy.Managed
	}
	if g.batches && g.chance("balance", 50) {
		d.Policy.Balance = policy.Even
	}
	if g.fixed || len(g.records) < 3 || g.chance("targets", 70) {
		d.Targets = g.targets(group == "guarded")
	}
	if len(g.records) > 3 && g.chance("the configuration", 30) {
		e.Source, d.Decision = "projector/p", g.newDecision(group)
	}
	e.Data = d
	return e
}

func (g *generator) targets(guarded bool) *[]journal.Target {
	all := []journal.Target{
		{Name: "cm", Kind: "k8s/configmap", Guarded: guarded},
		{Name: "zk", Kind: "zk", Components: [][]string{nil, {}, {"a"}}[g.number("zk shows", 3)-1]},
		{Name: "mirror", Kind: "zk", Observe: true},
	}
	all = all[:g.number("targets", 3)]
	return &all
}

// newDecision returns a decision's fields, mostly valid ones.
func (g *generator) newDecision(group string) *journal.Decision {
	d := &journal.Decision{Projector: g.epochs[len(g.epochs)-1]}
	if state := g.view.Group(group); state != nil {
		d.Basis = state.Version
	}
	if g.chance("wrong basis", 20) {
		d.Basis += g.number("off by", 3) - 2
		d.Basis = min(d.Basis, 1000) // below none there is nothing
	}
	if g.batches && g.chance("in a batch", 70) {
		d.Seen = g.view.Sequence() + 1 - g.number("seen", 3)
	}
	if g.chance("wrong projector", 15) {
		d.Projector = append([]uint64{99}, g.epochs...)[g.below("epoch", len(g.epochs)+1)]
	}
	return d
}

func (g *generator) decision(kind string, e *journal.Event) {
	d, c := *g.newDecision(e.Group), g.componentOf(e)
	session := g.session()
	if c.Term != nil && g.chance("the open one", 70) {
		session = c.Term.Session
	}
	switch kind {
	case "push":
		e.Data = g.push(d, c)
	case "yield":
		e.Data = &journal.Yield{Session: session, To: g.pick("to", "", "k1", "k2"), Reason: "test", Decision: d}
	case "hold":
		e.Data = &journal.Hold{Session: session, Reason: "test", Decision: d}
	case "stale":
		e.Component = ""
		e.Data = &journal.Stale{Candidate: g.candidate(), Incarnation: g.incarnation(), Since: g.now, Decision: d}
	case "alert":
		e.Data = &journal.Alert{Name: g.alert(), Reason: "test", Decision: d}
	case "clear":
		e.Data = &journal.Clear{Name: g.alert(), Reason: "test", Decision: d}
	}
}

func (g *generator) alert() string {
	return g.pick("alert", "NoLeader", "YieldBlocked", "PublishedDrift", "TargetFailing", "Custom")
}

func (g *generator) push(d journal.Decision, c *view.Component) journal.Data {
	p := &journal.Push{
		Target: g.target(), Intent: g.number("intent", len(g.records)), Attempt: int(g.number("attempt", 4)), Decision: d,
		Outcome:  g.pick("outcome", journal.OK, journal.OK, journal.Superseded, journal.Failed, journal.Unknown),
		Revision: g.revision(),
	}
	if i := c.Intent; i != nil && g.chance("the newest intent", 80) {
		p.Intent = i.Sequence
		if i.Replaced != 0 && g.chance("the one before", 20) {
			p.Intent = i.Replaced
		}
	}
	if p.Outcome != journal.OK {
		p.Error, p.Permanent = "test", g.chance("permanent", 30)
	}
	return p
}

// restoreCopy returns a copy by way of a snapshot. Everything is queued in it.
func restoreCopy(t require.TestingT, v *view.View) *view.View {
	var b bytes.Buffer
	require.NoError(t, v.Snapshot(&b))
	again, err := view.Restore(&b)
	require.NoError(t, err)
	return again
}

// stateOf returns the part of the snapshot that Hash covers.
func stateOf(t require.TestingT, v *view.View) string {
	var b bytes.Buffer
	require.NoError(t, v.Snapshot(&b))
	// The sequence and the time come before the projector.
	_, text, found := bytes.Cut(b.Bytes(), []byte(`"projector":`))
	require.True(t, found)
	return regexp.MustCompile(`"acted":\d+,`).ReplaceAllString(string(text), "")
}

// decideAll applies decisions until there are none.
func (g *generator) decideAll() {
	current, _ := g.view.Projector()
	var decided []string
	for range 100 {
		all := g.view.Decide(g.now, g.live, neverBusy)
		if len(all) == 0 {
			return
		}
		decided = append(decided, fmt.Sprintf("%+v", all[0].Data[0]))
		for _, p := range all {
			for _, e := range p.Events("projector/p", current, g.now) {
				_, result := g.add(e)
				require.Equal(g.t, !p.IsRelayed(), result.Verdict == view.Applied, "%+v", e.Data)
			}
		}
	}
	require.Fail(g.t, "the decisions do not end", "%q", decided[len(decided)-2:])
}
