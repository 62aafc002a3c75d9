package server

import (
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/replay/seal"
)

// Seals lets clients verify that the journal has not been altered.
//
// The records are the leaves of a Merkle tree, as in Certificate Transparency
// (RFC 6962). journald periodically seals the journal by signing a checkpoint:
// the number of records (its size) and their root hash. A client that keeps a
// checkpoint can ask for proof that it includes a record, and for proof that a
// later checkpoint has only added records.
type Seals interface {
	// Newest returns the newest checkpoint. The error wraps
	// [ledger.ErrNone] if there is none.
	Newest(ctx context.Context) (*ledger.Signed, error)

	// ProveRecord returns the proof that a record is one of the first size
	// records, which the checkpoint newest covers.
	ProveRecord(ctx context.Context, newest *ledger.Signed, size, sequence uint64) (tlog.RecordProof, error)

	// ProveTree returns the proof that the checkpoint newest extends an
	// older one, which covers the first older records.
	ProveTree(ctx context.Context, newest *ledger.Signed, older uint64) (tlog.TreeProof, error)
}

// keyLister is the optional part of [Seals], see [ledger.Prover.Keys].
type keyLister interface {
	Keys(ctx context.Context) (current, former []string, err error)
}

// maxSealDelay is the time after which every new record has a checkpoint.
const maxSealDelay = time.Minute

// getCheckpoint serves GET /v1/checkpoint. It returns the newest checkpoint as
// JSON. If the client prefers text/plain, it returns the signed text.
//
// With ?from=SIZE the response also proves that the checkpoint extends the
// older one of that size.
func (s *Server) getCheckpoint(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "from")
	if err != nil {
		return err
	}
	newest, err := s.newestCheckpoint(r.Context())
	if err != nil {
		return err
	}
	from, err := parseTreeSize(query, "from", newest)
	if err != nil {
		return err
	}

	if prefersText(r.Header) {
		if from > 0 {
			return api.BadQuery("from",
				"asks for a proof, which text/plain can't have; accept application/json")
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write(newest.Note)
		return nil
	}

	out := api.Checkpoint{
		SignedNote: string(newest.Note),
		Key:        newest.Key,
		Origin:     newest.Origin,
		Size:       newest.Size,
		RootHash:   newest.Root,
		ViewHash:   newest.View,
	}
	if seals, ok := s.opts.Seals.(keyLister); ok {
		if out.Keys, out.FormerKeys, err = seals.Keys(r.Context()); err != nil {
			return err
		}
	}
	if from > 0 {
		hashes, err := s.opts.Seals.ProveTree(r.Context(), newest, from)
		if err != nil {
			return s.proofError(r.Context(), err)
		}
		out.Consistency = &api.ConsistencyProof{OldTreeSize: from, Hashes: hashes}
	}
	writeJSON(w, http.StatusOK, &out)
	return nil
}

// getProof serves GET /v1/events/{sequence}/proof. It returns a record as it is
// stored, and the proof that a checkpoint covers it.
//
// The proof is for the newest checkpoint, unless ?size= selects an older one
// that the client has kept.
func (s *Server) getProof(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "size")
	if err != nil {
		return err
	}
	record, err := s.readRecord(r)
	if err != nil {
		return err
	}
	newest, err := s.newestCheckpoint(r.Context())
	if err != nil {
		return err
	}
	size, err := parseTreeSize(query, "size", newest)
	if err != nil {
		return err
	}

	out := api.InclusionProof{
		Sequence: record.Sequence,
		Time:     record.Time,
		Subject:  record.Subject,
		Raw:      record.Raw,
		TreeSize: size,
	}
	switch {
	case size > 0 && record.Sequence > size:
		return api.BadQuery("size",
			fmt.Sprintf("is that of a checkpoint older than record %d", record.Sequence))
	case record.Sequence > newest.Size:
		return notSealed(fmt.Sprintf("record %d is not sealed yet; the newest checkpoint has %d records",
			record.Sequence, newest.Size))
	case size == 0 || size == newest.Size:
		out.TreeSize = newest.Size
		out.SignedCheckpoint = string(newest.Note)
		out.Key = newest.Key
	}

	out.Hashes, err = s.opts.Seals.ProveRecord(r.Context(), newest, out.TreeSize, out.Sequence)
	if err != nil {
		return s.proofError(r.Context(), err)
	}
	writeJSON(w, http.StatusOK, &out)
	return nil
}

// newestCheckpoint returns the newest checkpoint, or the error that the client
// gets.
func (s *Server) newestCheckpoint(ctx context.Context) (*ledger.Signed, error) {
	if s.opts.Seals == nil {
		return nil, notSealed("this instance has no seals")
	}
	newest, err := s.opts.Seals.Newest(ctx)
	if errors.Is(err, ledger.ErrNone) {
		return nil, notSealed("nothing is sealed yet")
	}
	if err != nil {
		return nil, s.proofError(ctx, err)
	}
	return newest, nil
}

// notSealed returns a 404 that asks the client to retry after the next
// checkpoint.
func notSealed(detail string) *api.Error {
	problem := api.NewError(http.StatusNotFound, "not-sealed",
		detail+"; the active instance seals records within a minute")
	problem.RetryAfter = maxSealDelay
	return problem
}

// proofError returns the error that the client gets if a proof can't be made.
// If the journal was altered, it logs this.
func (s *Server) proofError(ctx context.Context, err error) error {
	if !errors.Is(err, seal.ErrAltered) {
		return err
	}
	s.log.ErrorContext(ctx, "the journal does not match its seals", "error", err)
	return api.NewError(http.StatusInternalServerError, "altered", err.Error())
}

// parseTreeSize returns the number of records in a query parameter, or 0 if the
// parameter is missing.
func parseTreeSize(query url.Values, name string, newest *ledger.Signed) (uint64, error) {
	text := query.Get(name)
	if text == "" {
		return 0, nil
	}

	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		return 0, api.BadQuery(name, "is the size of a checkpoint, a number of records from 1")
	}
	if n > newest.Size {
		return 0, api.BadQuery(name,
			fmt.Sprintf("is more than the newest checkpoint has, which is %d records", newest.Size))
	}
	return n, nil
}

// prefersText reports whether the Accept header lists text/plain before JSON.
// Quality values are ignored.
func prefersText(h http.Header) bool {
	for accepted := range strings.SplitSeq(h.Get("Accept"), ",") {
		switch media, _, _ := mime.ParseMediaType(accepted); media {
		case "text/plain":
			return true
		case "application/json":
			return false
		}
	}
	return false
}
