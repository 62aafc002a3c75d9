//go:build (long || servers) && !race

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// byLease is a Deployment whose Lease journald observes.
// TestLifeOfAController in internal/observer/kubernetes has the real server and elector.
type byLease struct {
	namespace string
	lease     object
	holder    *pod // which the Lease names
	renewsAt  int
	acquired  metav1.MicroTime
}

func (c *byLease) configure(l *life) { c.namespace, l.component = l.group, "leases/web" }

func (*byLease) episodes() []episode { return slices.Concat(commonEpisodes, electorEpisodes) }

func (c *byLease) sayGoodbye(*life, *pod) bool { return true }

func (c *byLease) report(l *life) {
	l.cluster.mu.Lock()
	defer l.cluster.mu.Unlock()
	l.isEndUnannounced = false // the Deployment announces each end
	objects := map[string]object{}
	l.cluster.objects[c.namespace] = objects
	if l.end == "" {
		objects["pod"] = object{"spec": object{"replicas": 1}}
	} else if l.end != "uninstalled" {
		objects["pod"] = object{"spec": object{"replicas": 0}}
	}
	for _, p := range l.pods {
		objects[p.name] = object{"metadata": object{
			"name": p.name, "namespace": c.namespace, "labels": object{"pod-template-hash": "x"},
			"ownerReferences": []object{{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "pod-x"}},
		}}
	}

	switch {
	case l.holder != nil && !l.holder.cannotStart: // a Lease has no confirmation, so such a pod does not get as far as the lock
		if c.holder != l.holder {
			c.holder, c.acquired, c.renewsAt = l.holder, metav1.NowMicro(), 0
		}
		if l.now() >= c.renewsAt {
			c.renewsAt = l.now() + 2
			c.write(&l.cluster, l.holder.identity())
		}
	case c.holder != nil:
		if c.holder = nil; l.freeAt <= l.now()+1 { // the holder was not killed
			c.write(&l.cluster, "")
		}
	}
	objects["web"] = c.lease
}

func (c *byLease) write(to *leaseServer, holder string) {
	c.lease = object{
		"metadata": object{
			"name": "web", "namespace": c.namespace, "resourceVersion": fmt.Sprint(len(to.versions) + 2), "managedFields": []object{{"time": metav1.Now()}},
		},
		"spec": object{"holderIdentity": holder, "leaseDurationSeconds": lockLife, "acquireTime": c.acquired, "renewTime": metav1.NowMicro()},
	}
	to.versions = append(to.versions, c.lease)
	close(to.changed)
	to.changed = make(chan struct{})
}

// leaseServer is the API server.
type leaseServer struct {
	mu       sync.Mutex
	versions []object                     // of all Leases; the revision of each is its index + 2
	objects  map[string]map[string]object // by namespace and name
	changed  chan struct{}                // closed by the next version
}

func (c *leaseServer) snapshot(namespace string) (versions []object, objects map[string]object, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.versions, c.objects[namespace], c.changed
}

// newestLeases returns the last version in each namespace.
func newestLeases(versions []object) []object {
	newest := map[any]object{}
	for _, v := range versions {
		newest[v["metadata"].(object)["namespace"]] = v
	}
	return slices.Collect(maps.Values(newest))
}

func (c *leaseServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	send := func(o object) {
		if json.NewEncoder(w).Encode(o) != nil {
			panic(http.ErrAbortHandler)
		}
	}
	name, query := path.Base(r.URL.Path), r.URL.Query()
	versions, objects, changed := c.snapshot(path.Base(path.Dir(path.Dir(r.URL.Path))))
	revision, err := strconv.Atoi(query.Get("resourceVersion"))
	if err != nil {
		revision = len(versions) + 1
	}
	switch {
	case query.Has("watch"):
		for end := time.After(time.Minute); ; versions, _, changed = c.snapshot("") {
			for ; name == "leases" && revision <= len(versions); revision++ {
				send(object{"type": "MODIFIED", "object": versions[revision-1]})
			}
			w.(http.Flusher).Flush()
			select {
			case <-changed:
			case <-end:
				return
			case <-r.Context().Done():
				return
			}
		}
	case query.Has("limit"):
		list := object{"metadata": object{"resourceVersion": fmt.Sprint(revision)}}
		if name == "leases" && revision > 1 {
			list["items"] = newestLeases(versions[:revision-1])
		}
		send(list)
	case objects[name] != nil:
		send(objects[name])
	default:
		w.WriteHeader(http.StatusNotFound)
		send(object{"apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": "NotFound", "code": 404, "details": object{"name": name}})
	}
}
