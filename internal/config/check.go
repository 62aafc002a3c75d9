package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// check returns all problems that can be found without a network connection.
func (e *Effective) check(s Sources) Problems {
	c := &checker{e: e, sources: s}
	c.listen("listen", e.Listen)
	c.require("instance", !strings.ContainsFunc(e.Instance, unicode.IsSpace),
		"has white space, which the name of a NATS server must not have")
	c.instanceInEvents()
	c.require("data", e.Data != "" || !e.NATS.Embedded, "is empty; it is the directory of the journal")
	c.require("seal.key", e.Seal.Key != "" || e.Data != "",
		"is empty, and so is data; it is the file of the signing key")
	c.oneOf("log.level", e.Log.Level, "debug", "info", "warn", "error")
	c.oneOf("log.format", e.Log.Format, "text", "json")
	c.require("metrics.maxSeries", e.Metrics.MaxSeries >= 0,
		"is negative; 0 means no series by component")

	c.access()
	c.nats()
	c.zookeeper()
	c.observe()
	c.services()
	c.notifications()
	c.archive()
	c.cleanup()
	c.policy("defaults.policy", &e.Defaults.Policy)
	c.storable("defaults", &journal.Policy{Policy: e.Defaults.Policy})
	c.groups()
	return c.problems
}

// checker validates a decoded configuration, with one method for each section.
// It does not stop at the first problem, so that the user can fix all of them
// in one edit.
//
// A problem is printed after its position and key, so each message is worded as
// the rest of a sentence about the key:
//
//	journald.yaml:7: nats.replicas: is not between 1 and 5
type checker struct {
	e        *Effective
	sources  Sources
	problems Problems
}

// fail records a problem with key, at the place where the key was set.
func (c *checker) fail(key, format string, args ...any) {
	c.problems = append(c.problems, &Problem{
		From: locate(c.e.origins, key),
		Key:  key,
		Text: fmt.Sprintf(format, args...),
	})
}

// parent returns the key of the section that contains a key.
func parent(key string) string {
	return key[:max(strings.LastIndexAny(key, ".["), 0)]
}

// require records the problem unless ok is true.
func (c *checker) require(key string, ok bool, problem string) {
	if !ok {
		c.fail(key, "%s", problem)
	}
}

func (c *checker) oneOf(key, value string, allowed ...string) {
	c.require(key, slices.Contains(allowed, value),
		fmt.Sprintf("%q is none of %s", value, strings.Join(allowed, ", ")))
}

// listen validates a listen address. An address that other machines can reach
// must have TLS and authentication, unless insecure is set.
func (c *checker) listen(key, address string) {
	host, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil {
		c.fail(key, "%q is not host:port, such as 127.0.0.1:8086", address)
		return
	}

	secured, remedy := c.e.HasIdentities() && c.e.TLS.Cert != "", "tls and auth"
	if key == "nats.cluster.listen" {
		secured, remedy = c.e.NATS.Cluster.CA != "", "tls and nats.cluster.ca"
	}
	if !c.e.Insecure && !loopback(host) && !secured {
		c.fail(key, "%s can be reached from other machines, without authentication; "+
			"listen on 127.0.0.1, configure %s, or set the top-level key insecure: true if the network restricts access",
			address, remedy)
	}
}

// access checks the settings for TLS and for the identities of clients.
func (c *checker) access() {
	tls, auth := &c.e.TLS, &c.e.Auth
	c.require("tls.key", (tls.Key == "") == (tls.Cert == ""), "goes together with tls.cert")
	c.require("tls.clientCA", tls.ClientCA == "" || tls.Cert != "",
		"needs tls.cert: clients send certificates only over TLS")
	for i := range auth.Rules {
		if err := auth.Rules[i].Validate(); err != nil {
			c.fail(fmt.Sprintf("auth.rules[%d]", i), "%s", err)
		}
	}
	c.oneOf("auth.kubernetes.verify", auth.Kubernetes.Verify, VerifyByReview, VerifyByKeys)
	c.oidc()
	c.limits()

	// The remaining checks apply only if authentication is enabled.
	if !c.e.HasIdentities() {
		return
	}
	c.require("auth.rules", len(auth.Rules) > 0,
		"is empty, so nobody could do anything; give somebody the role admin")
	c.require("auth.tokens", c.e.hasAuthenticator(),
		"is missing, as are auth.kubernetes, auth.oidc and tls.clientCA: nobody could identify itself")
	c.require("nats.cluster.ca",
		c.e.NATS.Cluster.Listen == "" || c.e.NATS.Cluster.CA != "" || c.e.Insecure,
		"is missing, so whoever reaches nats.cluster.listen has all rights; set it, "+
			"or set the top-level key insecure: true if the network restricts access")
}

