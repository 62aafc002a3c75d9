package agent

import (
	_ "embed" // the example
	"time"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/policy"
)

// Config is the content of the agent's configuration file. [Example] describes
// each key.
type Config struct {
	// Server has the URLs of journald servers (http:// or https://) or of
	// the journal's NATS servers (nats:// or tls://), separated by commas.
	Server string `json:"server"`
	// TokenFile is the path of a file with a token for journald. The
	// default is the token that a pod has for journald, if there is one.
	TokenFile string `json:"tokenFile"`
	// Credentials is the path of a NATS credentials file (.creds).
	Credentials string     `json:"credentials"`
	TLS         config.TLS `json:"tls"`

	Group string `json:"group"`
	// Candidate is the name of the candidate. It must be the same after
	// each start.
	Candidate string `json:"candidate"`
	// Components are the components that the candidate may lead.
	Components []string `json:"components"`
	// Address is the address at which clients reach the leader. Properties
	// are published with it.
	Address    string            `json:"address"`
	Properties map[string]string `json:"properties"`
	// Priority decides between candidates that are fit: the one with the
	// highest priority is elected.
	Priority int `json:"priority"`
	// Labels are informational.
	Labels map[string]string `json:"labels"`

	// Election is external or managed, as in the group's policy.
	Election string  `json:"election"`
	Role     Role    `json:"role"`
	Checks   []Check `json:"checks"`
	Probe    Probe   `json:"probe"`
	Hooks    Hooks   `json:"hooks"`
	// OmitOutput keeps the output of checks and hooks out of the journal
	// and the log.
	OmitOutput bool `json:"omitOutput"`
	// StopWithin is the maximum time that the process may take to stop
	// leading when the agent ends.
	StopWithin policy.Duration `json:"stopWithin"`
	Log        config.Log      `json:"log"`
}

// Role tells how to ask a program that elects by itself whether it leads. The agent then reports the program's terms.
type Role struct {
	// Kind is exec, http or tcp. Settings are those of a check of that kind.
	Kind     string          `json:"kind"`
	Settings Settings        `json:"settings"`
	Period   policy.Duration `json:"period"`
	Deadline policy.Duration `json:"deadline"`
	// Revision is a regular expression for a leader's answer. Its
	// group matches a number that rises with each leader. It is optional.
	Revision string `json:"revision"`
}

// Check is a health check.
type Check struct {
	Name string `json:"name"`
	// Kind is disk, http, tcp, exec or progress.
	Kind     string          `json:"kind"`
	Period   policy.Duration `json:"period"`
	Deadline policy.Duration `json:"deadline"`
	// Settings are the settings of the check. Only those for its Kind may
	// be set.
	Settings Settings `json:"settings"`
	// OmitOutput keeps the output of this check out of the journal and the
	// log. The default is [Config.OmitOutput].
	OmitOutput bool `json:"omitOutput"`
}

// Settings are the settings of a health check. Each kind of check has its own
// fields.
type Settings struct {
	// For the kind disk: see [health.Disk].
	Paths             []string `json:"paths"`
	FreePercent       float64  `json:"freePercent"`
	FreeInodesPercent float64  `json:"freeInodesPercent"`
	WriteProbe        bool     `json:"writeProbe"`

	// For the kind http: see [health.HTTP].
	URL      string            `json:"url"`
	Method   string            `json:"method"`
	Status   int               `json:"status"`
	Contains string            `json:"contains"`
	CA       string            `json:"ca"`
	Headers  map[string]string `json:"headers"`

	// For the kind tcp: see [health.TCP].
	Address string `json:"address"`

	// For the kind exec: see [health.Exec].
	Command []string          `json:"command"`
	Dir     string            `json:"dir"`
	Env     map[string]string `json:"env"`

	// For the kind progress: see [health.Progress]. Number is the path of a
	// file with a number that must change. File is the path of a file that
	// must be written. Within is the number of periods in which this must
	// happen.
	Number string `json:"number"`
	File   string `json:"file"`
	Within int    `json:"within"`
}

// Probe configures the disk test before each renewal of the lease. It writes to
// each directory in Paths. If a write hangs, the lease expires, provided that
// another candidate can take over.
type Probe struct {
	Paths []string `json:"paths"`
	Off   bool     `json:"off"`
}

// Hooks are the actions that control the process. [Options] describes when each
// is called.
type Hooks struct {
	OnYield   Action `json:"onYield"`
	OnFit     Action `json:"onFit"`     // used in external elections
	OnGranted Action `json:"onGranted"` // used in managed groups
	OnRevoked Action `json:"onRevoked"` // used in managed groups
}

// Action is an HTTP request or a program. Its method Do can be used as a
// [Hook].
type Action struct {
	HTTP    Request         `json:"http"`
	Command []string        `json:"command"`
	Timeout policy.Duration `json:"timeout"` // defaults to 10 s
}

// Request is an HTTP request with a [Notice] as its body.
type Request struct {
	URL    string `json:"url"`
	Method string `json:"method"` // defaults to POST
}

// Default returns the defaults of a configuration file.
func Default() Config {
	return Config{
		Server:     "http://127.0.0.1:8086",
		Election:   policy.External,
		StopWithin: policy.Duration(15 * time.Second),
		Log:        config.Log{Level: "info", Format: "text"},
	}
}

const (
	defaultPeriod            = policy.Duration(30 * time.Second)
	defaultDeadline          = policy.Duration(10 * time.Second)
	defaultHookTimeout       = policy.Duration(10 * time.Second)
	defaultFreePercent       = 5
	defaultFreeInodesPercent = 1
	defaultWithin            = 3 // periods
)

// Example returns a configuration file with every key and its description.
func Example() string { return example }

//go:embed example.yaml
var example string
