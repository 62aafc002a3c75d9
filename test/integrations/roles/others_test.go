//go:build interop && linux

package roles_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/javabuild"
)

// A client of keepalived reaches a Redis at the virtual address, which tells on which host it runs.
func TestKeepalived(t *testing.T) {
	isolated(t, func() {
		hosts := newHosts(t, 2)
		for _, h := range hosts {
			h.start("redis-server --protected-mode no")
		}
		play(t, hosts, system{
			file: "keepalived.yaml", subject: "edge/vip", hasSplitBrain: true, prefersFirst: true,
			start: func(h *host) []*exec.Cmd {
				file := h.write("keepalived.conf", fmt.Sprintf(`
track_file yield {
  file %s
}
vrrp_instance vip {
  interface eth0
  virtual_router_id 1
  priority %d
  virtual_ipaddress {
    10.0.0.200/24
  }
  track_file {
    yield weight 0
  }
}`, h.write("keepalived.yield", "0\n"), 200-50*slices.Index(hosts, h)))
				run(t, "rm -f %s/*.pid", h.dir)
				return []*exec.Cmd{h.start("keepalived --dont-fork --log-console --vrrp -f", file, "-p", h.dir+"/keepalived.pid", "-r", h.dir+"/vrrp.pid")}
			},
			serves: func(h *host) bool { return strings.HasSuffix(askRedis(t, "10.0.0.200", "config get dir"), h.dir) },
		})
	})
}

// A client of Spark asks the master's REST server about a driver, which only the working master answers.
func TestSpark(t *testing.T) {
	jars, err := javabuild.Classpath(t.Context(), "pom.xml", "spark-4")
	require.NoError(t, err)
	isolated(t, func() {
		hosts := newHosts(t, 2)
		zookeeper, err := testenv.StartZooKeeper(t.Context(), 1, "maxSessionTimeout=6000")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, zookeeper.Stop()) })
		proxy, err := testenv.StartTCPProxyOn(t.Context(), clientIP, zookeeper.Addr(0))
		require.NoError(t, err)
		play(t, hosts, system{
			file: "spark.yaml", subject: "batch/spark",
			start: func(h *host) []*exec.Cmd {
				return []*exec.Cmd{h.start("env SPARK_LOCAL_IP=0.0.0.0 SPARK_LOCAL_HOSTNAME="+h.ip+" java -Xmx256m -XX:TieredStopAtLevel=1 -cp", jars,
					"-Dspark.deploy.recoveryMode=ZOOKEEPER", "-Dspark.deploy.zookeeper.url="+proxy.Addr(), "-Dspark.master.rest.enabled=true",
					"org.apache.spark.deploy.master.Master", "--host", h.ip)}
			},
			serves: func(h *host) bool {
				ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
				defer cancel()
				request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+h.ip+":6066/v1/submissions/status/driver-1", http.NoBody)
				if err != nil {
					t.Error(err)
					return false
				}
				response, err := http.DefaultClient.Do(request)
				if err != nil {
					return false
				}
				defer response.Body.Close()
				text, err := io.ReadAll(response.Body)
				return err == nil && response.StatusCode == http.StatusOK && !strings.Contains(string(text), "ALIVE state")
			},
		})
	})
}
