//go:build servers && linux

package roles_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// PostgreSQL elects nobody, so the test promotes the standby, and rebuilds a former primary from its successor.
func TestPostgreSQL(t *testing.T) {
	isolated(t, func() {
		servers, err := filepath.Glob("/usr/lib/postgresql/*/bin")
		require.NoError(t, err)
		require.NotEmpty(t, servers, install)
		t.Setenv("PATH", servers[0]+":"+os.Getenv("PATH"))
		t.Setenv("PGUSER", "agent")
		t.Setenv("PGPASSWORD", "secret")
		hosts := newHosts(t, 2)
		const asOwner = "setpriv --reuid=nobody --regid=nogroup --clear-groups "
		run(t, "install -d -o nobody /run/pg; cd /run/pg; echo secret > password; "+asOwner+"initdb -N -U admin -A md5 --pwfile password host-1; "+
			"printf 'host all,replication all all md5\\n' >> host-1/pg_hba.conf")
		sql := func(h *host, statement string) bool {
			ctx, cancel := context.WithTimeout(t.Context(), queryTime)
			defer cancel()
			return exec.CommandContext(ctx, "psql", "-Xw", "-h", h.ip, "-U", "admin", "-c", statement, "postgres").Run() == nil
		}
		primary, outdated := hosts[0], hosts[1]
		play(t, hosts, system{
			file: "postgres.yaml", subject: "shop/postgres", hasSplitBrain: true,
			start: func(h *host) []*exec.Cmd {
				script := "exec postgres -D " + h.name + " -F -h '*' -k ''"
				if h == outdated {
					script = "until rm -rf " + h.name + "; timeout 9 pg_basebackup -NR -c fast -U admin -h " + primary.ip + " -D " + h.name +
						"; do sleep 0.3; done; " + script
					outdated = nil
				}
				return []*exec.Cmd{h.start(asOwner+"env -C /run/pg sh -c", script)}
			},
			initiate: func() bool {
				sql(primary, "create role agent login password 'secret'; create table orders ()")
				return sql(primary, "select from orders")
			},
			serves:  func(h *host) bool { return sql(h, "insert into orders default values") },
			isReady: func(h *host) bool { return sql(h, "select from orders") },
			promote: func(former *host) {
				primary, outdated = hosts[1-slices.Index(hosts, former)], former
				slowly.Until(t, "the promotion", func() bool { return sql(primary, "select pg_promote(false) where pg_is_in_recovery()") })
			},
			refuse: func(h *host) (func() bool, func()) {
				limit := func(to string) {
					slowly.Until(t, "the limit is "+to, func() bool { return sql(h, "alter role agent connection limit "+to) })
				}
				limit("0")
				return func() bool { return sql(h, "insert into orders default values") }, func() { limit("-1") }
			},
		})
	})
}
