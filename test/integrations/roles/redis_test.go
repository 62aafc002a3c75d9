//go:build servers && linux

package roles_test

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRedis(t *testing.T) {
	isolated(t, func() {
		t.Setenv("REDISCLI_AUTH", "secret")
		play(t, newHosts(t, 3), system{
			file: "redis.yaml", subject: "cache/redis", hasSplitBrain: true,
			start: func(h *host) []*exec.Cmd {
				redis := "requirepass secret\nmasterauth secret\nrepl-diskless-sync-delay 0\n"
				if h.name == "host-1" {
					redis += "replica-priority 1\n"
				} else {
					redis += "replicaof 10.0.0.1 6379\n"
				}
				sentinel := "sentinel monitor cache 10.0.0.1 6379 2\nsentinel down-after-milliseconds cache 3000\nsentinel failover-timeout cache 5000\n" +
					"sentinel auth-pass cache secret\nrequirepass secret\n"
				return []*exec.Cmd{
					h.start("redis-server", h.write("redis.conf", redis)), h.start("redis-server", h.write("sentinel.conf", sentinel), "--sentinel"),
				}
			},
			serves: func(h *host) bool { // Clients find the master through Sentinel, which sees a promotion up to a second late.
				return askRedis(t, h.ip, "-p 26379 sentinel get-master-addr-by-name cache") == h.ip+"\n6379" &&
					askRedis(t, h.ip, "set key value") == "OK"
			},
			refuse: func(h *host) (func() bool, func()) {
				succeeds := startClient(h, "OK", "redis-cli", "-h", h.ip)
				require.True(t, succeeds("config set maxclients 1"))
				return func() bool { return succeeds("set key value") }, func() { require.True(t, succeeds("config set maxclients 100")) }
			},
			isReady: func(h *host) bool {
				replication, sentinel := askRedis(t, h.ip, "info replication"), askRedis(t, h.ip, "-p 26379 sentinel replicas cache")
				return (strings.Contains(replication, "connected_slaves:2") || strings.Contains(replication, "master_link_status:up")) &&
					strings.Count(sentinel, "flags\nslave\n") == 2 && strings.Count(sentinel, "master-link-status\nok") == 2
			},
		})
	})
}

// askRedis returns the answer to a command, or "" if there is none in time.
func askRedis(t *testing.T, ip, command string) string {
	ctx, cancel := context.WithTimeout(t.Context(), queryTime)
	defer cancel()
	output, _ := exec.CommandContext(ctx, "redis-cli", strings.Fields("-h "+ip+" "+command)...).Output()
	return strings.TrimSpace(string(output))
}
