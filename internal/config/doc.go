// Package config reads the configuration of journald from a YAML file,
// environment variables (JOURNALD_…) and flags.
//
// Flags take precedence over variables, and variables over the file. The origin
// of each value is known. If there are errors, the package reports all of them
// at once, each with its line: unknown keys, wrong types, invalid values, and
// features that this version doesn't have. For a mistyped name it suggests the
// most similar one.
package config
