package natsserver

import (
	"net/url"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
)

// Admission decides which servers may open a route. It acts on the first line of a
// connection, so a server that it refuses takes no part in Raft.
type Admission interface {
	// Credential is what this server presents to the others. It is asked for once,
	// after [Options.PrepareDataDir], and must not be empty.
	Credential() string

	// Admits judges another server. Both are empty if it presents no credential.
	Admits(name, credential string) bool

	// WasRefused is called when another server has refused this one.
	WasRefused()
}

// credentialPrefix tells a credential from a user that an operator has put into a route.
const credentialPrefix = "journald."

// routeGuard implements [server.Authentication] for routes. A credential is no secret:
// it guards against mistakes, and TLS against intruders.
type routeGuard struct{ Admission }

func (g routeGuard) Check(route server.ClientAuthentication) bool {
	if credential, ok := strings.CutPrefix(route.GetOpts().Username, credentialPrefix); ok {
		return g.Admits(route.GetOpts().Password, credential)
	}
	return g.Admits("", "")
}

// guardRoutes makes the server present its credential and its name as user and password.
func guardRoutes(opts *server.Options, admission Admission) {
	opts.CustomRouterAuthentication = routeGuard{admission}
	opts.Cluster.AuthTimeout = handshakeTimeout.Seconds()
	opts.Cluster.Username, opts.Cluster.Password = credentialPrefix+admission.Credential(), opts.ServerName // for discovered routes
	for _, route := range opts.Routes {
		route.User = url.UserPassword(opts.Cluster.Username, opts.Cluster.Password)
	}
}

// isRouteRefusal reports whether a line of the server's log is about a refused route.
// There are several each second, so the admission reports them in its own words.
func isRouteRefusal(text string, admission Admission) bool {
	if admission == nil || !strings.Contains(text, " - rid:") {
		return false
	}
	if strings.Contains(text, "Authorization Violation") {
		admission.WasRefused()
		return true
	}
	return strings.Contains(text, server.ErrAuthentication.Error())
}
