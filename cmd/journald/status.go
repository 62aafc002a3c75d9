package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
	"github.com/leadership-journal/journald/internal/nats/identity"
)

func newStatus(r *remote) *cobra.Command {
	var format string
	c := &cobra.Command{
		Use:   "status",
		Short: "Show journald itself: members, copies, size and targets",
		Long: "Show journald itself, as the instance of --server sees it: the members and the active\n" +
			"one, the copies of the journal, its size, whether leases can be renewed, and the\n" +
			"observers, targets and receivers of notifications. A bucket is listed if its copies\n" +
			"differ from the journal's. -o wide lists all. The findings of `journald check` follow.\n\n" +
			"The exit code is 0 whenever the instance answers. For monitoring, use `journald check`.",
		Example: "  journald status\n  journald status -o json",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			out, err := newPrinter(r.out, format)
			if err != nil {
				return err
			}
			status, err := r.status(c.Context())
			if err != nil {
				return err
			}
			return printStatus(out, status, func() (*findings.List, error) { return readFindings(c.Context(), r) })
		},
	}
	addOutputFlag(c, &format)
	return c
}

// findingsTimeout is short, since an instance that is cut off has no answer.
const findingsTimeout = 3 * time.Second

func readFindings(ctx context.Context, r *remote) (*findings.List, error) {
	ctx, cancel := context.WithTimeout(ctx, findingsTimeout)
	defer cancel()
	var list findings.List
	return &list, r.get(ctx, "/v1/findings?limit=20", &list)
}

// findingsText returns the first lines of `journald check`, or else journald's own faults.
func findingsText(s *api.Status, read func() (*findings.List, error)) string {
	list, err := read()
	if err != nil {
		list = &findings.List{}
		list.AddOwn(s.Concerns...)
		list.Sort()
	}

	var text strings.Builder
	for i := range list.Findings {
		c := concernOf(&list.Findings[i])
		text.WriteString(c.State + ": " + c.text() + "\n")
	}
	if err != nil {
		text.WriteString("This instance has not listed the findings about elections; try `journald check`.\n")
	} else if list.More > 0 {
		fmt.Fprintf(&text, "and %d more, which `journald check` lists\n", list.More)
	}
	return text.String()
}

func printStatus(p *printer, s *api.Status, readFindings func() (*findings.List, error)) error {
	switch p.format {
	case "json":
		return p.json(s)
	case "jsonl":
		return writeJSON(p.out, s, "\n")
	case "yaml":
		return p.yaml(s)
	case "name":
		return p.print(memberListing(s))
	}

	var text strings.Builder
	for _, l := range []*listing{
		memberListing(s), streamListing(s.Streams, p.format == "wide"),
		observerListing(s.Observers), targetListing(s.Targets), receiverListing(s.Receivers),
	} {
		if len(l.rows) > 0 {
			_ = (&printer{out: &text}).table(l) // a Builder does not fail
			text.WriteByte('\n')
		}
	}

	renewable := map[string]string{api.True: "can be renewed", api.False: "can't be renewed"}
	if id := identity.Parse(s.Journal.Identity); id != "" {
		text.WriteString("Identity: " + id.Describe() + "\n")
	}
	fmt.Fprintf(&text, "Journal:  %s\n%sLeases:   %s\nSeen by:  %s\n",
		sizeText(s.Size), archiveText(s.Archive), firstNonEmpty(renewable[s.Renewable], notKnown), printable(s.Instance))
	if lines := findingsText(s, readFindings); lines != "" {
		text.WriteString("\n" + lines)
	}
	if _, err := io.WriteString(p.out, text.String()); err != nil {
		return fmt.Errorf("write the status: %w", err)
	}
	return nil
}

func memberListing(s *api.Status) *listing {
	name := func(m *api.Member) string { return m.Name }
	return newListing(s.Members, []column[api.Member]{
		{header: "MEMBER", cell: name},
		{header: "STATE", cell: func(m *api.Member) string {
			if m.Reachable {
				return "reachable"
			}
			return "unreachable"
		}},
		{header: "ROLE", cell: func(m *api.Member) string {
			switch {
			case m.Active:
				return "active"
			case m.Applied != nil, m.Reachable && s.Active != api.Unknown:
				return "standby"
			}
			return notKnown
		}},
		{header: "VERSION", cell: func(m *api.Member) string { return firstNonEmpty(m.Version, notKnown) }},
		{header: "APPLIED", cell: func(m *api.Member) string {
			if m.Applied == nil {
				return notKnown
			}
			return strconv.FormatUint(*m.Applied, 10)
		}},
	}, name)
}

