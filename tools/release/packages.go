package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

// buildPackages adds a deb and an rpm for each Linux architecture to the
// release. They are built with the nFPM library, so neither dpkg nor rpmbuild
// is needed.
func (r *release) buildPackages(ctx context.Context) error {
	packagers := map[string]nfpm.Packager{"deb": deb.Default, "rpm": rpm.DefaultRPM}
	for _, p := range r.linux() {
		content, err := r.archiveFiles(ctx, p)
		if err != nil {
			return err
		}

		// nFPM reads the content of a package from disk.
		stage := filepath.Join(r.temp, "stage", p.arch)
		if err := content.write(stage); err != nil {
			return err
		}

		for format, packager := range packagers {
			info, err := r.packageInfo(format, p.arch, stage)
			if err != nil {
				return err
			}
			var out bytes.Buffer
			if err := packager.Package(info, &out); err != nil {
				return fmt.Errorf("%s for %s: %w", format, p.arch, err)
			}
			r.files.add(r.fileName(p.os, p.arch)+"."+format, out.Bytes())
		}
	}
	return nil
}

// packageInfo loads the package's description from nfpm.yaml, for one format
// and architecture. stage is the directory with the files that were built.
func (r *release) packageInfo(format, arch, stage string) (*nfpm.Info, error) {
	variables := map[string]string{"VERSION": r.version, "ARCH": arch, "STAGE": stage}
	lookup := func(name string) string { return variables[name] }
	config, err := nfpm.ParseFileWithEnvMapping("deploy/linux/nfpm.yaml", lookup)
	if err != nil {
		return nil, err
	}
	info, err := config.Get(format)
	if err != nil {
		return nil, err
	}

	// Fix the times and modes, so that the package is reproducible.
	info.MTime = r.date
	for _, content := range info.Contents {
		content.Source = os.Expand(content.Source, lookup)
		if content.FileInfo == nil { // the mode would depend on the umask
			content.FileInfo = &files.ContentFileInfo{Mode: 0o644}
		}
	}
	return nfpm.WithDefaults(info), nil
}
