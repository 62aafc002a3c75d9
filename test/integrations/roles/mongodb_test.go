//go:build interop && linux

package roles_test

import (
	"os/exec"
	"testing"
	"time"

	"github.com/leadership-journal/journald/test/testenv"
)

// mongoClient evaluates each line on one host, and prints whether that has succeeded. Writes have the default concern.
const mongoClient = `
import sys, pymongo
for order in sys.stdin:
    timeout = 300 if "insert" in order else 5000
    try:
        with pymongo.MongoClient(sys.argv[1], directConnection=True, serverSelectionTimeoutMS=300, socketTimeoutMS=timeout, retryWrites=False) as c:
            print(eval(order) is not False, flush=True)
    except Exception:
        print(False, flush=True)
`

func mongoDB(t *testing.T, hosts []*host, login, flags string) (sys system, succeeds map[*host]func(string) bool) {
	mongod := testenv.CondaEnvironment(t, "mongodb", mongoVersion) + "/bin/mongod"
	succeeds = map[*host]func(string) bool{}
	for _, h := range hosts {
		succeeds[h] = startClient(h, "True", "/usr/bin/python3", "-c", mongoClient, "mongodb://"+login+h.ip)
	}
	return system{
		file: "mongodb.yaml", subject: "orders/mongodb",
		slowerQuery: 500 * time.Millisecond, // the driver's timeout, if mongod dies during a query
		start: func(h *host) []*exec.Cmd {
			h.write("key", "sharedsecret")
			return []*exec.Cmd{h.start(mongod + " --replSet rs --bind_ip_all --dbpath . --nounixsocket --logpath mongod.log --logappend " +
				"--wiredTigerCacheSizeGB 0.25 --setParameter shutdownTimeoutMillisForSignaledShutdown=1000 " + flags)}
		},
		serves: func(h *host) bool { return succeeds[h]("c.shop.orders.insert_one({})") },
		isReady: func(h *host) bool {
			return succeeds[h](`all(m["state"] in (1, 2, 7) for m in c.admin.command("replSetGetStatus")["members"])`)
		},
	}, succeeds
}

const mongoVersion = "8.3.7"

func initiation(first, third string) string {
	return `c.admin.command("replSetInitiate", {"_id": "rs", "settings": {"electionTimeoutMillis": 4000}, "members": [` +
		`{"_id": 1, "host": "10.0.0.1", ` + first + `}, {"_id": 2, "host": "10.0.0.2"}, {"_id": 3, "host": "10.0.0.3", ` + third + `}]})`
}

func TestMongoDBWithPasswordsAndPriorities(t *testing.T) {
	testenv.CondaEnvironment(t, "mongodb", mongoVersion) // while there is a network
	isolated(t, func() {
		t.Setenv("MONGO_URL", "mongodb://agent:secret@127.0.0.1")
		hosts := newHosts(t, 3)
		sys, succeeds := mongoDB(t, hosts, "root:secret@", "--keyFile key")
		sys.prefersFirst = true
		local := startClient(hosts[0], "True", "ip", "netns", "exec", "host-1", "/usr/bin/python3", "-c", mongoClient, "127.0.0.1")
		sys.initiate = func() bool { // each step fails once it is done
			local(initiation(`"priority": 2`, ""))
			local(`c.admin.command("createUser", "root", pwd="secret", roles=["root"])`)
			return succeeds[hosts[0]](`c.admin.command("createUser", "agent", pwd="secret", roles=["clusterManager"])`)
		}
		play(t, hosts, sys)
	})
}

func TestMongoDBWithAnArbiter(t *testing.T) {
	testenv.CondaEnvironment(t, "mongodb", mongoVersion) // while there is a network
	isolated(t, func() {
		hosts := newHosts(t, 3)
		sys, succeeds := mongoDB(t, hosts, "", "")
		sys.initiate = func() bool { return succeeds[hosts[0]](initiation("", `"arbiterOnly": True`)) }
		hosts[2].programs = sys.start(hosts[2])
		play(t, hosts[:2], sys)
	})
}
