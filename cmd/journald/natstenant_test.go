//go:build long || servers

package main

import (
	"crypto/tls"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/query"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/natsenv"
	"github.com/leadership-journal/journald/test/testenv/virtual"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

// tenant is a NATS server that somebody else runs.
type tenant struct {
	*accessTest
	admin  jetstream.JetStream
	url    string
	reload func(change func(*natsd.Options))
}

// newTenant starts a server with a configuration. If that has users, they are admin and journald.
func newTenant(t *testing.T, config string) *tenant {
	n := &tenant{accessTest: &accessTest{dir: t.TempDir()}}
	file := n.write(t, "nats.conf", "max_pending: 64MB\n"+config)
	n.url, n.reload = natsenv.Reloadable(t, func(o *natsd.Options) {
		require.NoError(t, o.ProcessConfigFile(file))
		o.AuthTimeout = 60
	})
	conn, err := natsenv.Connect(n.url, nats.UserInfo("admin", "p"))
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	n.admin, err = jetstream.New(conn)
	require.NoError(t, err)
	return n
}

// flag returns the --config of a journald on this server, with further lines after those of nats.
func (n *tenant) flag(t *testing.T, more string) string {
	url := strings.Replace(n.url, "//", "//journald:p@", 1)
	return "--config=" + n.write(t, "journald.yaml", fmt.Sprintf("nats:\n  url: %s\n  maxBytes: 64MiB\n  assumeSync: true\n%s\n", url, more))
}

func (n *tenant) edit(t *testing.T, name string, change func(*jetstream.StreamConfig)) (undo func()) {
	s, err := n.admin.Stream(t.Context(), name)
	require.NoError(t, err)
	update := func(config jetstream.StreamConfig) {
		_, err := n.admin.UpdateStream(t.Context(), config)
		require.NoError(t, err)
	}
	config := s.CachedInfo().Config
	change(&config)
	update(config)
	return func() { update(s.CachedInfo().Config) }
}

func (n *tenant) streams(t *testing.T) (names []string) {
	for name := range n.admin.StreamNames(t.Context()).Name() {
		names = append(names, name)
	}
	return names
}

func tenantAccount(limits, permissions string) string {
	return fmt.Sprintf("accounts {A {jetstream {%s}, users: [{user: admin, password: p}, {user: journald, password: p, permissions {%s}}]}}\n",
		limits, permissions)
}

func (s *testServer) awaitCheck(code int, text string) {
	s.t.Helper()
	var r result
	wait.For{Every: time.Second}.Until(s.t, "check says "+text, func() bool {
		r = s.run("check")
		return r.code == code && strings.Contains(r.out, text)
	}, wait.Last(&r), s.log)
}

func TestTenantIsToldWhatItLacks(t *testing.T) {
	for setting, config := range map[string]string{
		"config.jetstream.memoryStore.enabled": "jetstream {max_memory_store: 0}",
		"raise max_file_store":                 "jetstream {max_file_store: 70MB}", // enough without snapshots
		"raise max_file of the account":        tenantAccount("max_file: 64MB", ""),
		"raise max_mem of the account":         tenantAccount("max_mem: 32MB, max_bytes_required: true", ""),
		"max_streams of the account from 3":    tenantAccount("max_streams: 3", ""),
		"disk_max_stream_bytes":                tenantAccount("disk_max_stream_bytes: 1MB", ""),
		"nats.inboxPrefix":                     tenantAccount("", `subscribe: "team.>"`),
		"$JS.API.STREAM.CREATE.LEADERSHIP":     tenantAccount("", `publish {deny: "$JS.API.STREAM.CREATE.>"}`),
		"nats.domain":                          "jetstream: false",
	} {
		virtual.Run(t, setting, func(t *testing.T) {
			n := newTenant(t, config)
			r := call(natsContext(t), "", nil, "serve", "--listen", "127.0.0.1:0", "--data", t.TempDir(), n.flag(t, ""))
			require.Equal(t, cli.ExitUnreachable, r.code, r.err)
			require.Contains(t, r.err[strings.LastIndex(r.err, "open the journal"):], setting)
			require.Empty(t, n.streams(t))
		})
	}
}

func TestTenantWithFewRights(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, tenantAccount("max_file: 77MB, max_mem: 2MB, max_streams: 7", `publish {deny: "$JS.API.STREAM.DELETE.>"}`))
		s := serve(t, n.flag(t, ""))
		s.confirmLeader("shop/web", "a", "a:80")
		virtual.Advance(70 * time.Second)
		s.awaitCheck(query.CheckOK, "1 of 1")
		require.NotContains(t, fmt.Sprint(n.streams(t)), "TRIAL")
	})
}

