package server_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachProblemCodeIsDocumented(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/api.md")
	require.NoError(t, err)
	page := string(text)
	var files []string
	for _, dir := range []string{".", "../api", "../service", "../access/quota"} {
		found, err := filepath.Glob(dir + "/*.go")
		require.NoError(t, err)
		files = append(files, found...)
	}
	code := regexp.MustCompile(`NewError\(http\.Status\w+, "([a-z-]+)"|\.problem, .* = "([a-z-]+)"`)
	found := 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range code.FindAllStringSubmatch(string(source), -1) {
			require.Contains(t, page, "`"+m[1]+m[2]+"`", file)
			found++
		}
	}
	require.Greater(t, found, 30)
}
