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

// External implements [Senders] for NATS servers that are not embedded in
// journald. Such a server authenticates clients itself, and the operator
// configures it with the output of [WriteAccounts]: one account for each
// identity. The key of an account is the escaped name of that identity, so no
// lookup table is needed.
type External struct{}

// Realm implements [Senders].
func (External) Realm() string { return "external" }

// Identity implements [Senders].
func (External) Identity(key string) *access.Identity {
	name, err := url.PathUnescape(key)
	if err != nil {
		return nil
	}

	// The identity may run in elections under its bare name: alice for
	// token:alice, and web for kubernetes:shop/web.
	kind, candidate, _ := strings.Cut(name, ":")
	if kind == "kubernetes" {
		_, candidate, _ = strings.Cut(candidate, "/")
	}
	return &access.Identity{Name: name, Candidates: []string{candidate}}
}

//go:embed accounts.conf.tmpl
var accountsTemplate string

// account is the template's data for the NATS account of one identity. The
// account has a single user.
type account struct {
	*Permissions
	Identity string            // such as token:alice
	Name     string            // such as TOKEN_ALICE; also part of the password variable
	User     string            // such as alice
	Inbox    string            // wildcard for the subjects to which its consumers deliver
	Services string            // wildcard for its requests in the journal's account
	Imports  map[string]string // subjects in the journal's account, by local subject
}

// WriteAccounts writes the block "accounts" of a nats-server configuration: the
// journal's account, and one for each identity. A second such block would replace
// the first, so with onlyEntries it writes the inside of the block.
func WriteAccounts(
	w io.Writer, journalAccount string, rules access.Rules, identities []string, onlyEntries bool,
) error {
	var accounts []*account
	names := map[string]bool{journalAccount: true}
	users := map[string]bool{"journald": true}
	for _, identity := range identities {
		a, err := newAccount(rules, identity)
		if err != nil {
			return err
		}
		// Different identities may yield the same name. For example, both
		// token:web and certificate:web have the user web.
		a.Name = reserveName(names, a.Name)
		a.User = reserveName(users, a.User)
		accounts = append(accounts, a)
	}

	t, err := template.New("").Parse(accountsTemplate)
	if err != nil {
		return fmt.Errorf("parse the template: %w", err)
	}
	return t.Execute(w, map[string]any{
		"Journal":     journalAccount,
		"Accounts":    accounts,
		"OnlyEntries": onlyEntries,
	})
}

// newAccount returns the account for an identity. It fails if the name is
// malformed or a pattern, or if the identity has no role.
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
		if ('A' <= r && r <= 'Z') || ('0' <= r && r <= '9') {
			return r
		}
		return '_'
	}, strings.ToUpper(name))
}

// reserveName returns the first of name, name_2, name_3 and so on that is not
// taken, and marks it as taken.
func reserveName(taken map[string]bool, name string) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = fmt.Sprint(name, "_", n)
	}
	taken[free] = true
	return free
}
