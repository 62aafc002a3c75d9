package config

import _ "embed" // the example

// Example returns an example configuration file that explains every key.
func Example() string { return example }

//go:embed example.yaml
var example string
