package server

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

const (
	// maxConcurrentDiffs limits concurrent comparisons. Others wait.
	maxConcurrentDiffs = 2
	// maxTargetReads limits the targets that one comparison reads at once.
	maxTargetReads = 8
	// awaitPushesTimeout limits the wait before a target is read again.
	awaitPushesTimeout = time.Second
	maxRereads         = 3
)

// getDiff serves GET /v1/diff. It checks whether the targets (the ConfigMaps,
// Leases, znodes and keys in which leaders are published) really show the
// leaders in the view. It reads the backends themselves, for one page of
// groups, and returns a row for each component in each target.
func (s *Server) getDiff(w http.ResponseWriter, r *http.Request) error {
	scope, timeout, err := parseDiffScope(r.URL.RawQuery)
	if err != nil {
		return err
	}

	extendWriteDeadline(w, timeout+writeTimeout)
	ctx, cancel := context.WithTimeoutCause(r.Context(), timeout,
		fmt.Errorf("read timed out after %s", timeout))
	defer cancel()
	ctx, stop := s.service.UntilStopped(ctx)
	defer stop()

	release, err := s.diffs.AwaitUntilDone(ctx)
	if err != nil {
		return err
	}
	defer release()

	scope.part = service.PartOf(ctx)
	page, err := s.diff(ctx, scope)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, page)
	return nil
}

// diffScope selects the targets to compare.
type diffScope struct {
	part             *service.Part
	group, component string // if empty, all are selected
	afterGroup       string // if no group is selected: the last group of the previous page
	limit            int
}

func parseDiffScope(raw string) (scope diffScope, timeout time.Duration, err error) {
	query, err := parseQuery(raw, "group", "component", "timeout", "limit", "cursor")
	if err != nil {
		return scope, 0, err
	}

	scope.group, scope.component = query.Get("group"), query.Get("component")
	if scope.component != "" && scope.group == "" {
		return scope, 0, api.BadQuery("component", "requires group")
	}
	if scope.limit, err = parseLimit(query); err != nil {
		return scope, 0, err
	}
	if scope.afterGroup, err = decodeCursor(query); err != nil {
		return scope, 0, err
	}
	timeout, err = parseTimeout(query)
	return scope, timeout, err
}

// diff compares the targets in scope with the view.
//
// Targets are written asynchronously, so one may differ only because a write (a
// push) is in flight. To avoid such false alarms, diff waits briefly for the
// pushes, and then reads the differing targets a second time. It repeats that for
// those whose leader has changed again.
func (s *Server) diff(ctx context.Context, scope diffScope) (*api.Diff, error) {
	if err := s.service.AwaitCurrentView(ctx); err != nil {
		return nil, err
	}
	page := &api.Diff{}
	reads, err := s.targetReads(scope, page)
	if err != nil {
		return nil, err
	}

	rows := s.compareTargets(ctx, reads, page)
	rereads := differingTargets(rows)
	for round := 0; len(rereads) > 0 && round < maxRereads; round++ {
		// The wait grows, so that it can't stay in step with a job that runs every second.
		s.awaitPushes(ctx, rereads, highestSequence(rows), awaitPushesTimeout*time.Duration(3+round)/3)
		rereads = differingTargets(mergeRereadRows(rows, s.compareTargets(ctx, rereads, page)))
	}

	slices.SortStableFunc(rows, func(a, b api.DiffRow) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Component, b.Component))
	})
	page.Rows = rows
	return page, nil
}

// builtInTarget is the name by which the projector reads journald's own
// key-value bucket, which is not among the configured targets of a group.
const builtInTarget = ""

// targetRead is a target of a group that must be read, with the components to
// read.
type targetRead struct {
	group, target string // target may be builtInTarget
	components    []string
}

// targetReads returns the targets to read, ordered by group, with the built-in
// bucket last in each. It sets page.Next if more groups follow.
func (s *Server) targetReads(scope diffScope, page *api.Diff) (reads []targetRead, err error) {
	s.opts.Projector.Read(func(v *view.View) {
		names := []string{scope.group}
		if scope.group == "" {
			names, page.Next = groupsAfter(scope.part.Groups(v), scope.afterGroup, scope.limit)
		}
		for _, name := range names {
			var components []string
			if components, err = scope.componentsOf(v, name); err != nil {
				return
			}
			reads = append(reads, s.targetReadsOf(v.Group(name), components)...)
		}
	})
	return reads, err
}

// componentsOf returns the named component or, if the name is empty, all
// components of the group. An unknown name is an error.
func (scope *diffScope) componentsOf(v *view.View, group string) ([]string, error) {
	g, notFound := scope.part.Find(v, group, scope.component)
	switch {
	case notFound != nil:
		return nil, notFound
	case scope.component != "":
		return []string{scope.component}, nil
	}
	return scope.part.Components(group, slices.Sorted(maps.Keys(g.Components))), nil
}

