package server

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
)

// checkHost protects a server on loopback against DNS rebinding.
//
// Such a server often has no authentication, since only this machine can reach
// it. But a web site can point its own name at 127.0.0.1, and a local browser
// then treats journald as part of that site. These requests still carry the
// site's name in the Host header. So on loopback, only local names and those in
// Options.Hosts are accepted.
func (s *Server) checkHost(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}

		if isOnLoopback(r) && !isLocalName(host) && !slices.Contains(s.opts.Hosts, strings.ToLower(host)) {
			s.refuse(w, r, api.NewError(http.StatusMisdirectedRequest, "foreign-host",
				"this address is for requests to localhost; "+
					"add the name that you use to the list hosts of the configuration"))
			return
		}
		h.ServeHTTP(w, r)
	})
}

// isOnLoopback reports whether a request has reached a loopback address.
func isOnLoopback(r *http.Request) bool {
	address, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && address.IP.IsLoopback()
}

// isLocalName reports whether host is beyond the control of a foreign DNS
// server: it is empty, localhost, a name below localhost, or an IP address.
func isLocalName(host string) bool {
	if host == "" || strings.EqualFold(host, "localhost") ||
		strings.HasSuffix(strings.ToLower(host), ".localhost") {
		return true
	}
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil
}
