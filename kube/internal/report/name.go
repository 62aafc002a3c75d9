package report

import (
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// A candidate is one process, since its heartbeat stands for all of its terms. So
// the first process of a pod has the pod's name, and a further one POD:lease:LEASE.
const leaseSeparator = ":lease:"

func pathOf(group, candidate string) string {
	return "/v1/groups/" + url.PathEscape(group) + "/candidates/" + url.PathEscape(candidate)
}

func (m *member) path() string { return pathOf(m.config.Group, m.name) }

func (m *member) furtherName() string {
	name := m.config.Candidate + leaseSeparator + strings.TrimPrefix(m.config.Component, "leases/")
	if len(name) <= maxName {
		return name
	}
	digest := fmt.Sprintf("~%08x", crc32.ChecksumIEEE([]byte(name)))
	return name[:maxName-len(digest)] + digest
}

// isOfSibling reports whether a process with other Leases has the name of this one.
func (m *member) isOfSibling(s *standing) bool {
	return m.name == m.config.Candidate && s.Joined && s.Incarnation != m.known.incarnation && len(s.Leases) > 0 &&
		!slices.ContainsFunc(m.reporters, func(r *Reporter) bool { return slices.Contains(s.Leases, r.config.Component) })
}

// chooseName precedes a join. A restarted process takes its former name, which an operator may have excluded.
func (m *member) chooseName(ctx context.Context, s *standing) {
	isFurther := m.isOfSibling(s)
	if !isFurther && !s.Joined && s.Incarnation != "" {
		var former standing
		err := m.client.call(ctx, http.MethodGet, pathOf(m.config.Group, m.furtherName()), nil, &former)
		isFurther = err == nil && former.Incarnation != ""
	}
	if isFurther {
		m.takeFurtherName()
	}
}

func (m *member) takeFurtherName() {
	m.name = m.furtherName()
	m.config.Logger.Info("Another process of this pod reports under the pod's name", "candidate", m.name)
	for _, r := range m.reporters {
		r.known.isShown = false
	}
	m.startOver()
}
