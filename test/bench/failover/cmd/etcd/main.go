// Command etcd is the baseline of the failover benchmarks: an etcd server, and programs that
// use its concurrency.Election. It is a module of its own, so that journald does not depend on etcd.
//
//	etcd serve FLAGS...
//	etcd contend URL NAME COMPONENTS LEASE
//	etcd handovers URL ROUNDS RATE
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"go.uber.org/zap"
)

// maxRequests is the number of writes in progress. etcd refuses more than 5,000.
const maxRequests = 256

func main() {
	switch args := os.Args[1:]; {
	case len(args) > 0 && args[0] == "serve":
		etcdmain.Main(args)
	case len(args) == 5 && args[0] == "contend":
		contend(args[1], args[2], must(strconv.Atoi(args[3])), must(time.ParseDuration(args[4])))
	case len(args) == 4 && args[0] == "handovers":
		handOver(args[1], must(strconv.Atoi(args[2])), must(strconv.Atoi(args[3])))
	default:
		log.Fatal("usage: see the package's comment")
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func connect(url string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()}))
}

func say(fact string, component int) { fmt.Println(fact, component, time.Now().UnixNano()) }

// contend takes part in many elections with one session, and obeys the orders on its input.
// etcd knows no health, so a process that fails resigns each election.
func contend(url, name string, components int, lease time.Duration) {
	ctx, client := context.Background(), connect(url)
	session := must(concurrency.NewSession(client, concurrency.WithTTL(int(lease.Seconds()))))
	keys := func() int64 { return must(client.Get(ctx, "c", clientv3.WithPrefix(), clientv3.WithCountOnly())).Count }

	elections, before := make([]*concurrency.Election, components), keys()
	for i := range elections {
		elections[i] = concurrency.NewElection(session, fmt.Sprintf("c%05d", i))
		go func() {
			check(elections[i].Campaign(ctx, name))
			say("leads", i)
		}()
		for (i%maxRequests == 0 || i == components-1) && keys() <= before+int64(i) {
			time.Sleep(5 * time.Millisecond)
		}
	}
	say("joined", 0)

	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		if orders.Text() == "stop" {
			check(session.Close())
			continue
		}
		slots := make(chan bool, maxRequests)
		for i, e := range elections {
			slots <- true
			go func() {
				say("stopped", i)
				check(e.Resign(ctx))
				<-slots
			}()
		}
	}
}

// handOver prints the nanoseconds from each resignation until a watcher sees the next leader.
// Meanwhile it writes other keys at a rate, at random times.
func handOver(url string, rounds, rate int) {
	ctx := context.Background()
	go func() {
		client, slots := connect(url), make(chan bool, maxRequests)
		for i, due := 0, time.Now(); rate > 0; i++ {
			due = due.Add(time.Duration(rand.ExpFloat64() * float64(time.Second) / float64(rate)))
			time.Sleep(time.Until(due))
			slots <- true
			go func() {
				must(client.Put(ctx, fmt.Sprint("other", i%50), strings.Repeat("v", 300)))
				<-slots
			}()
		}
	}()

	open := func() *concurrency.Election {
		return concurrency.NewElection(must(concurrency.NewSession(connect(url))), "one")
	}
	leader, seen := open(), open().Observe(ctx)
	check(leader.Campaign(ctx, "first"))
	for i := range rounds {
		next, name, won := open(), strconv.Itoa(i), make(chan error, 1)
		go func() { won <- next.Campaign(ctx, name) }()
		time.Sleep(150 * time.Millisecond) // a new watch lags for up to 100 ms

		began := time.Now()
		go func(old *concurrency.Election) { check(old.Resign(ctx)) }(leader)
		for string((<-seen).Kvs[0].Value) != name {
		}
		fmt.Println(time.Since(began).Nanoseconds())
		check(<-won)
		leader = next
	}
}
