package natsgateway

import (
	_ "embed"
	"fmt"
	"io"
	"net/url"
	"strings"
	"text/template"
	"unicode"

	"github.com/leadership-journal/journald/internal/access"
)

// External implements [Senders] for servers that have the accounts of
// [WriteAccounts]. There the key of an account is the name of its identity.
type External struct{}

// Realm implements [Senders].
func (External) Realm() string { return "external" }

// Identity implements [Senders].
func (External) Identity(key string) *access.Identity {
	name, err := url.PathUnescape(key)
	if err != nil {
		return nil
	}
	kind, candidate, _ := strings.Cut(name, ":")
	if kind == "kubernetes" {
		_, candidate, _ = strings.Cut(candidate, "/")
	}
	return &access.Identity{Name: name, Candidates: []string{candidate}}
}

//go:embed accounts.conf.tmpl
var accountsTemplate string

// account is the account of one identity, with its only user.
type account struct {
	*Permissions
	Identity string
	Name     string
	User     string
	Inbox    string
	Services string            // all its subjects in the journal's account
	Imports  map[string]string // subjects in the journal's account, by local subject
}

// WriteAccounts writes the block "accounts" of a nats-server configuration: the
// journal's account, and one for each identity.
func WriteAccounts(w io.Writer, journalAccount string, rules access.Rules, identities []string) error {
	var accounts []*account
	names := map[string]bool{journalAccount: true}
	users := map[string]bool{"journald": true}
	for _, identity := range identities {
		a, err := newAccount(rules, identity)
		if err != nil {
			return err
		}
		a.Name, a.User = unique(names, a.Name), unique(users, a.User)
		accounts = append(accounts, a)
	}
	t, err := template.New("").Parse(accountsTemplate)
	if err != nil {
		return fmt.Errorf("parse the template: %w", err)
	}
	return t.Execute(w, map[string]any{
		"Journal":  journalAccount,
		"Accounts": accounts,
	})
}

func newAccount(rules access.Rules, identity string) (*account, error) {
	_, user, _ := strings.Cut(identity, ":")
	isInvalid := func(r rune) bool { return r == '*' || !unicode.IsPrint(r) }
	if user == "" || strings.ContainsFunc(identity, isInvalid) {
		return nil, fmt.Errorf("%q is not the name of one identity, such as token:alice", identity)
	}
	a := &account{
		Permissions: PermissionsOf(rules, &access.Identity{Name: identity}),
		Identity:    identity,
		Name:        variableName(identity),
		User:        user,
		Inbox:       Inbox(identity) + ".>",
		Services:    ServiceSubject(External{}.Realm(), escape(identity), ">"),
		Imports:     map[string]string{},
	}
	if a.Permissions == nil {
		return nil, fmt.Errorf("no rule of auth.rules gives %s a role", identity)
	}
	for _, subject := range Services() {
		a.Imports[subject] = ServiceSubject(External{}.Realm(), escape(identity), subject)
	}
	return a, nil
}

// variableName returns a name in the form of an environment variable.
func variableName(name string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToUpper(name))
}

// unique adds a name to a set and returns it, with a number if it was taken.
func unique(taken map[string]bool, name string) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = fmt.Sprint(name, "_", n)
	}
	taken[free] = true
	return free
}
