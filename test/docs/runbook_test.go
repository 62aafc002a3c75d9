package docs_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

func newReference(source, introduction string) *strings.Builder {
	b := &strings.Builder{}
	fmt.Fprintf(b, "<!-- Generated from %s by `make generate`. Do not edit. -->\n\n%s", source, introduction)
	return b
}

// alertTemplate parses annotations as Prometheus does.
func alertTemplate(text string) *template.Template {
	replace := func(pattern, with, text string) string {
		return regexp.MustCompile(pattern).ReplaceAllString(text, with)
	}
	return template.Must(template.New("").Funcs(template.FuncMap{"reReplaceAll": replace}).Parse("{{$labels := .}}{{$value := 1.0}}" + text))
}

// describeAlerts returns an entry for each rule, with its templates.
func describeAlerts(t *testing.T) string {
	text, err := os.ReadFile(root + "deploy/prometheus/alerts.yaml")
	require.NoError(t, err)
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert               string
				Labels, Annotations map[string]string
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &file))
	var b strings.Builder
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			if r.Alert == "" {
				continue // a recording rule
			}
			require.NotEmpty(t, r.Annotations["description"], r.Alert)
			fmt.Fprintf(&b, "\n### %s\n\n%s (%s). %s\n", r.Alert, r.Annotations["summary"], r.Labels["severity"], r.Annotations["description"])
		}
	}
	return b.String()
}

// describeFindings returns an entry for each constant of a Go file.
func describeFindings(t *testing.T, source string) string {
	file, err := parser.ParseFile(token.NewFileSet(), root+source, nil, parser.ParseComments)
	require.NoError(t, err)
	var b strings.Builder
	for node := range ast.Preorder(file) {
		constant, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		words := strings.Fields(constant.Doc.Text())
		require.NotEmpty(t, words, "%s needs a comment", constant.Names[0])
		name := constant.Names[0].Name
		if text, ok := constant.Values[0].(*ast.BasicLit); ok {
			name = strings.Trim(text.Value, `"`)
		}
		fmt.Fprintf(&b, "* `%s` %s\n", name, strings.Join(words[1:], " "))
	}
	return b.String()
}

const runbookIntroduction = `# Runbook

When you are paged, run ` + "`journald check`" + ` first. Begin with any critical finding about journald itself, because it can cause the
other alerts. Warnings can wait for working hours, but OverlappingTerms deserves a look.

## Alerts
`

func TestGeneratedRunbook(t *testing.T) {
	text, labels := describeAlerts(t), map[string]string{}
	for _, match := range regexp.MustCompile(`\$labels\.(\w+)`).FindAllStringSubmatch(text, -1) {
		labels[match[1]] = strings.ToUpper(match[1])
	}
	page := newReference("deploy/prometheus/alerts.yaml and package internal/api", runbookIntroduction)
	require.NoError(t, alertTemplate(text).Execute(page, labels))
	fmt.Fprintf(page, "\n## Findings about elections\n\nBeside the alerts, `journald check` lists these.\n\n%s",
		describeFindings(t, "internal/api/findings/names.go"))
	fmt.Fprintf(page, "\n## Findings about journald\n\nTheir text in `journald check` has the cause and the remedy.\n\n%s",
		describeFindings(t, "internal/api/concerns.go"))
	alerts := regexp.MustCompile(`Alert\w+ += "(\w+)"`).FindAllStringSubmatch(readFiles(t, root+"view/alert_table.go"), -1)
	require.NotEmpty(t, alerts)
	for _, alert := range alerts {
		require.Regexp(t, `(?m)^(### |\* .)`+alert[1]+`\b`, page.String(), "each alert needs an entry")
	}
	section := regexp.MustCompile(`"([^"]+)" in docs/(\S+\.md)`)
	docpage.CheckGeneratedFile(t, root+"docs/operations/runbook.md", section.ReplaceAllStringFunc(page.String(), func(text string) string {
		parts := section.FindStringSubmatch(text)
		return fmt.Sprintf("[%s](../%s#%s)", parts[1], parts[2], strings.ToLower(strings.ReplaceAll(parts[1], " ", "-")))
	}))
}

// The characters of a group or a component mean nothing to a shell, but a member may have any name.
func TestAlertRulesSuggestNoUnsafeName(t *testing.T) {
	for _, member := range []string{"--unsafe", "=unsafe", "a;unsafe", "$(unsafe)"} {
		var page strings.Builder
		require.NoError(t, alertTemplate(describeAlerts(t)).Execute(&page, map[string]string{"member": member}))
		for _, command := range regexp.MustCompile("`[^`]*`").FindAllString(page.String(), -1) {
			require.NotContains(t, command, "unsafe")
		}
	}
}
