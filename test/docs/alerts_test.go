package docs_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

func newReference(source, introduction string) *strings.Builder {
	b := &strings.Builder{}
	fmt.Fprintf(b, "<!-- Generated from %s by `make generate`. Do not edit. -->\n\n%s", source, introduction)
	return b
}

func TestGeneratedAlerts(t *testing.T) {
	const source = "deploy/prometheus/alerts.yaml"
	text, err := os.ReadFile(root + source)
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
	b := newReference(source, "# Alerts\n\nThe cause and the remedy of each [rule for Prometheus](../../"+source+").\n")
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			if r.Alert == "" {
				continue // a recording rule
			}
			require.NotEmpty(t, r.Annotations["description"], r.Alert)
			fmt.Fprintf(b, "\n## %s\n\n%s (%s).\n\n%s\n", r.Alert, r.Annotations["summary"], r.Labels["severity"], r.Annotations["description"])
		}
	}
	labels := map[string]string{}
	for _, match := range regexp.MustCompile(`\$labels\.(\w+)`).FindAllStringSubmatch(b.String(), -1) {
		labels[match[1]] = strings.ToUpper(match[1])
	}
	var page strings.Builder
	require.NoError(t, template.Must(template.New("").Parse("{{$labels := .}}{{$value := 1.0}}"+b.String())).Execute(&page, labels))
	docpage.CheckGeneratedFile(t, root+"docs/reference/alerts.md", page.String())
}
