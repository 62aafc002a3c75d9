package docs_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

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
			require.NotEmpty(t, r.Annotations["description"], r.Alert)
			fmt.Fprintf(b, "\n## %s\n\n%s (%s).\n\n%s\n", r.Alert, r.Annotations["summary"], r.Labels["severity"], r.Annotations["description"])
		}
	}
	label := regexp.MustCompile(`{{ \$labels\.(\w+) }}`)
	docpage.CheckGeneratedFile(t, root+"docs/reference/alerts.md", label.ReplaceAllStringFunc(b.String(), func(match string) string {
		return strings.ToUpper(label.FindStringSubmatch(match)[1])
	}))
}
