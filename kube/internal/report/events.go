package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/uuid"

	"github.com/leadership-journal/journald/kube/internal/witness"
)

type object = map[string]any

type ack struct {
	Sequence uint64 `json:"sequence"`
	Verdict  string `json:"verdict"`
	Reason   string `json:"reason"`
	Warning  string `json:"warning"`
}

func newID() string { return string(uuid.NewUUID()) }

// event returns a CloudEvent: about the component if it has a session, and
// otherwise about this process.
func (r *Reporter) event(kind string, at time.Time, data object) object {
	subject := r.config.Group
	if data["session"] != nil {
		subject += "/" + r.config.Component
	} else {
		data["incarnation"] = r.member.known.incarnation
	}
	data["candidate"] = r.member.name
	return object{
		"specversion": "1.0", "id": newID(), "source": "candidate/" + r.member.name,
		"type": "leadership." + kind + ".v1", "subject": subject, "time": at.UTC(), "data": data,
	}
}

// send stores all events or none, and returns the answer to the first.
func (m *member) send(ctx context.Context, events ...object) (ack, error) {
	return m.sendFor(ctx, 0, events)
}

// sendFor returns the answer to event i.
func (m *member) sendFor(ctx context.Context, i int, events []object) (ack, error) {
	var acks []ack
	if err := m.client.call(ctx, http.MethodPost, "/v1/events?wait=applied", events, &acks); err != nil {
		return ack{}, err
	}
	if len(acks) != len(events) {
		return ack{}, fmt.Errorf("%d answers to %d events", len(acks), len(events))
	}
	m.known.sequence = max(m.known.sequence, acks[len(acks)-1].Sequence)
	return acks[i], nil
}

var errNotExternal = errors.New("a Lease needs election: external")

// leaveManagedGroup takes a join back if the group has become managed since. A
// leave releases all terms there, so it waits for the end of those that still work.
func (m *member) leaveManagedGroup(ctx context.Context) error {
	isWorking := func(r *Reporter) bool { return r.known.granted != 0 && r.known.isShown && r.config.IsHeld() }
	if m.known.joined == 0 || m.policy.Election == external || slices.ContainsFunc(m.reporters, isWorking) {
		return nil
	}
	_, err := m.send(ctx, m.reporters[0].event("leave", time.Now(), object{"reason": "the group is managed"}))
	if err == nil {
		m.known.joined = 0
	}
	return err
}

// claimLeases tells a managed group of the Leases that this process holds, and returns the time until it must do so
// again. journald refuses these grants, but holds back its own first one while they keep coming.
func (m *member) claimLeases(ctx context.Context) time.Duration {
	if wait := time.Until(m.nextClaim); wait > 0 {
		return wait
	}
	var events []object
	for _, r := range m.reporters {
		if r.term.Load() != nil && r.config.IsHeld() {
			events = append(events, r.event("grant", time.Now(), object{"session": r.known.session}))
		}
	}
	interval := max(m.policy.Lease.RenewEvery.Duration, minRetry)
	if len(events) == 0 {
		return interval
	}
	m.nextClaim = time.Now().Add(interval)
	if _, err := m.send(ctx, events...); err != nil && ctx.Err() == nil {
		m.config.Logger.Error(err, "journald was not told that this process holds the Lease, and may elect another leader")
	}
	return time.Until(m.nextClaim)
}

func (m *member) join(ctx context.Context) error {
	var s standing
	if err := m.client.call(ctx, http.MethodGet, m.path(), nil, &s); err != nil {
		return err
	}
	if m.setPolicy(s.Policy); s.Policy.Election != external { // journald would name a leader that does not lead
		return fmt.Errorf("the group %s has election: %s, and %w", m.config.Group, s.Policy.Election, errNotExternal)
	}
	m.chooseName(ctx, &s)
	var components []string
	for _, r := range m.reporters {
		components = append(components, r.config.Component)
	}
	host, _ := os.Hostname() // without one, it is drained by its name
	labels := object{"host": cmp.Or(m.config.Getenv("NODE_NAME"), host)}
	joinData := object{"components": components, "labels": labels, "heartbeats": true}
	answer, err := m.send(ctx, m.reporters[0].event("join", time.Now(), joinData))
	m.known.joined = answer.Sequence
	for _, r := range m.reporters {
		r.known.joined = cmp.Or(r.known.joined, answer.Sequence)
	}
	return err
}

