package natsserver

import (
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/prometheus/client_golang/prometheus"
)

// Values of the label reason.
const (
	reasonCredentials = "credentials"
	reasonUnverified  = "unverified"
	reasonSubject     = "subject"
	reasonTLS         = "tls"
)

// maxLogged is the number of refusals that are logged in a minute.
const maxLogged = 100

// refusals counts and logs the refusals of the NATS server. Those of the
// gateway are counted by the HTTP API.
type refusals struct {
	logger *slog.Logger
	total  *prometheus.CounterVec

	mu     sync.Mutex
	since  time.Time
	logged map[string]bool // texts of the current minute
}

func newRefusals(logger *slog.Logger) *refusals {
	total := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "journald_nats_refusals_total",
		Help: "Connections and subjects that the embedded NATS server has refused.",
	}, []string{"reason"})
	for _, reason := range []string{reasonCredentials, reasonUnverified, reasonSubject, reasonTLS} {
		total.WithLabelValues(reason)
	}
	return &refusals{logger: logger, total: total}
}

// Metrics returns the counter of refusals.
func (r *refusals) Metrics() prometheus.Collector { return r.total }

func (r *refusals) noteConnection(address string, err error) {
	reason := reasonUnverified
	if isRefusal(err) {
		reason = reasonCredentials
	}
	r.note(reason, address, err.Error())
}

// filterLog reports whether an error of nats-server is dealt with, and must not
// be logged.
func (r *refusals) filterLog(text string) bool {
	address, rest, _ := strings.Cut(text, " - ")
	connection, detail, _ := strings.Cut(rest, " - ")
	switch {
	case !strings.HasPrefix(connection, "cid:"):
		return false
	case strings.Contains(detail, " Violation - Subject "):
		r.note(reasonSubject, address, detail)
	case strings.Contains(detail, "TLS handshake error"):
		r.note(reasonTLS, address, detail)
	default:
		// Check has logged the cause. This text has the user's name, in
		// which a client may have sent its token by mistake.
		return strings.Contains(detail, server.ErrAuthentication.Error())
	}
	return true
}

func (r *refusals) note(reason, address, detail string) {
	r.total.WithLabelValues(reason).Inc()
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.since) > time.Minute {
		r.since, r.logged = time.Now(), map[string]bool{}
	}
	if !r.logged[detail] && len(r.logged) < maxLogged {
		r.logged[detail] = true
		r.logger.Warn("NATS client refused", "address", address, "reason", reason, "detail", detail)
	}
}
