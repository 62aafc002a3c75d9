package main

import (
	"context"
	"log"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

func (p platform) programName() string {
	if p.os == "windows" {
		return "journald.exe"
	}
	return "journald"
}

// newestLibraries is a flag of the go command. go.mod has older versions, which the importers of this module inherit.
const newestLibraries = "-modfile=newest.mod"

// compile cross-compiles journald for a platform, and returns the path of the
// binary. The result is cached, because the archives, the Linux packages and
// the image all contain the same binary.
func (r *release) compile(ctx context.Context, p platform) (string, error) {
	if program, ok := r.programs[p]; ok {
		return program, nil
	}

	log.Printf("compiling for %s/%s", p.os, p.arch)
	program := filepath.Join(r.temp, p.os, p.arch, p.programName())
	env := []string{"CGO_ENABLED=0", "GOWORK=off", "GOOS=" + p.os, "GOARCH=" + p.arch}
	_, err := output(ctx, env, "go", "build", newestLibraries, "-trimpath", "-buildvcs=auto", "-tags", "sigactions",
		"-ldflags", "-s -w -checklinkname=0 -X main.releaseVersion=v"+r.version,
		"-o", program, "./cmd/journald")
	if err != nil {
		return "", err
	}
	r.programs[p] = program
	return program, nil
}

// programFiles returns a platform's program with its licenses.
func (r *release) programFiles(ctx context.Context, p platform) (tree, error) {
	program, err := r.compile(ctx, p)
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	licenses, err := thirdPartyLicenses(ctx, program)
	if err != nil {
		return nil, err
	}

	files := tree{p.programName(): {data: data, mode: 0o755}}
	files.add("THIRD_PARTY_LICENSES", licenses)
	return files, files.read("LICENSE", "LICENSE")
}

// sharedFiles returns the files that are the same on all platforms: manual
// pages, shell completions, README and changelog. The result is cached, and the
// caller must not modify it.
func (r *release) sharedFiles(ctx context.Context) (tree, error) {
	if r.shared != nil {
		return r.shared, nil
	}

	// journald generates its own manual and completions, so this takes a
	// binary that runs on the build machine.
	program, err := r.compile(ctx, platform{os: runtime.GOOS, arch: runtime.GOARCH})
	if err != nil {
		return nil, err
	}
	files, err := manualPages(ctx, program, filepath.Join(r.temp, "man"))
	if err != nil {
		return nil, err
	}

	extensions := map[string]string{"bash": "bash", "fish": "fish", "zsh": "zsh", "powershell": "ps1"}
	for shell, extension := range extensions {
		script, err := output(ctx, nil, program, "completion", shell)
		if err != nil {
			return nil, err
		}
		files.add("completions/journald."+extension, script)
	}

	for _, name := range []string{"README.md", "CHANGELOG.md"} {
		if err := files.read(name, name); err != nil {
			return nil, err
		}
	}
	r.shared = files
	return files, nil
}

// manualPages has the program write its manual to dir, and returns the pages
// gzipped, under man/.
func manualPages(ctx context.Context, program, dir string) (tree, error) {
	// JOURNALD_* variables change the defaults of flags. Clear them, or the
	// manual would show the settings of the build machine.
	var unset []string
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "JOURNALD_") {
			unset = append(unset, name+"=")
		}
	}
	if _, err := output(ctx, unset, program, "man", dir); err != nil {
		return nil, err
	}

	plain, compressed := tree{}, tree{}
	if err := plain.read("man", dir); err != nil {
		return nil, err
	}
	for name, page := range plain {
		data, err := compress(page.data)
		if err != nil {
			return nil, err
		}
		compressed.add(name+".gz", data)
	}
	return compressed, nil
}

// archiveFiles returns the content of a platform's archive.
func (r *release) archiveFiles(ctx context.Context, p platform) (tree, error) {
	files, err := r.programFiles(ctx, p)
	if err != nil {
		return nil, err
	}
	shared, err := r.sharedFiles(ctx)
	maps.Copy(files, shared)
	return files, err
}

// buildArchives adds two files for each platform to the release: an archive to
// download (zip for Windows, otherwise tar.gz), and a software bill of
// materials for the binary in it.
func (r *release) buildArchives(ctx context.Context) error {
	for _, p := range r.platforms {
		files, err := r.archiveFiles(ctx, p)
		if err != nil {
			return err
		}

		pack, extension := files.tarGzip, ".tar.gz"
		if p.os == "windows" {
			pack, extension = files.zip, ".zip"
		}
		archive, err := pack(r.date)
		if err != nil {
			return err
		}
		bom, err := r.sbom(files[p.programName()].data)
		if err != nil {
			return err
		}

		r.files.add(r.fileName(p.os, p.arch)+extension, archive)
		r.files.add(r.fileName(p.os, p.arch)+".cdx.json", bom)
	}
	return nil
}