func (r *Reporter) grant(ctx context.Context) error {
	answer, err := r.sendTerm(ctx)
	if err == nil && answer.Verdict != "applied" && answer.Verdict != "duplicate" {
		r.config.Logger.Error(nil, "journald does not accept the term", "verdict", answer.Verdict, "reason", answer.Reason)
	}
	if answer.Warning != "" {
		r.config.Logger.Info("journald can't order the term by its Lease", "warning", answer.Warning)
	}
	r.known.granted = answer.Sequence
	return err
}

// sendTerm first revokes the previous term, if a witness has released its Lease. The grant
// matters more than that reason, so it is also sent if the revoke is refused.
func (r *Reporter) sendTerm(ctx context.Context) (ack, error) {
	crashed := r.term.Load().predecessor
	if candidate, session := r.termOf(ctx, crashed); session != "" && r.config.IsHeld() {
		data := object{"session": session, "reason": crashed.Ended.Reason}
		revoke := r.event("revoke", crashed.Ended.At, data)
		data["candidate"] = candidate
		if answer, err := r.member.sendFor(ctx, 1, append([]object{revoke}, r.termEvents(session)...)); err == nil {
			return answer, nil
		}
	}
	return r.member.send(ctx, r.termEvents(anySession)...)
}

// termOf returns the open term of a crashed holder, if there is one. Its name may be that of a further process of its pod.
func (r *Reporter) termOf(ctx context.Context, crashed witness.Holding) (candidate, session string) {
	var c struct {
		Term struct {
			Candidate string `json:"candidate"`
			Session   string `json:"session"`
		} `json:"term"`
	}
	path := "/v1/groups/" + url.PathEscape(r.config.Group) + "/components/" + url.PathEscape(r.config.Component)
	if crashed.Ended == nil || !r.known.repeatedAt.IsZero() || r.member.client.call(ctx, http.MethodGet, path, nil, &c) != nil {
		return "", ""
	}
	if pod, _, _ := strings.Cut(c.Term.Candidate, ":"); pod != crashed.Candidate || c.Term.Session == r.known.session {
		return "", ""
	}
	return c.Term.Candidate, c.Term.Session
}

const (
	anySession = "*"

	// Revisions are compared only within a kind, and `journald run` may contend for the same Lease.
	lockKind = "lease"
)

// termEvents may follow any session, because the Lease guarantees its end. The token
// keeps a late report from displacing a successor.
func (r *Reporter) termEvents(follows string) []object {
	t := r.term.Load()
	grant := object{"session": r.known.session, "follows": follows}
	if t.token != 0 {
		grant["lock"] = object{"kind": lockKind, "revision": t.token}
	}
	at := cmp.Or(r.known.repeatedAt, t.since)
	return []object{
		r.event("grant", at, grant),
		r.event("confirm", at, object{
			"session": r.known.session, "attempt": 1,
			"address":    cmp.Or(r.config.Getenv("POD_IP"), r.config.Candidate),
			"properties": object{"pod": r.config.Candidate},
		}),
	}
}

func (r *Reporter) reportHealth(ctx context.Context) error {
	runs := r.health.unreported()
	if len(runs) == 0 {
		return nil
	}
	var events []object
	for _, run := range runs {
		data := object{"check": run.check, "run": run.number, "status": "pass"}
		if run.err != nil {
			data["status"], data["reason"] = "fail", reasonOf(run.err)
		}
		events = append(events, r.event("health", run.at, data))
	}
	if _, err := r.member.send(ctx, events...); err != nil {
		return err
	}
	r.health.markReported(runs)
	return nil
}

func (r *Reporter) farewell(hasStopped bool, failure error) (events []object) {
	reason := "shutdown"
	if r.order.Load() != nil {
		reason = "yielded"
	}
	if failure != nil {
		reason = "failed: " + reasonOf(failure)
	}
	end, isLast := "revoke", len(r.member.reporters) == 0
	if !hasStopped {
		end = "release" // the term stays open for as long as its Lease
	}
	if hasStopped || ((failure != nil || !isLast) && r.config.IsHeld()) {
		if r.known.granted == 0 {
			events = r.termEvents(anySession)
		}
		events = append(events, r.event(end, time.Now(), object{"session": r.known.session, "reason": reason}))
	}
	if !isLast {
		return events
	}
	return append(events, r.event("leave", time.Now(), object{"reason": reason}))
}
