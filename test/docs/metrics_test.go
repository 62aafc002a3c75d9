//go:build servers

package docs_test

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/metrics"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/test/testenv/docpage"
)

const metricsIntroduction = `# Metrics

Each instance serves these metrics at /metrics, beside the Go and process metrics. The
[alert rules](../operations/runbook.md) build on them. [metrics.maxSeries](configuration.md#general)
limits how many components and targets get their own series. The rest
are left out, or summed up under the label value "other", except for their critical alerts.

| name | type | labels | meaning |
|---|---|---|---|
`

// The list comes from the collectors, since a scrape lacks the metrics that have
// no series yet. A scrape then checks the types, and that no collector is missing.
func TestGeneratedMetrics(t *testing.T) {
	s := newShell(t)
	reference := &metricReference{t: t}
	_, err := metrics.New(reference, metrics.Options{})
	require.NoError(t, err)
	clients := natsserver.NewClientRegistry(nil, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, reference.Register(metrics.NATSRefusals(clients.Refusals)))
	slices.Sort(reference.rows)
	text := newReference("the collectors", metricsIntroduction).String() + strings.Join(slices.Compact(reference.rows), "") // a CollectorFunc describes each series
	docpage.CheckGeneratedFile(t, root+"docs/reference/metrics.md", text)

	serve(s)
	scraped := regexp.MustCompile(`(?m)^# TYPE (journald_\w+) (\w+)$`).
		FindAllStringSubmatch(s.Run("curl -fsS $JOURNALD_SERVER/metrics"), -1)
	require.NotEmpty(t, scraped)
	for _, metric := range scraped {
		require.Contains(t, text, fmt.Sprintf("| %#q | %s |", metric[1], metric[2]))
	}
}

// metricReference has a row for each metric that is registered with it.
type metricReference struct {
	prometheus.Registerer
	t    *testing.T
	rows []string
}

// A description has no accessors, so its parts are taken from its text.
var metricDescription = regexp.MustCompile(`fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*").*variableLabels: {(.*)}}$`)

func (r *metricReference) Register(c prometheus.Collector) error {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		c.Describe(descriptions)
		close(descriptions)
	}()
	for d := range descriptions {
		parts := metricDescription.FindStringSubmatch(d.String())
		require.NotNil(r.t, parts, d.String())
		name, labels := parts[1], strings.ReplaceAll(parts[3], ",", ", ")
		help, err := strconv.Unquote(parts[2])
		require.NoError(r.t, err)
		r.rows = append(r.rows, fmt.Sprintf("| %#q | %s | %s | %s |\n", name, metricType(c, name), labels, help))
	}
	return nil
}

func metricType(c prometheus.Collector, name string) string {
	switch c.(type) {
	case prometheus.Histogram, *prometheus.HistogramVec:
		return "histogram"
	}
	if strings.HasSuffix(name, "_total") {
		return "counter"
	}
	return "gauge"
}