const tenantUsers = "authorization {users: [{user: admin, password: p}, {user: journald, password: p}]}"

func TestTenantRecoversWhenItsRightsReturn(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, tenantUsers)
		s := serve(t, n.flag(t, ""))
		s.confirmLeader("shop/web", "a", "a:80")
		n.reload(func(o *natsd.Options) {
			o.Users[1].Permissions = &natsd.Permissions{Subscribe: &natsd.SubjectPermission{Allow: []string{"journald.>"}}}
		})
		virtual.Advance(20 * time.Second)
		require.Contains(t, s.run("check").out, "Permissions Violation for Subscription")

		n.reload(func(o *natsd.Options) { o.Users[1].Permissions = nil })
		s.awaitCheck(query.CheckOK, "1 of 1")
		s.confirmLeader("shop/db", "b", "b:80")
	})
}

func TestTenantRecoversFromAClosedConnection(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, tenantUsers)
		s := serve(t, n.flag(t, ""), "--listen", testenv.FreeAddresses(t, 1)[0])
		n.reload(func(o *natsd.Options) { o.MaxPayload = 32 << 10 })
		s.run("publish", "confirm", "shop/web", "candidate=a", "session=s", "address="+strings.Repeat("x", 40_000))
		wait.Until(t, "a start has failed", func() bool { return strings.Contains(s.log.String(), "events need") }, s.log)

		n.reload(func(o *natsd.Options) { o.MaxPayload = 1 << 20 })
		wait.For{Every: time.Second}.Until(t, "journald is back", func() bool { return s.run("check").code == query.CheckOK }, s.log)
		s.confirmLeader("shop/db", "b", "b:80")
	})
}

func TestTenantNamesARefusedCertificate(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		trusted := testenv.NewAuthority(t)
		issuedBy := func(authority *testenv.Authority) func(*natsd.Options) {
			pair, err := tls.LoadX509KeyPair(authority.Issue("nats", testenv.ForLoopback))
			require.NoError(t, err)
			return func(o *natsd.Options) {
				o.TLSConfig, o.TLSTimeout = &tls.Config{Certificates: []tls.Certificate{pair}}, 60
			}
		}
		var first *natsd.Options
		srv, url := natsenv.Server(t, issuedBy(trusted), func(o *natsd.Options) { first = o })
		n := &tenant{accessTest: &accessTest{dir: t.TempDir()}, url: url}
		s := serve(t, n.flag(t, "  tls: {ca: "+trusted.File+"}"))

		srv.Shutdown()
		srv.WaitForShutdown()
		natsenv.Server(t, issuedBy(testenv.NewAuthority(t)), func(o *natsd.Options) { o.Port, o.StoreDir = first.Port, first.StoreDir })
		virtual.Advance(40 * time.Second)
		out := s.run("check").out
		require.Contains(t, out, "x509: certificate signed by unknown authority")
		require.NotContains(t, out, "servers that are down")
		require.Len(t, regexp.MustCompile(`connecting to nats failed.*x509`).FindAllString(s.log.String(), -1), 2,
			"once for the log, and once for the gateway")
	})
}

// The permissions are those in docs/operations/own-nats.md.
func TestTenantBehindALeafNode(t *testing.T) {
	t.Parallel()
	address := testenv.FreeAddresses(t, 1)[0]
	hub := newTenant(t, fmt.Sprintf("server_name: hub, jetstream {domain: hub}, leafnodes {listen: %q}", address))
	leaf := newTenant(t, fmt.Sprintf(`jetstream: false, leafnodes {remotes: [{url: "nats://%s"}]}
		authorization {users: [{user: admin, password: p}, {user: journald, password: p, permissions {
			publish: ["leadership.>", "journald.>", "$JS.>", "$KV.>", "$O.snapshots.>", "team.>"], subscribe: ["journald.>", "team.>"]}}]}`, address))
	s := serveSealing(t, 100*time.Millisecond, leaf.flag(t, `  domain: hub
  inboxPrefix: team
groups: [{name: g, policy: {election: managed, lease: {duration: 10m, renewEvery: 100ms}}}]`))
	file, log := agentFile(t, t.TempDir(), managedHooks)
	s.startAgent(file)
	awaitLine(t, log, "lead")
	for _, name := range []string{"KV_leaders", "KV_seals"} {
		wait.Until(t, name+" is written", func() bool {
			stream, err := hub.admin.Stream(t.Context(), name)
			return err == nil && stream.CachedInfo().State.Msgs > 0
		}, s.log)
	}
	s.awaitText("/readyz?verbose", "leases: can be renewed")
	s.awaitCheck(query.CheckOK, "1 of 1")
	require.NotContains(t, s.log.String(), "Violation")
}

