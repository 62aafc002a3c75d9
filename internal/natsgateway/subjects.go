package natsgateway

import (
	"net/url"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/natsapi"
	"github.com/leadership-journal/journald/journal"
)

// Exports of the journal's account.
const (
	ServiceExport = servicePrefix + ">" // requests to the gateway
	StreamExport  = inboxPrefix + ">"   // messages of consumers
)

const (
	servicePrefix = "journald.gateway."
	inboxPrefix   = "journald.inbox."
	eventPrefix   = "leadership."
	flowPrefix    = "$JS.FC."
	journalStream = "LEADERSHIP" // the tests of natslog import this package
	leadersStream = "KV_leaders"
	leadersPrefix = "$KV.leaders."

	streamInfoPrefix     = "$JS.API.STREAM.INFO."
	directGetPrefix      = "$JS.API.DIRECT.GET." + leadersStream + "."
	createConsumerPrefix = "$JS.API.CONSUMER.CREATE."
	consumerInfoPrefix   = "$JS.API.CONSUMER.INFO."
	deleteConsumerPrefix = "$JS.API.CONSUMER.DELETE."
)

// readableStreams returns the streams that clients can read.
func readableStreams() []string { return []string{journalStream, leadersStream} }

// sharedServices returns the subjects that any instance can serve.
func sharedServices() []string {
	return []string{eventPrefix + ">", natsapi.Subject, "$JS.API.>", flowPrefix + ">"}
}

// Services returns the subjects that a client's account imports.
func Services() []string { return append(sharedServices(), natsapi.BodyPrefix+">") }

// ServiceSubject returns the subject in the journal's account for a subject in
// a client's account. See [Senders] for realm and key.
func ServiceSubject(realm, key, subject string) string {
	return servicePrefix + realm + "." + key + "." + subject
}

// Inbox returns the inbox prefix for the consumers of an identity.
func Inbox(identity string) string { return inboxPrefix + escape(identity) }

// escape returns the name of an identity as one token of a subject.
func escape(name string) string {
	return strings.ReplaceAll(url.PathEscape(name), ".", "%2E")
}

// Permissions are the subjects that a NATS user may use.
type Permissions struct {
	Publish, Subscribe []string
}

// PermissionsOf returns the subjects of an identity's roles, or nil if it has no
// role. A pattern such as flink-* becomes *, since NATS matches only whole
// tokens. The gateway checks the rest.
func PermissionsOf(rules access.Rules, id *access.Identity) *Permissions {
	rules = rules.Of(id)
	if len(rules) == 0 {
		return nil
	}
	publish := []string{natsapi.Subject, natsapi.BodyPrefix + ">", flowPrefix + ">"}
	for _, stream := range readableStreams() {
		publish = append(publish,
			streamInfoPrefix+stream,
			createConsumerPrefix+stream,
			createConsumerPrefix+stream+".>",
			consumerInfoPrefix+stream+".*",
			deleteConsumerPrefix+stream+".*")
	}
	for i := range rules {
		publish = append(publish, ruleSubjects(&rules[i])...)
	}
	slices.Sort(publish)
	return &Permissions{
		Publish:   slices.Compact(publish),
		Subscribe: []string{"_INBOX.>", Inbox(id.Name) + ".>"},
	}
}

// ruleSubjects returns the subjects of the events and keys that a rule covers.
func ruleSubjects(rule *access.Rule) (subjects []string) {
	wildcards := strings.NewReplacer("%2A", "*", "=2A", "*")
	components := wholeNames(rule.Components)
	for _, group := range wholeNames(rule.Groups) {
		for _, component := range components {
			key := wildcards.Replace(journal.Key(group, component))
			subjects = append(subjects, directGetPrefix+leadersPrefix+key)
		}
		for _, kind := range kindsOf(rule.Role) {
			for _, component := range components {
				subjects = append(subjects, wildcards.Replace(journal.Subject(group, component, kind)))
			}
			if components[0] != access.All { // events about the group, such as join
				subjects = append(subjects, wildcards.Replace(journal.Subject(group, "", kind)))
			}
		}
	}
	return subjects
}

// wholeNames returns the patterns of a rule if all are names, and otherwise *.
func wholeNames(patterns []string) []string {
	isPrefix := func(p string) bool { return strings.HasSuffix(p, "*") }
	if len(patterns) == 0 || slices.ContainsFunc(patterns, isPrefix) {
		return []string{access.All}
	}
	return patterns
}

// kindsOf returns the kinds of event that a role can send.
func kindsOf(role access.Role) []string {
	return slices.DeleteFunc(journal.PublicKinds(), func(kind string) bool {
		return !slices.ContainsFunc(verbsFor(kind), role.Allows)
	})
}

// verbsFor returns the verbs that can allow an event of a public kind.
func verbsFor(kind string) []access.Verb {
	switch kind {
	case "join", "leave", "grant", "revoke", "confirm", "ready", "release", "retry", "health":
		return []access.Verb{access.Speak, access.Publish}
	case "withdraw":
		return []access.Verb{access.Speak, access.Publish, access.Order}
	case "watch":
		return []access.Verb{access.Publish}
	case "policy":
		return []access.Verb{access.Admin}
	}
	return []access.Verb{access.Order}
}

// scopeOf returns the group and the component to which a filter limits a
// stream. An empty name means all. So does a token that encodes no name.
func scopeOf(stream, filter string) (group, component string) {
	prefix := eventPrefix
	if stream == leadersStream {
		prefix = leadersPrefix
	}
	rest, ok := strings.CutPrefix(filter, prefix)
	if !ok {
		return "", ""
	}
	first, rest, _ := strings.Cut(rest, ".")
	second, _, _ := strings.Cut(rest, ".")
	group, component, _ = journal.ParseKey(strings.ReplaceAll(first+"."+second, "%", "="))
	if journal.CheckGroup(group) != nil {
		return "", ""
	}
	if journal.CheckComponent(component) != nil {
		return group, ""
	}
	return group, component
}
