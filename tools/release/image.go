package main

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"path"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the id of "nonroot" in distroless images.
const imageUser = 65532

// buildImage adds a multi-architecture container image to the release, as a tar
// file in the OCI image layout. The image is assembled in this process, so the
// build needs no container runtime, base image or registry.
func (r *release) buildImage(ctx context.Context) error {
	if len(r.linux()) == 0 {
		return nil
	}

	var index v1.ImageIndex = empty.Index
	for _, p := range r.linux() {
		image, err := r.platformImage(ctx, p)
		if err != nil {
			return err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add:        image,
			Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: p.os, Architecture: p.arch}},
		})
	}

	// Package layout writes only to a directory, so write the image there
	// and read it back.
	dir, err := layout.Write(filepath.Join(r.temp, "image"), empty.Index)
	if err != nil {
		return err
	}
	err = dir.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": r.image + ":" + r.version,
	}))
	if err != nil {
		return err
	}
	files := tree{}
	if err := files.read(".", string(dir)); err != nil {
		return err
	}

	archive, err := files.tar(r.date)
	r.files.add(r.fileName("image.tar"), archive)
	return err
}

// platformImage returns the image for one platform. It has a single layer, and
// runs "journald serve" as an unprivileged user.
func (r *release) platformImage(ctx context.Context, p platform) (v1.Image, error) {
	program, err := r.programFiles(ctx, p)
	if err != nil {
		return nil, err
	}
	archive, err := rootFiles(program).tarGzip(r.date)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}

	scratch := mutate.MediaType(empty.Image, types.OCIManifestSchema1)
	scratch = mutate.ConfigMediaType(scratch, types.OCIConfigJSON)
	image, err := mutate.ConfigFile(scratch, &v1.ConfigFile{
		OS:           p.os,
		Architecture: p.arch,
		Created:      v1.Time{Time: r.date},
		RootFS:       v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:         fmt.Sprintf("%d:%[1]d", imageUser),
			Entrypoint:   []string{"/usr/bin/journald"},
			Cmd:          []string{"serve"},
			Env:          []string{"PATH=/usr/bin"},
			WorkingDir:   "/", // so that the default ./data is the volume
			Volumes:      map[string]struct{}{"/data": {}},
			ExposedPorts: map[string]struct{}{"8086/tcp": {}},
			Labels: map[string]string{
				"org.opencontainers.image.title":    project,
				"org.opencontainers.image.version":  r.version,
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(image, layer)
}

// rootFiles returns the whole file system of the image, given the result of
// programFiles. The binary is static, so it needs no libraries.
func rootFiles(program tree) tree {
	root := tree{
		"usr/bin/journald":              program["journald"],
		"licenses/LICENSE":              program["LICENSE"],
		"licenses/THIRD_PARTY_LICENSES": program["THIRD_PARTY_LICENSES"],
	}
	root.add("etc/ssl/certs/ca-certificates.crt", rootCertificates())

	// Give each parent directory an entry with an explicit mode.
	for _, name := range root.names() {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			root[dir+"/"] = file{mode: 0o755}
		}
	}

	// These are the only directories that imageUser can write to.
	root["data/"] = file{mode: 0o700, owner: imageUser}
	root["tmp/"] = file{mode: 0o1777}
	return root
}

// rootCertificates returns Mozilla's root CAs as PEM. The build machine's own
// bundle is not used, because it may include private CAs.
func rootCertificates() (all []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil { // PEM can't express a constraint
			block := &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}
			all = append(all, pem.EncodeToMemory(block)...)
		}
	}
	return all
}
