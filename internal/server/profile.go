package server

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"runtime/pprof"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const maxProfileSeconds = 300

// getProfile serves GET /debug/pprof/{name} for `go tool pprof`. Package net/http/pprof would
// also put its routes, without any check, on the default mux of each program that embeds this server.
func (s *Server) getProfile(w http.ResponseWriter, r *http.Request) error {
	if !s.opts.Profiling {
		return api.NewError(http.StatusNotFound, "no-route", "profiles are off; set profiling: true, and restart this instance")
	}
	query, err := parseQuery(r.URL.RawQuery, "seconds")
	if err != nil {
		return err
	}
	var profile bytes.Buffer
	switch name := r.PathValue("name"); {
	case name == "profile":
		extendWriteDeadline(w, maxProfileSeconds*time.Second+writeTimeout)
		err = s.profileProcessor(r.Context(), &profile, cmp.Or(query.Get("seconds"), "30"))
	case name != "heap" && name != "allocs" && name != "goroutine":
		err = api.NewError(http.StatusNotFound, "no-route", "the profiles are profile (processor time), heap, allocs and goroutine")
	case query.Has("seconds"):
		err = api.BadQuery("seconds", "is only for /debug/pprof/profile")
	default:
		err = pprof.Lookup(name).WriteTo(&profile, 0)
	}
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(profile.Bytes()))
	return nil
}

// profileProcessor ends early if the instance stops.
func (s *Server) profileProcessor(ctx context.Context, out io.Writer, length string) error {
	seconds, err := strconv.Atoi(length)
	if err != nil || seconds < 1 || seconds > maxProfileSeconds {
		return api.BadQuery("seconds", fmt.Sprint("is not a number from 1 to ", maxProfileSeconds))
	}
	if err := pprof.StartCPUProfile(out); err != nil {
		return api.NewError(http.StatusServiceUnavailable, "unavailable", "another profile is being taken; try again after it")
	}
	defer pprof.StopCPUProfile()
	ctx, stop := s.service.UntilStopped(ctx)
	defer stop()
	sleep.For(ctx, time.Duration(seconds)*time.Second)
	return nil
}
