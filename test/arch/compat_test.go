package arch

import (
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The exceptions of `make compat` stay those that 0.5.0 has released, so their
// digest never changes. A new value of a version constant breaks no program.
func TestNoFurtherBreakOfTheAPIIsAccepted(t *testing.T) {
	text, err := os.ReadFile("../../tools/incompatible.txt")
	require.NoError(t, err)
	harmless := regexp.MustCompile(`^(#.*|\./view\.(Version|Rules): value changed from \d+ to \d+)?$`)
	exceptions := strings.Join(slices.DeleteFunc(strings.Split(string(text), "\n"), harmless.MatchString), "\n")
	require.Equal(t, "8450f7a276a73914", fmt.Sprintf("%.8x", sha256.Sum256([]byte(exceptions))),
		"tools/incompatible.txt takes no further exception; keep the exported API compatible instead")
}
