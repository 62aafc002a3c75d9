package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/journal"
)

// Observe selects external systems that hold their own elections. journald
// discovers these elections and records their leaders without taking part.
type Observe struct {
	// Sources are the systems to observe, such as kubernetes. A system with
	// settings below is observed too.
	Sources    []string          `json:"sources"`
	Kubernetes ObserveKubernetes `json:"kubernetes"`
	Etcd       ObserveStore      `json:"etcd"`
	Consul     ObserveStore      `json:"consul"`
	ZooKeeper  ObserveZooKeeper  `json:"zookeeper"`
	Patroni    ObservePatroni    `json:"patroni"`
}

// ObserveKubernetes selects elections of a Kubernetes cluster. Without settings
// all are observed.
type ObserveKubernetes struct {
	Namespaces []string `json:"namespaces"` // empty: all
	Selector   string   `json:"selector"`   // label selector for the objects with the locks
	Exclude    []string `json:"exclude"`    // patterns of names
}

// ObserveStore selects the elections below a prefix in etcd or Consul.
type ObserveStore struct {
	Servers []string `json:"servers"` // server URLs. Default: the usual port on localhost

	// Credentials is the path of a file with user:password for etcd, or with
	// the token for Consul.
	Credentials string `json:"credentials"`
	TLS         TLS    `json:"tls"`
	Prefix      string `json:"prefix"`
	Group       string `json:"group"` // of the elections; default: the name of the store

	Exclude []string `json:"exclude"` // patterns of paths below Prefix
}

// ObserveZooKeeper selects the elections below a path. The servers are taken
// from the top-level zookeeper section.
type ObserveZooKeeper struct {
	Path    string   `json:"path"`
	Group   string   `json:"group"`   // of the elections; default: zookeeper
	Exclude []string `json:"exclude"` // patterns of paths below Path
}

// ObservePatroni selects the store in which Patroni keeps its leader keys.
// Servers, Credentials and TLS apply to etcd and Consul. For ZooKeeper, the
// top-level zookeeper section is used instead.
type ObservePatroni struct {
	Store       string   `json:"store"` // etcd, consul or zookeeper
	Servers     []string `json:"servers"`
	Credentials string   `json:"credentials"`
	TLS         TLS      `json:"tls"`
	Namespace   string   `json:"namespace"` // prefix of Patroni's keys
	Group       string   `json:"group"`     // of all clusters; default: a group for each cluster
	Exclude     []string `json:"exclude"`   // patterns of clusters
}

// systems returns the names of all systems that can be observed. Every field of
// Observe other than Sources is one.
func (o *Observe) systems() []string {
	keys := fieldsOf(reflect.TypeFor[Observe]()).names
	return slices.DeleteFunc(keys, func(name string) bool { return name == "sources" })
}

// addConfigured adds to Sources every system for which the user has set a key,
// so that it need not be named twice. It looks at origins rather than at the
// values, because a key may have been set to its default.
func (o *Observe) addConfigured(origins map[string]Origin) {
	for _, system := range o.systems() {
		key := "observe." + system
		hasSettings := slices.ContainsFunc(slices.Collect(maps.Keys(origins)), func(other string) bool {
			return other == key || strings.HasPrefix(other, key+".")
		})
		if hasSettings && !slices.Contains(o.Sources, system) {
			o.Sources = append(o.Sources, system)
		}
	}
}

// observe checks the observed systems.
func (c *checker) observe() {
	o := &c.e.Observe
	for _, system := range o.Sources {
		if !slices.Contains(o.systems(), system) {
			c.fail("observe.sources", "%q is none of %s", system, strings.Join(o.systems(), ", "))
			continue
		}
		if c.sources.Observe == nil {
			continue
		}
		if err := c.sources.Observe(system, o); err != nil {
			c.fail(fmt.Sprintf("observe.%s", system), "%s", err)
		}
	}
	groups := map[string]string{"etcd": o.Etcd.Group, "consul": o.Consul.Group, "zookeeper": o.ZooKeeper.Group, "patroni": o.Patroni.Group}
	for _, system := range o.Sources {
		if problem, ok := errors.AsType[*journal.FieldError](journal.CheckGroup(groups[system])); ok && groups[system] != "" {
			c.fail("observe."+system+".group", "%s", problem.Problem)
		}
	}
}