func TestEditedStreamIsCritical(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, "")
		s := serve(t, n.flag(t, ""))
		for command, change := range map[string]func(*jetstream.StreamConfig){
			"LEADERSHIP --allow-batch": func(c *jetstream.StreamConfig) { c.AllowAtomicPublish = false },
			"LEADERSHIP --max-age=0s":  func(c *jetstream.StreamConfig) { c.MaxAge = time.Hour },
			"KV_alive --max-age=1h":    func(c *jetstream.StreamConfig) { c.MaxAge = time.Minute },
		} {
			undo := n.edit(t, strings.Fields(command)[0], change)
			s.awaitCheck(query.CheckCritical, "Run: nats stream edit "+command)
			s.await("/readyz")
			undo()
			s.awaitCheck(query.CheckOK, "no alerts")
		}
	})
}

func TestBucketIsComparedAfterAReconnect(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, "")
		link := testenv.NewTCPProxy(t, strings.TrimPrefix(n.url, "nats://"))
		n.url = "nats://" + link.Addr()
		s := serve(t, n.flag(t, ""))
		s.must("publish", "grant", "shop/web", "candidate=a", "session=s")
		s.must("publish", "confirm", "shop/web", "candidate=a", "session=s", "address=a:80", "--wait", "published")
		leaders, err := n.admin.KeyValue(t.Context(), "leaders")
		require.NoError(t, err)
		virtual.Advance(2 * time.Second)

		link.Cut()
		require.NoError(t, leaders.Delete(t.Context(), "shop.web"))
		link.Resume()
		virtual.Advance(2 * time.Second)
		entry, err := leaders.Get(t.Context(), "shop.web")
		require.NoError(t, err)
		require.Contains(t, string(entry.Value()), "a:80")
	})
}

func TestUnstoredDecisionsAreCritical(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, "")
		s := serve(t, n.flag(t, "defaults: {policy: {leaderlessAfter: 5s}}"))
		s.confirmLeader("shop/web", "a", "a:80")
		s.must("publish", "revoke", "shop/web", "session=a", "reason=lost")
		undo := n.edit(t, "LEADERSHIP", func(c *jetstream.StreamConfig) { c.MaxMsgSize = 10 })
		s.awaitCheck(query.CheckCritical, `can't store its decisions, so failovers wait; NATS answers "message size exceeds`)
		undo()
		s.awaitCheck(query.CheckCritical, "CRITICAL - NoLeader")
	})
}

func TestParkedRecordWarnsForADay(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, "")
		s := serve(t, n.flag(t, ""))
		for form, text := range map[string]string{
			"binary mode": `{"candidate":"a","session":"s"}`,
			"short form":  `{"kind":"grant","group":"shop"}`,
			"data_base64": `{"specversion":"1.0","type":"leadership.grant.v1","data_base64":"e30="}`,
		} {
			_, err := n.admin.Publish(t.Context(), "leadership.shop.web.grant", []byte(text))
			require.NoError(t, err)
			s.awaitCheck(query.CheckWarning, form)
			require.Contains(t, s.must("get", "events", "shop/web", "-o", "wide"), form)
		}
		s.awaitCheck(query.CheckWarning, "lasts until 2077-01-02")
		s.end(cli.ErrTerminated)

		virtual.Advance(24 * time.Hour)
		s = serve(t, n.flag(t, ""))
		s.awaitText("/readyz?verbose", "[+] records: 3 can't be read")
		s.awaitCheck(query.CheckOK, "no alerts")
	})
}

func TestRefusedRestoreCreatesNoStream(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		n := newTenant(t, "")
		_, err := n.admin.CreateKeyValue(t.Context(), jetstream.KeyValueConfig{Bucket: "alive"})
		require.NoError(t, err)
		config := n.flag(t, fmt.Sprintf("archive: {location: %q}\nretention: {keep: 720h}", t.TempDir()))
		got := call(t.Context(), "", nil, "restore", config, "--data", t.TempDir())
		require.Equal(t, []string{"KV_alive"}, n.streams(t))
		requireExit(t, got, cli.ExitConflict, "the streams KV_alive are left of a journal; remove each with `nats stream rm`")
	})
}
