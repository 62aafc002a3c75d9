package server

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
)

// checkHost protects against DNS rebinding.
//
// A server on loopback or on a trusted network often has no authentication. But
// a web site can point its own name at that address, and a visitor's browser
// then treats journald as part of that site. These requests still carry the
// site's name in the Host header. So only local names and those in Options.Hosts
// are accepted on loopback, and from any browser unless it must identify itself.
func (s *Server) checkHost(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}

		isExposed := isOnLoopback(r) || (isFromBrowser(r) && s.opts.Access() == nil)
		if isExposed && !isLocalName(host) && !slices.Contains(s.opts.Hosts, strings.ToLower(host)) {
			s.refuse(w, r, api.NewError(http.StatusMisdirectedRequest, "foreign-host",
				"journald does not know this host name, which another site could have pointed at it; "+
					"use an IP address or localhost, or add the name to the list hosts of the configuration"))
			return
		}
		h.ServeHTTP(w, r)
	})
}

// isFromBrowser knows every write of a page by its Origin, which a page can neither remove nor change.
//
// A read from the page's own name has none, and over plain HTTP no Sec-Fetch headers either. That leaves the User-Agent, which
// only some browsers let a page replace, and Accept-Language. A page that disguises both can't be told from a program.
func isFromBrowser(r *http.Request) bool {
	has := func(name string) bool { return r.Header[name] != nil }
	switch {
	case has("Origin"), has("Sec-Fetch-Site"):
		return true
	case strings.HasPrefix(r.UserAgent(), "Mozilla/") && !strings.Contains(r.UserAgent(), "PowerShell"):
		return true
	case has("Sec-Fetch-Mode"): // only Node's fetch sends it without Sec-Fetch-Site
		return false
	}
	return has("Accept-Language") && r.Header.Get("Accept-Language") != "*" // the fetch of Node and Deno accepts any language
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
