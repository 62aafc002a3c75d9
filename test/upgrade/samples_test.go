//go:build faults && linux

package upgrade_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSampleFiles requires that this version accepts each configuration of the release's manual that the release accepts.
func TestSampleFiles(t *testing.T) {
	isolated(t, func(k kits) {
		m := newMachine(t, t.TempDir(), os.DevNull)
		samples := append(k.release.samples(t, "yaml"),
			m.run(t, k.release.program, "config", "example"), m.run(t, k.release.program, "agent", "--example"))
		for _, file := range k.release.files(t, "deploy/*/*.yaml") {
			samples = append(samples, read(t, file))
		}
		for _, check := range [][]string{{"config", "validate", "sample.yaml"}, {"agent", "--check", "--config", "sample.yaml"}} {
			accepted := 0
			for _, sample := range samples {
				write(t, m.path("sample.yaml"), sample)
				if code, _ := m.try(t, append([]string{k.release.program}, check...)...); code != 0 {
					continue // it is another kind of file, or a part of one
				}
				accepted++
				if code, output := m.try(t, append([]string{k.present.program}, check...)...); code != 0 {
					t.Errorf("%s: %s\n%s", check, output, sample)
				}
			}
			t.Logf("%s: the release accepts %d of %d samples", check, accepted, len(samples))
			require.GreaterOrEqual(t, accepted, 3)
		}
	})
}

// TestGoNames builds the Go code that the release shows with the present packages, and runs the tests of its examples.
func TestGoNames(t *testing.T) {
	k := newKits(t).rebuilt
	for _, file := range k.files(t, "*/example*_test.go") {
		k.runGo(t, "test", "-vet=off", "-ldflags=-s", file)
	}
	for _, sample := range k.samples(t, "go", "package main") {
		k.runGo(t, "build", "-o", os.DevNull, write(t, filepath.Join(t.TempDir(), "main.go"), sample))
	}
	for _, test := range k.files(t, "examples/*/main_test.go") {
		k.runGo(t, "test", "-vet=off", "-ldflags=-s", filepath.Join(filepath.Dir(test), "main.go"), test)
	}
}

// TestJavaNames compiles the class that uses each Java name of the release's manual, with the present client.
func TestJavaNames(t *testing.T) {
	t.Parallel()
	k := newKits(t).rebuilt
	k.java(t, filepath.Join(k.manual, "java", "client", "src", "test", "java"), "io/github/leadershipjournal/manual/ManualExample")
}