func (s *Server) targetReadsOf(g *view.Group, components []string) []targetRead {
	var reads []targetRead
	for i := range g.Targets {
		spec := &g.Targets[i]
		inTarget := slices.DeleteFunc(slices.Clone(components), func(name string) bool {
			return !spec.Shows(name)
		})
		if len(inTarget) > 0 {
			reads = append(reads, targetRead{group: g.Name, target: spec.Name, components: inTarget})
		}
	}
	if s.opts.Projector.HasBuiltIn() && len(components) > 0 {
		reads = append(reads, targetRead{group: g.Name, target: builtInTarget, components: components})
	}
	return reads
}

// compareTargets reads targets, and compares each with the view. It reads the
// view after the targets, so the view is never older than they are.
func (s *Server) compareTargets(ctx context.Context, reads []targetRead, page *api.Diff) []api.DiffRow {
	readings := make([][]projector.Reading, len(reads))
	slots := make(chan struct{}, maxTargetReads)
	var wg sync.WaitGroup
	for i, read := range reads {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			readings[i] = s.opts.Projector.ReadTarget(ctx, read.group, read.target, read.components)
		})
	}
	wg.Wait()

	var rows []api.DiffRow
	s.opts.Projector.Read(func(v *view.View) {
		page.Sequence = v.Sequence()
		for i, read := range reads {
			for _, r := range readings[i] {
				if row, ok := diffRow(v, &read, &r); ok {
					rows = append(rows, row)
				}
			}
		}
	})
	return rows
}

// differingTargets returns the targets that differ from the view, in order to
// read them again.
func differingTargets(rows []api.DiffRow) []targetRead {
	var rereads []targetRead
	for i := range rows {
		if rows[i].State != compare.Differs {
			continue
		}
		read := targetRead{
			group:      rows[i].Group,
			target:     rows[i].Target,
			components: []string{rows[i].Component},
		}
		if rows[i].Kind == api.BuiltIn {
			read.target = builtInTarget
		}

		// The rows of a target are adjacent. Merge them into one read.
		last := len(rereads) - 1
		if last >= 0 && rereads[last].group == read.group && rereads[last].target == read.target {
			rereads[last].components = append(rereads[last].components, rows[i].Component)
		} else {
			rereads = append(rereads, read)
		}
	}
	return rereads
}

// highestSequence returns this journal's highest sequence in any of the targets.
func highestSequence(rows []api.DiffRow) (highest uint64) {
	for i := range rows {
		if rows[i].Actual != nil && rows[i].Reason != compare.OtherJournal {
			highest = max(highest, rows[i].Actual.Sequence)
		}
	}
	return highest
}

// awaitPushes waits until no push to the given targets is pending, and the view
// has reached minSequence. A target can be ahead of the view if another
// instance wrote it. The wait ends silently after the timeout.
func (s *Server) awaitPushes(ctx context.Context, rereads []targetRead, minSequence uint64, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for {
		changed := s.opts.Projector.Changed()
		isPending := false
		s.opts.Projector.Read(func(v *view.View) {
			isPending = v.Sequence() < minSequence ||
				slices.ContainsFunc(rereads, func(read targetRead) bool {
					return read.isPushPending(v)
				})
		})
		if !isPending {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// isPushPending reports whether a push to the target may be running. Failed
// pushes don't count. For the built-in key-value bucket this is unknown, so the
// result is true.
func (read *targetRead) isPushPending(v *view.View) bool {
	if read.target == builtInTarget {
		return true
	}

	return slices.ContainsFunc(read.components, func(name string) bool {
		c := v.Component(read.group, name)
		if c == nil || c.Targets[read.target] == nil {
			return false
		}
		t := c.Targets[read.target]
		hasFailed := t.Error != "" && t.Attempts != 0
		return t.Due && !hasFailed
	})
}

// mergeRereadRows replaces the results of the first comparison by those of the
// second, except for targets that could not be read. It returns the rows that expect a later record now.
func mergeRereadRows(rows, newRows []api.DiffRow) (moved []api.DiffRow) {
	type key struct{ group, component, target, kind string }
	keyOf := func(r *api.DiffRow) key { return key{r.Group, r.Component, r.Target, r.Kind} }
	second := map[key]*api.DiffRow{}
	for i := range newRows {
		second[keyOf(&newRows[i])] = &newRows[i]
	}

	for i := range rows {
		if r := second[keyOf(&rows[i])]; r != nil && r.State != api.Unreachable {
			if r.Expected != nil && rows[i].Expected != nil && r.Expected.Sequence > rows[i].Expected.Sequence {
				moved = append(moved, *r)
			}
			rows[i] = *r
		}
	}
	return moved
}
