//go:build (long || servers) && !race

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

var connections = map[string]func() connection{
	"events":   func() connection { return &byEvents{replicas{}} },
	"lease":    func() connection { return &byLease{} },
	"lock":     func() connection { return &byLock{replicas: replicas{}} },
	"locks":    func() connection { return &byLock{replicas: replicas{}, hasTwoLocks: true} },
	"agent":    func() connection { return &byProcess{mainOfAgent, map[*pod]*process{}} },
	"run":      func() connection { return &byRun{byProcess{mainOfRun, map[*pod]*process{}}} },
	"cron":     func() connection { return &byCron{} },
	"guarded":  func() connection { return &byConfigMap{} },
	"campaign": func() connection { return &byCampaign{replicas{}} },
}

type object = map[string]any

// request sends a body, if there is one, and reports whether journald was available.
func (l *life) request(path string, body, answer any) bool {
	if l.journald == nil {
		return false
	}
	method, text := http.MethodGet, new(bytes.Buffer)
	if body != nil {
		method = http.MethodPost
		require.NoError(l.t, json.NewEncoder(text).Encode(body))
	}
	request, err := http.NewRequestWithContext(l.t.Context(), method, l.url+path, text)
	require.NoError(l.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(l.t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	require.NoError(l.t, err)
	if response.StatusCode == http.StatusServiceUnavailable {
		return false
	}
	require.Less(l.t, response.StatusCode, http.StatusMultipleChoices, "%s", content)
	require.NoError(l.t, json.Unmarshal(content, answer))
	return true
}

// replica is what a pod remembers between its reports.
type replica struct {
	dueAt    int
	reported uint64 // the revision or epoch under which it leads, or 0
	cursor   string
	serial   int
	validTo  time.Time
	unsent   []object
}

// replicas is the common part of services that report for themselves.
type replicas map[*pod]*replica

func (l *life) route(name string) string {
	return "/v1/groups/" + l.group + "/components/" + url.PathEscape(l.component) + "/" + name
}

func (replicas) configure(*life) {}

func (all replicas) of(p *pod) *replica {
	if all[p] == nil {
		all[p] = &replica{}
	}
	return all[p]
}

func (l *life) revisionOf(p *pod) uint64 {
	if l.holder == p {
		return l.revision
	}
	return 0
}

func (l *life) reasonToStop(p *pod) string {
	if l.end == "finished" && l.holder == p {
		return "finished"
	}
	return "shutdown"
}

func (replicas) sayGoodbye(l *life, p *pod) bool {
	request := object{"candidate": p.name, "incarnation": p.incarnation, "reason": l.reasonToStop(p)}
	if l.end != "finished" {
		l.omit(request)
	}
	return l.request(l.route("resign"), request, new(any))
}

// omit removes the optional fields that this service does not send.
func (l *life) omit(request object) object {
	for _, field := range l.omitted {
		delete(request, field)
	}
	return request
}

type routeAnswer struct {
	Cursor                   string
	Leads                    bool
	Epoch                    uint64
	AskAgainInMs, ValidForMs int
	StepDown, StandBack      bool
	Locks                    map[string]routeAnswer
}

// ask sends one request of the loop that the routes lock, locks and campaign share.
func (r *replica) ask(l *life, p *pod, route string, request object) (answer routeAnswer, ok bool) {
	request["candidate"], request["incarnation"], request["address"], request["cursor"] = p.name, p.incarnation, p.name+":80", r.cursor
	if request["host"] = p.name; p.isSick.Load() {
		request["unhealthy"] = "its database is down"
	}
	if r.dueAt = l.now() + 1; !l.request(route, l.omit(request), &answer) {
		return answer, false
	}
	r.cursor, r.dueAt = answer.Cursor, l.now()+(answer.AskAgainInMs+999)/1000
	return answer, true
}

// byLock follows docs/guides/report-a-lock.md.
type byLock struct {
	replicas
	hasTwoLocks bool // which go together, and are reported on the route locks
}

func (*byLock) episodes() []episode {
	return slices.Concat(commonEpisodes, electorEpisodes, steeredEpisodes)
}

func (c *byLock) send(l *life, p *pod, holding object) (routeAnswer, bool) {
	r := c.of(p)
	if r.serial++; !c.hasTwoLocks {
		holding["serial"] = r.serial
		return r.ask(l, p, l.route("lock"), holding)
	}
	request := object{"serial": r.serial, "locks": object{l.component: l.omit(holding), "worker": holding}}
	answer, ok := r.ask(l, p, "/v1/groups/"+l.group+"/locks", request)
	return answer.Locks[l.component], ok
}

func (c *byLock) report(l *life) {
	for _, p := range l.pods {
		for r := c.of(p); l.now() >= r.dueAt || r.reported != l.revisionOf(p); {
			request := object{"reason": "released"}
			if r.reported = l.revisionOf(p); r.reported != 0 && !p.cannotStart {
				request = object{"session": fmt.Sprint("s", r.reported), "lock": object{"kind": "zk", "revision": r.reported}}
			}
			if answer, ok := c.send(l, p, request); ok {
				if p.standsBack = answer.StandBack || answer.StepDown; answer.StepDown && l.holder == p {
					l.release()
				}
			}
		}
	}
}

// byCampaign follows docs/guides/lead-from-code.md.
type byCampaign struct{ replicas }

func (*byCampaign) configure(l *life) { l.isManaged = true }

func (*byCampaign) episodes() []episode { return slices.Concat(commonEpisodes, steeredEpisodes) }

func (c *byCampaign) report(l *life) {
	l.holder = nil
	for _, p := range l.pods {
		if p.hasGivenUp || p.cannotStart { // the route itself confirms, so these pods don't get as far as asking
			continue
		}
		r := c.of(p)
		if r.reported != 0 && !time.Now().Before(r.validTo) {
			r.reported = 0
			continue // it takes this second to stop
		}
		for sent := time.Now(); l.now() >= r.dueAt; sent = time.Now() {
			if answer, ok := r.ask(l, p, l.route("campaign"), object{"epoch": r.reported}); answer.Leads {
				r.reported, r.validTo = answer.Epoch, sent.Add(time.Duration(answer.ValidForMs)*time.Millisecond)
			} else if ok {
				r.reported = 0
			}
		}
		if r.reported != 0 {
			l.expect(l.holder == nil, "%s is a second leader", p.name)
			l.holder = p
		}
	}
}

// byEvents follows docs/reference/api.md: a leader repeats its grant, and each event keeps its time until it is stored.
type byEvents struct{ replicas }

func (*byEvents) episodes() []episode { return slices.Concat(commonEpisodes, electorEpisodes) }

func (r *replica) queue(p *pod, kind string, data object) {
	data["candidate"], data["session"] = p.name, fmt.Sprint("s", r.reported)
	r.unsent = append(r.unsent, object{
		"specversion": "1.0", "id": uuid.NewString(), "source": "candidate/" + p.name, "time": time.Now(),
		"type": "leadership." + kind + ".v1", "data": data,
	})
}

func (r *replica) flush(l *life) bool {
	for ; len(r.unsent) > 0; r.unsent = r.unsent[1:] {
		if r.unsent[0]["subject"] = l.subject(); !l.request("/v1/events", r.unsent[0], new(any)) {
			return false
		}
	}
	return true
}

func (c *byEvents) report(l *life) {
	for _, p := range l.pods {
		r, revision := c.of(p), l.revisionOf(p)
		isNew := revision != r.reported
		if isNew && revision == 0 {
			r.queue(p, "revoke", object{"reason": "released"})
		}
		if r.reported = revision; revision != 0 && (isNew || l.now() >= r.dueAt) {
			r.queue(p, "grant", l.omit(object{"lock": object{"kind": "zk", "revision": revision}, "follows": "*"}))
			r.dueAt = l.now() + interval
		}
		if isNew && revision != 0 && !p.cannotStart {
			r.queue(p, "confirm", object{"address": p.name + ":80", "attempt": 1})
		}
		r.flush(l)
	}
}

func (c *byEvents) sayGoodbye(l *life, p *pod) bool {
	if c.of(p).reported != 0 {
		c.of(p).queue(p, "revoke", object{"reason": l.reasonToStop(p)})
	}
	return c.of(p).flush(l)
}