// streamListing lists the journal, and the buckets with copies that are elsewhere or
// in another state.
func streamListing(streams []api.Stream, all bool) *listing {
	isAlike := func(a, b api.Copy) bool {
		return a.Server == b.Server && a.State != api.CopyBehind &&
			(a.State == api.CopyAway) == (b.State == api.CopyAway)
	}
	var shown []api.Stream
	for i, s := range streams {
		if all || i == 0 || len(s.Copies) == 0 || !slices.EqualFunc(s.Copies, streams[0].Copies, isAlike) {
			shown = append(shown, s)
		}
	}

	name := func(s *api.Stream) string { return s.Name }
	return newListing(shown, []column[api.Stream]{
		{header: "STREAM", cell: name},
		{header: "COPIES", cell: func(s *api.Stream) string {
			if len(s.Copies) == 0 {
				return notKnown
			}
			return fmt.Sprintf("%d of %d", s.Reachable(), max(s.Wanted, len(s.Copies)))
		}},
		{header: "SERVERS", cell: func(s *api.Stream) string {
			var copies []string
			for _, c := range s.Copies {
				text := c.Server + " " + c.State
				if c.State == api.CopyAway {
					text = c.Server + " unreachable"
				}
				if c.Lag != nil && *c.Lag > 0 {
					text += fmt.Sprintf(" (lag %d)", *c.Lag)
				}
				copies = append(copies, text)
			}
			return firstNonEmpty(strings.Join(copies, ", "), "no leader answers")
		}},
	}, name)
}

func observerListing(observers []api.ObserverState) *listing {
	name := func(o *api.ObserverState) string { return o.Name }
	return newListing(observers, []column[api.ObserverState]{
		{header: "OBSERVER", cell: name},
		{header: "STATE", cell: func(o *api.ObserverState) string {
			if o.Since.IsZero() {
				return o.State
			}
			return o.State + " since " + o.Since.UTC().Format(time.RFC3339)
		}},
	}, name)
}

func targetListing(targets []api.TargetSummary) *listing {
	name := func(t *api.TargetSummary) string { return t.Name }
	return newListing(targets, []column[api.TargetSummary]{
		{header: "TARGET", cell: name},
		{header: "KIND", cell: func(t *api.TargetSummary) string { return t.Kind }},
		{header: "STATE", cell: func(t *api.TargetSummary) string { return t.State }},
		{header: "GROUPS", cell: func(t *api.TargetSummary) string { return strconv.Itoa(t.Groups) }},
		{header: "COMPONENTS", cell: func(t *api.TargetSummary) string {
			var counts []string
			for _, state := range slices.Sorted(maps.Keys(t.Components)) {
				counts = append(counts, fmt.Sprintf("%d %s", t.Components[state], state))
			}
			return orDash(strings.Join(counts, ", "))
		}},
	}, name)
}

func sizeText(s *api.Size) string {
	if s == nil {
		return notKnown
	}
	text := recordsUpTo(s.Sequence) + ", " + formatBytes(s.Bytes)
	if s.MaxBytes > 0 {
		text += fmt.Sprintf(" of %s (%d %%), %s free", formatBytes(s.MaxBytes),
			s.Bytes*100/s.MaxBytes, formatBytes(s.MaxBytes-min(s.Bytes, s.MaxBytes)))
	}
	return text
}

func formatBytes(n uint64) string {
	size, units := float64(n)/1024, []string{"KiB", "MiB", "GiB", "TiB"}
	for size >= 1024 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return fmt.Sprintf("%.1f %s", size, units[0])
}

// archiveText returns the lines of `journald status` about the archive.
func archiveText(a *api.Archive) string {
	if a == nil {
		return ""
	}
	text := notKnown
	if a.Sequence != nil {
		text = fmt.Sprintf("up to record %d", *a.Sequence)
	}
	if a.Lag != nil {
		text += fmt.Sprintf(", %s behind", a.Lag)
	}
	if a.Cut > 0 {
		text += fmt.Sprintf("; the only copy up to record %d", a.Cut)
	}
	if a.Location != "" {
		text += "; in " + printable(a.Location)
	}
	if a.Fault != "" {
		text += "\n          " + printable(a.Fault)
	}
	return "Archive:  " + text + "\n"
}

func receiverListing(receivers []api.Receiver) *listing {
	name := func(r *api.Receiver) string { return r.Name }
	return newListing(receivers, []column[api.Receiver]{
		{header: "RECEIVER", cell: name},
		{header: "KIND", cell: func(r *api.Receiver) string { return r.Kind }},
		{header: "STATE", cell: func(r *api.Receiver) string {
			if r.State != api.Failing && r.Skipped > 0 {
				return r.State + ", but it has rejected " + plural(r.Skipped, "notification")
			}
			if r.State != api.Failing {
				return r.State
			}
			return "failing since " + r.Since.UTC().Format(time.RFC3339) + ": " + r.Fault
		}},
	}, name)
}

const notKnown = "not known"