// IsOnLoopback reports whether the HTTP API and the journal's NATS servers have only addresses of this machine.
func (c *Config) IsOnLoopback() bool {
	addresses := slices.Concat([]string{c.Listen, c.NATS.Listen, c.NATS.Cluster.Listen}, c.NATS.Cluster.Routes, strings.Split(c.NATS.URL, ","))
	return !slices.ContainsFunc(addresses, func(address string) bool {
		if address = strings.TrimSpace(address); address == "" {
			return false
		}
		if !strings.Contains(address, "://") {
			address = "//" + address
		}
		u, err := url.Parse(address)
		return err != nil || !loopback(u.Hostname())
	})
}

func loopback(host string) bool {
	if host == "localhost" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}

// nats validates the settings for either an embedded or an external NATS
// server, and reports those that belong to the other kind.
func (c *checker) nats() {
	n := &c.e.NATS
	c.require("nats.replicas", 1 <= n.Replicas && n.Replicas <= 5, "is not between 1 and 5")
	c.require("nats.identities", !n.Identities || c.e.HasIdentities(),
		"needs auth.rules, which give the identities their roles")
	if n.Embedded {
		c.embedded(n)
		if err := storesize.CheckFit(int64(n.MaxStore), int64(n.MaxBytes)); n.MaxStore != 0 && err != nil {
			c.require("nats.maxBytes", false, "is too high, since "+err.Error())
		}
		return
	}

	c.require("nats.url", n.URL != "",
		"is empty, and embedded is false: there is no journal to write to")
	c.require("nats.domain", !strings.ContainsAny(n.Domain, ".*> \t\r\n"), "is not a name such as hub, without dots, wildcards or spaces")
	isPrefix := !strings.ContainsAny(n.InboxPrefix, "*> \t\r\n") && !strings.Contains("."+n.InboxPrefix+".", "..")
	c.require("nats.inboxPrefix", n.InboxPrefix == "" || isPrefix, "is not a subject such as _INBOX_team, without wildcards or a final dot")
	c.servers("nats.url", n.URL)
	c.require("nats.maxBytes", n.MaxBytes > 0 || n.URL == "", "is needed with nats.url")
	c.require("nats.listen", n.Listen == "", "is for the embedded server only")
	c.require("nats.maxStore", n.MaxStore == 0, "is for the embedded server only")
	c.require("nats.cluster", n.Cluster.empty(), "is for the embedded server only")
	c.require("nats.tls.key", (n.TLS.Key == "") == (n.TLS.Cert == ""),
		"goes together with nats.tls.cert")
}

// servers checks a list of NATS servers. An address without a scheme is valid
// too, because the NATS client accepts it.
func (c *checker) servers(key, list string) {
	for server := range strings.SplitSeq(list, ",") {
		server = strings.TrimSpace(server)
		full := server
		if !strings.Contains(server, "://") {
			full = "nats://" + server
		}
		if u, err := url.Parse(full); list != "" && (err != nil || u.Hostname() == "") {
			c.fail(key,
				"has a server that is not a URL such as nats://10.0.0.5:4222; a list is separated by commas")
		}
	}
}

// embedded validates the settings of the embedded NATS server and its cluster.
func (c *checker) embedded(n *NATS) {
	c.require("nats.url", n.URL == "", "is set, and embedded is true: set only one of them")
	c.require("nats.credentials", n.Credentials == "", "is for nats.url only")
	c.require("nats.systemCredentials", n.SystemCredentials == "", "is for nats.url only")
	c.require("nats.assumeSync", !n.AssumeSync, "is for nats.url only")
	c.require("nats.domain", n.Domain == "", "is for nats.url only")
	c.require("nats.inboxPrefix", n.InboxPrefix == "", "is for nats.url only")
	c.require("nats.tls", n.TLS == TLS{}, "is for nats.url only")
	if n.Listen != "" {
		c.listen("nats.listen", n.Listen)
	}

	if n.Cluster.empty() {
		c.require("nats.replicas", n.Replicas == 1,
			"is more than 1, which takes nats.cluster or nats.url")
		return
	}
	c.require("nats.cluster.name", n.Cluster.Name != "", "is missing")
	c.require("nats.cluster.routes", len(n.Cluster.Routes) > 0,
		"is missing; it lists the other servers as nats://host:port")
	c.require("nats.cluster.ca", n.Cluster.CA == "" || c.e.TLS.Cert != "",
		"needs tls.cert, which the servers show each other")
	c.listen("nats.cluster.listen", n.Cluster.Listen)
}

func (c *Cluster) empty() bool {
	return c.Name == "" && c.Listen == "" && len(c.Routes) == 0 && c.CA == ""
}

func (c *checker) zookeeper() {
	z := &c.e.ZooKeeper
	if c.sources.ZooKeeper != nil {
		if err := c.sources.ZooKeeper(z.Servers); err != nil {
			c.fail("zookeeper.servers", "%s", err)
		}
	}

	timeout := time.Duration(z.SessionTimeout)
	c.require("zookeeper.sessionTimeout", time.Second <= timeout && timeout <= 10*time.Minute,
		"is not between 1s and 10m")
	c.oneOf("zookeeper.acl", z.ACL, OpenACL, DigestACL)
	c.require("zookeeper.credentials", z.ACL != DigestACL || z.Credentials != "",
		"is missing; with acl: digest it is a file with user:password")
	c.require("zookeeper.credentials", z.ACL == DigestACL || z.Credentials == "",
		"goes together with acl: digest")
	c.require("zookeeper.tls.key", (z.TLS.Key == "") == (z.TLS.Cert == ""), "goes together with zookeeper.tls.cert")
}

