#!/usr/bin/env bash
# Builds the Dockerfile into the OCI layout "$1/built". No registry is needed:
# the base image is debian.tar, with this machine's Go and its caches. Call it
# in a mount namespace of its own.
set -euo pipefail
storage=$1/storage
mkdir "$storage"
mount -t tmpfs tmpfs "$storage"
buildah() { command buildah --root "$storage/root" --runroot "$storage/run" --storage-driver vfs "$@"; }

go mod download -modfile=newest.mod
base=$(buildah from scratch)
buildah add "$base" debian.tar /
buildah config --env PATH=/usr/local/go/bin:/usr/bin --env GOPATH=/go --env GOPROXY=off --env "GOFLAGS=$GOFLAGS" "$base"
buildah commit --rm "$base" "golang:$(go list -m -f '{{.GoVersion}}' | cut -d . -f 1,2)"

git clone -q . "$storage/context"
buildah build --pull-never --isolation chroot --build-arg VERSION=0.1.0 \
  --volume "$(go env GOROOT):/usr/local/go:ro" --volume "$GOMODCACHE:/go/pkg/mod" \
  --volume "$GOCACHE:/root/.cache/go-build" --tag "oci:$1/built:image" "$storage/context"
