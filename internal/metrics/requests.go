package metrics

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// requestMetrics counts HTTP requests and measures their latency. The labels
// are route patterns rather than paths, and unknown routes and methods become
// "other", so that clients cannot create new series.
type requestMetrics struct {
	total    *prometheus.CounterVec
	duration *prometheus.HistogramVec
}

func newRequestMetrics(buckets []float64) *requestMetrics {
	return &requestMetrics{
		total: newCounterVec("http_requests_total", "HTTP requests, by the status code of the answer.",
			"route", "method", "code"),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "journald_http_request_duration_seconds",
			Help:    "Time from an HTTP request until its answer began. For a long poll, this includes the wait.",
			Buckets: buckets,
		}, []string{"route", "method"}),
	}
}

// Measure wraps h so that each request is recorded exactly once.
func (m *Metrics) Measure(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		measured := &measuredWriter{ResponseWriter: w, metrics: m.requests, request: r, startedAt: time.Now()}
		h.ServeHTTP(measured, r)
		measured.recordMetrics(http.StatusOK) // in case the handler wrote nothing
	})
}

// measuredWriter records a request when its response begins rather than when it
// ends. A stream may stay open for days, and would otherwise be counted late
// and distort the latencies.
type measuredWriter struct {
	http.ResponseWriter
	metrics         *requestMetrics
	request         *http.Request
	startedAt       time.Time
	metricsRecorded bool
}

// Unwrap lets [http.ResponseController] find the methods of the connection.
func (w *measuredWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *measuredWriter) WriteHeader(status int) {
	w.recordMetrics(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *measuredWriter) Write(text []byte) (int, error) {
	w.recordMetrics(http.StatusOK)
	return w.ResponseWriter.Write(text)
}

// recordMetrics records the request. Only the first call has an effect.
func (w *measuredWriter) recordMetrics(status int) {
	if w.metricsRecorded {
		return
	}
	w.metricsRecorded = true

	route, method := RouteLabel(w.request.Pattern), w.request.Method
	if !slices.Contains([]string{"GET", "HEAD", "OPTIONS", "POST", "PUT"}, method) {
		method = otherLabel
	}
	w.metrics.total.WithLabelValues(route, method, strconv.Itoa(status)).Inc()
	w.metrics.duration.WithLabelValues(route, method).Observe(time.Since(w.startedAt).Seconds())
}

// RouteLabel returns the path of an [http.ServeMux] pattern, such as /v1/events
// for "GET /v1/events". It returns "other" if no route matched.
func RouteLabel(pattern string) string {
	path := pattern[strings.IndexByte(pattern, ' ')+1:]
	switch path {
	case "", "/": // refused before routing, or caught by the 404 handler
		return otherLabel
	case "/{$}":
		return "/"
	}
	return path
}
