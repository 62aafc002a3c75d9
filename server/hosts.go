package server

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// checkHost refuses a request on a loopback address that names another host.
// Otherwise a site could choose a name that resolves to loopback, and its pages
// could use journald from a browser on this machine (DNS rebinding).
func (s *Server) checkHost(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		if isOnLoopback(r) && !isLocalName(host) && !slices.Contains(s.opts.Hosts, strings.ToLower(host)) {
			s.refuse(w, r, newProblem(http.StatusMisdirectedRequest, "foreign-host",
				"this address is for requests to localhost; add the name that you use to the list hosts of the configuration"))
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

// isLocalName reports whether a host name can't be redirected by DNS.
func isLocalName(host string) bool {
	if host == "" || strings.EqualFold(host, "localhost") || strings.HasSuffix(strings.ToLower(host), ".localhost") {
		return true
	}
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil
}
