package arch

import (
	"io/fs"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The files in deploy name an image that no registry has. A reader has only
// the one that docs/operations/install.md pushes.
func TestGuidesPullThePushedImage(t *testing.T) {
	for source, overrides := range map[string][]string{
		`deploy/helm/`: {`image.repository="$IMAGE"`, `image.tag="$VERSION"`},
		`deploy/kubernetes/(observer|tls-cluster)`: {"newName: YOUR-IMAGE", "newTag: YOUR-VERSION"},
	} {
		blocks := codeBlocksWith(t, regexp.MustCompile(source))
		require.NotEmpty(t, blocks, source)
		for _, block := range blocks {
			for _, override := range overrides {
				require.Contains(t, block, override)
			}
		}
	}
}

// codeBlocksWith returns the manual's matching blocks, each after its page's name.
func codeBlocksWith(t *testing.T, pattern *regexp.Regexp) (blocks []string) {
	root := os.DirFS("../..")
	for name := range readPages(t, root) {
		text, err := fs.ReadFile(root, name)
		require.NoError(t, err)
		for _, block := range fencedCode.FindAllString(string(text), -1) {
			if pattern.MatchString(block) {
				blocks = append(blocks, name+": "+block)
			}
		}
	}
	return blocks
}
