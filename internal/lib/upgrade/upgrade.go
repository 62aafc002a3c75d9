// Package upgrade has what the server and the commands must agree on while a
// journal follows other rules than the program (rule RulesVersion).
package upgrade

// Command makes a journal follow the newest rules of its instances.
const Command = "`journald finish-upgrade`"
