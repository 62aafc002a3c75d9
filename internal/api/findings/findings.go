// Package findings judges what needs a look, and what an operator should know before an order, for the command line and the page alike.
//
// It reads the rows of the API and not the view, so that a finding agrees with the lists.
package findings

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

// Finding is an active alert, a fault of journald itself, or a risk without an alert.
type Finding struct {
	Severity  string    `json:"severity"`
	Name      string    `json:"name"`
	Group     string    `json:"group,omitzero"` // empty for journald itself
	Component string    `json:"component,omitzero"`
	Says      string    `json:"says"`
	Since     time.Time `json:"since,omitzero"`
}

// About returns GROUP or GROUP/COMPONENT, or "" for journald itself.
func (f *Finding) About() string {
	if f.Component == "" {
		return f.Group
	}
	return f.Group + "/" + f.Component
}

// List is the answer of GET /v1/findings.
type List struct {
	Findings []Finding `json:"findings"`
	More     int       `json:"more,omitzero"` // so many were left out at the end

	// Muted has each mute, under the name Muted, and the findings that it holds back. They need no look.
	Muted []Finding `json:"muted,omitempty"`

	// Components is the number of those that were judged, and Led of those with a confirmed leader.
	Components int `json:"components,omitzero"`
	Led        int `json:"led,omitzero"`
}

// AddOwn adds faults of journald itself.
func (l *List) AddOwn(concerns ...api.Concern) {
	for _, c := range concerns {
		if c.Severity != "" && c.Name != api.TargetsCheck {
			l.Findings = append(l.Findings, Finding{Severity: c.Severity, Name: c.Name, Says: c.Detail})
		}
	}
}

// Sort puts the critical findings first. Among equals journald's own come first, since they may
// cause the others, and then those without a leader.
func (l *List) Sort() {
	rank := func(f *Finding) int {
		switch {
		case f.Group == "":
			return 0
		case isAboutLoss(f.Name), f.Name == LeaseExpired, f.Name == ReportsStopped, f.Name == view.AlertNoSuccessor:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(l.Findings, func(a, b Finding) int {
		return cmp.Or(strings.Compare(a.Severity, b.Severity), rank(&a)-rank(&b),
			strings.Compare(a.Group, b.Group), strings.Compare(a.Component, b.Component))
	})
}
