package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// sbom returns the software bill of materials of a Go binary, as CycloneDX
// JSON. It takes the modules from the binary's build information instead of
// go.mod, so it lists only those that are linked in.
func (r *release) sbom(program []byte) ([]byte, error) {
	info, err := buildinfo.Read(bytes.NewReader(program))
	if err != nil {
		return nil, err
	}

	application := component(info.Main.Path, "v"+r.version)
	application.Type = cdx.ComponentTypeApplication
	application.Hashes = &[]cdx.Hash{
		{Algorithm: cdx.HashAlgoSHA256, Value: fmt.Sprintf("%x", sha256.Sum256(program))},
	}

	libraries := []cdx.Component{component("stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		module = cmp.Or(module.Replace, module)
		libraries = append(libraries, component(module.Path, module.Version))
	}

	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Timestamp: r.date.Format(time.RFC3339), Component: &application}
	bom.Components = &libraries
	var out bytes.Buffer
	err = cdx.NewBOMEncoder(&out, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_5)
	return out.Bytes(), err
}

// component describes a Go module as a library, identified by its package URL.
func component(module, version string) cdx.Component {
	purl := "pkg:golang/" + module + "@" + url.QueryEscape(version)
	return cdx.Component{
		BOMRef:     purl,
		PackageURL: purl,
		Type:       cdx.ComponentTypeLibrary,
		Name:       module,
		Version:    version,
	}
}

var licenseName = regexp.MustCompile(`(?i)^(licen[sc]e|copying|notice)(\.md|\.txt)?$`)

// thirdPartyLicenses concatenates the licenses and notices of the modules that
// are linked into the binary at the path program. Most licenses require that
// their text is distributed with each copy.
func thirdPartyLicenses(ctx context.Context, program string) (text []byte, err error) {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return nil, err
	}

	// Ask the go command for the directory with each module's source.
	args := []string{"list", newestLibraries, "-m", "-f", "{{.Path}} {{.Dir}}"}
	for _, module := range info.Deps {
		args = append(args, module.Path)
	}
	list, err := output(ctx, []string{"GOWORK=off"}, "go", args...)
	if err != nil {
		return nil, err
	}

	for line := range strings.Lines(string(list)) {
		module, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		licenses, err := readLicenses(dir)
		if err != nil {
			return nil, err
		}
		text = fmt.Appendf(text, "==== %s\n\n%s", module, licenses)
	}
	return text, nil
}

// readLicenses concatenates the license files at the root of a module. A module
// without one is an error, and so stops the release.
func readLicenses(dir string) (text []byte, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if entry.IsDir() || !licenseName.MatchString(entry.Name()) {
			continue
		}
		license, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		text = fmt.Appendf(text, "%s\n", license)
	}

	if text == nil {
		return nil, fmt.Errorf("%s has no license", dir)
	}
	return text, nil
}