// policy validates the election policy at key.
func (c *checker) policy(key string, p *policy.Policy) {
	for _, err := range errtext.Split(p.Validate()) {
		field, problem, _ := strings.Cut(err.Error(), ": ")
		c.fail(key+"."+field, "%s", problem)
	}

	lease := p.Lease.Duration
	isShort := 0 < lease && lease < shortestLease
	if isShort && p.Election == policy.Managed && c.e.NATS.clustered() {
		c.fail(key+".lease.duration",
			"%s is shorter than %s, the minimum with a cluster of NATS servers or nats.url: "+
				"after the loss of a stream's leader no lease can be renewed for several seconds",
			lease, shortestLease)
	}
}

// storable checks that a policy fits into a record, or it would never take effect.
func (c *checker) storable(key string, d *journal.Policy) {
	const limit = journal.MaxSize - 4<<10 // the rest is for the envelope
	if text, err := json.Marshal(d); err == nil && len(text) > limit {
		c.fail(key, "its policy and targets take %d bytes, but a record has room for %d; use patterns in place of long lists", len(text), limit)
	}
}

// shortestLease is the minimum lease in a managed group if the journal is on a
// NATS cluster. A shorter one would rarely outlast the election of a new stream
// leader. See also warnOnLease.
const shortestLease = policy.Duration(10 * time.Second)

// clustered reports whether the journal may be replicated. An external server
// counts as a cluster, because the configuration does not show its topology.
func (n *NATS) clustered() bool { return !n.Embedded || !n.Cluster.empty() || n.Replicas > 1 }

func (c *checker) groups() {
	names := map[string]bool{}
	writers := map[string]string{}
	for i := range c.e.Groups {
		g := &c.e.Groups[i]
		key := fmt.Sprintf("groups[%d]", i)
		c.require(key+".name", !names[g.Name], fmt.Sprintf("there are two groups named %q", g.Name))
		names[g.Name] = true

		c.policy(key+".policy", &g.Policy)
		c.storable(key, &journal.Policy{Policy: g.Policy, Targets: &g.Targets})
		c.group(key, g)
		for j := range g.Targets {
			c.target(fmt.Sprintf("%s.targets[%d]", key, j), g.Name, &g.Targets[j], writers)
		}
	}
}

// target validates a target, and reports it if an earlier target writes to the
// same location. writers maps each location found so far to a description of
// the target that writes it; target adds its own locations.
func (c *checker) target(key, group string, spec *journal.Target, writers map[string]string) {
	if c.sources.Target != nil {
		if err := c.sources.Target(group, *spec); err != nil {
			c.fail(key, "%s", err)
			return
		}
	}

	if c.sources.Writes == nil {
		return
	}
	for _, location := range c.sources.Writes(*spec) {
		if other := writers[location]; other != "" {
			c.fail(key,
				"target %s: it would write to %s, as target %s does: they would overwrite each other",
				spec.Name, location, other)
		}
		writers[location] = spec.Name + " of group " + group
	}
}

// group checks the settings of a group with the rules for a policy event,
// because the projector will store them as such an event.
func (c *checker) group(key string, g *Group) {
	// The group's policy is validated separately. A default policy stands in
	// for it here, so that its problems are not reported twice.
	defaults := policy.Default()
	defaults.Authority = g.Policy.Authority
	event := journal.Event{
		ID:     "config",
		Source: "operator/config",
		Group:  g.Name,
		Data: &journal.Policy{
			Policy:  defaults,
			Targets: &g.Targets,
			Order:   journal.Order{Actor: "config", Reason: "config"},
		},
	}

	// Translate the fields of the event back into configuration keys.
	for _, err := range errtext.Split(event.Validate()) {
		var field *journal.FieldError
		switch {
		case !errors.As(err, &field):
			c.fail(key, "%s", err)
		case field.Field == "subject":
			c.fail(key+".name", "%s", field.Problem)
		default:
			c.fail(key+"."+strings.TrimPrefix(field.Field, "data."), "%s", field.Problem)
		}
	}
}

// instanceInEvents refuses a name with which none of the instance's records could be stored.
func (c *checker) instanceInEvents() {
	name := c.e.Instance
	takeover := journal.Event{ID: "config", Source: journal.RoleProjector.Source(name), Group: "_", Data: &journal.Takeover{Instance: name}}
	isReported := name == "" || strings.ContainsFunc(name, unicode.IsSpace)
	c.require("instance", isReported || takeover.Validate() == nil, "must have at most 128 characters of printable ASCII, and no |")
}
