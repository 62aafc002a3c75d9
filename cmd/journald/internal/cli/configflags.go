package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/leadership-journal/journald/internal/backends"
	"github.com/leadership-journal/journald/internal/config"
)

// ConfigFlag is a command-line flag that overrides a key of the configuration.
type ConfigFlag struct{ Name, key, help string }

// ConfigFlags returns the flags that override keys of the configuration.
func ConfigFlags() []ConfigFlag {
	return []ConfigFlag{
		{"listen", "listen", "host:port of the HTTP API"},
		{"data", "data", "directory of the embedded NATS server"},
		{"instance", "instance", "name of this instance, unique in its journal"},
		{"insecure", "insecure", "listen beyond loopback, without authentication"},
		{"nats-url", "nats.url", "URLs of NATS servers, instead of the embedded one"},
		{"nats-listen", "nats.listen", "host:port of the embedded NATS server, for clients"},
		{"kubeconfig", "kubernetes.kubeconfig", "kubeconfig file"},
		{"context", "kubernetes.context", "context of the kubeconfig"},
		{"zookeeper", "zookeeper.servers", "ZooKeeper servers, comma-separated; " +
			"the last one may end in a chroot"},
		{"observe", "observe.sources", "record the elections of a system: " +
			"kubernetes, etcd, consul, zookeeper or patroni; repeatable"},
		{"log-level", "log.level", "debug, info, warn or error"},
		{"log-format", "log.format", "text or json"},
	}
}

// AddConfigFlags adds the flags of a command that reads the configuration.
func AddConfigFlags(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "config", "", "configuration file (JOURNALD_CONFIG)")
	for _, f := range ConfigFlags() {
		switch f.key {
		case "insecure":
			c.Flags().Bool(f.Name, false, f.help)
		case "observe.sources":
			c.Flags().StringSlice(f.Name, nil, f.help)
		default:
			c.Flags().String(f.Name, "", f.help)
		}
	}
}

// ConfigSources returns the file, variables and flags with the configuration of
// a command.
func (p *Process) ConfigSources(c *cobra.Command, file string) config.Sources {
	s := backends.WithChecks(config.Sources{
		File:  FirstNonEmpty(file, p.Env("JOURNALD_CONFIG")),
		Env:   p.Environ,
		Flags: map[string]config.Flag{},
	})

	for _, f := range ConfigFlags() {
		c.Flags().Visit(func(flag *pflag.Flag) {
			if flag.Name == f.Name {
				s.Flags[f.key] = config.Flag{Name: f.Name, Value: FlagText(flag.Value)}
			}
		})
	}
	return s
}

// FlagText returns the value of a flag in the syntax of the configuration. A
// list becomes "a,b", whereas its String method would return "[a,b]".
func FlagText(value interface{ String() string }) string {
	if list, ok := value.(interface{ GetSlice() []string }); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	return value.String()
}
