package server

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/duration"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// getReplay serves GET /v1/replay. It streams the entries of `journald replay`
// for the sender's part, and then their summary, as server-sent events.
func (s *Server) getReplay(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group", "component", "from", "to", "only", "longerThan", "hindsight", "complete")
	if err != nil {
		return err
	}
	o, err := parseReplayOptions(query)
	if err == nil {
		err = checkComplete(query, service.PartOf(r.Context()), &o)
	}
	if err != nil {
		return err
	}
	if err := s.service.AwaitJournalEnd(r.Context()); err != nil {
		return err
	}
	if o.Group != "" {
		var notFound *api.Error
		s.opts.Projector.Read(func(v *view.View) { _, notFound = service.PartOf(r.Context()).Find(v, o.Group, o.Component) })
		if notFound != nil {
			return notFound
		}
	}

	release, err := s.replays.Await(r.Context())
	if err != nil {
		return err
	}
	defer release()
	ctx, stop := s.service.UntilStopped(r.Context())
	defer stop()
	out := s.newEventStream(w)
	defer out.release()
	s.writeProblem(ctx, out, s.service.Replay(ctx, out, o))
	return nil
}

// checkComplete refuses a replay that would lack entries, if the sender prefers that.
func checkComplete(query url.Values, part *service.Part, o *replay.Options) error {
	wantsAll, err := parseBool(query, "complete")
	if wantsAll && part != nil && (o.Group == "" || !part.Has(o.Group, o.Component)) {
		return api.NewError(http.StatusForbidden, "forbidden", "you may read only a part of this replay; omit complete")
	}
	return err
}

func parseReplayOptions(query url.Values) (o replay.Options, err error) {
	o.Group, o.Component = query.Get("group"), query.Get("component")
	if query.Has("only") {
		o.Kinds = strings.Split(query.Get("only"), ",")
	}
	if slices.ContainsFunc(o.Kinds, func(kind string) bool { return !slices.Contains(replay.EntryKinds(), kind) }) {
		return o, api.BadQuery("only", "has a word that is none of "+joinWords(replay.EntryKinds()))
	}
	o.Hindsight = slices.Equal(o.Kinds, []string{replay.Gap, replay.Unobserved})
	if query.Has("hindsight") {
		if o.Hindsight, err = parseBool(query, "hindsight"); err != nil {
			return o, err
		}
	}
	if query.Has("longerThan") {
		if o.LongerThan, err = duration.Parse(query.Get("longerThan")); err != nil {
			return o, api.BadQuery("longerThan", "is not a duration, such as 1s")
		}
	}
	if o.From, err = parsePosition("from", query.Get("from"), time.Now()); err == nil {
		o.To, err = parsePosition("to", query.Get("to"), time.Now())
	}
	return o, err
}
