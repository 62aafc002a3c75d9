package main

import (
	"context"
	"errors"
	"path"
	"path/filepath"
)

// buildJars adds the Java client and the plug-ins for Druid and Flink to the
// release. The POMs in the checkout have a snapshot version. To leave them
// untouched, it sets the release's version in a copy of the sources, and runs
// Maven there.
func (r *release) buildJars(ctx context.Context) error {
	sources := tree{}
	if err := errors.Join(sources.read("java", "java"), sources.read("LICENSE", "LICENSE")); err != nil {
		return err
	}

	modules := []string{"client", "druid", "flink"}
	for _, module := range append([]string{"."}, modules...) {
		pom := path.Join("java", module, "pom.xml")
		if err := sources.replace(pom, `<version>[^<]+-SNAPSHOT<`, "<version>"+r.version+"<"); err != nil {
			return err
		}
	}
	if err := sources.write(r.temp); err != nil {
		return err
	}

	dir := filepath.Join(r.temp, "java")
	_, err := output(ctx, nil, "mvn", "--batch-mode", "--quiet", "--file", dir,
		"-Dmaven.test.skip", "-Dspotless.check.skip", "package")
	if err != nil {
		return err
	}

	for _, module := range modules {
		name := "journald-" + module + "-" + r.version + ".jar"
		if err := r.files.read(name, filepath.Join(dir, module, "target", name)); err != nil {
			return err
		}
	}
	return nil
}
