package server

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/snapshot"
)

// snapshotChunkSize is the number of bytes that the client must accept within
// streamWriteTimeout.
const snapshotChunkSize = 64 << 10

// getSnapshots serves GET /v1/snapshots. A snapshot is a stored copy of the
// state at one sequence, from which an instance starts without reading the
// whole journal. The list lets an auditor check each snapshot against a replay.
func (s *Server) getSnapshots(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	stored, err := s.snapshots(r)
	if err != nil {
		return err
	}

	list := api.Snapshots{Snapshots: []api.Snapshot{}}
	for _, one := range stored {
		list.Snapshots = append(list.Snapshots, api.Snapshot{
			Sequence: one.Sequence,
			Time:     one.Time,
			ViewHash: one.ViewHash,
			Bytes:    one.Bytes,
		})
	}
	writeJSON(w, http.StatusOK, &list)
	return nil
}

func (s *Server) snapshots(r *http.Request) ([]snapshot.Snapshot, error) {
	if s.opts.Snapshots == nil {
		return nil, nil
	}
	return s.opts.Snapshots.List(r.Context())
}

// getSnapshot serves GET /v1/snapshots/{sequence}. If several snapshots have
// that sequence, ?viewHash= selects one. The content is not checked against its
// hash, so that an auditor can inspect a snapshot that was altered.
func (s *Server) getSnapshot(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "viewHash")
	if err != nil {
		return err
	}
	stored, err := s.snapshots(r)
	if err != nil {
		return err
	}

	for _, one := range stored {
		if strconv.FormatUint(one.Sequence, 10) != r.PathValue("sequence") {
			continue
		}
		if query.Has("viewHash") && query.Get("viewHash") != one.ViewHash {
			continue
		}

		text, err := s.opts.Snapshots.Text(r.Context(), one)
		switch {
		case errors.Is(err, snapshot.ErrDamaged):
			return api.NewError(http.StatusInternalServerError, "damaged-snapshot", err.Error())
		case errors.Is(err, snapshot.ErrGone):
			continue // deleted since it was listed
		case err != nil:
			return err
		}

		w.Header().Set("Journald-View-Hash", one.ViewHash)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		out := s.newDeadlineWriter(w)
		defer out.release()
		for chunk := range slices.Chunk(text, snapshotChunkSize) {
			if _, err := out.Write(chunk); err != nil {
				break // the client has disconnected
			}
		}
		return nil
	}
	return api.NewError(http.StatusNotFound, "no-snapshot",
		"there is no snapshot at this sequence; see /v1/snapshots")
}
