# Targets for releases and generated files. docs/internals/releasing.md describes them.

DIST ?= dist
IMAGE ?= leader-journald
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
# Empty: archives packages image kubernetes jars.
ARTIFACTS ?=

.PHONY: release
release: ## build archives, packages, image, chart and jars of VERSION into DIST (default dist)
	CGO_ENABLED=0 go -C tools/release run . -source '$(CURDIR)' -out '$(DIST)' \
		-version '$(VERSION)' -image '$(IMAGE)' -platforms '$(PLATFORMS)' $(ARTIFACTS)

.PHONY: image
image: ARTIFACTS = image kubernetes
image: release ## build only the image, the manifests and the chart of VERSION, named IMAGE

# This fills the build cache for a release.
.PHONY: precompile
precompile:
	@for p in $(PLATFORMS); do CGO_ENABLED=0 GOOS=$${p%/*} GOARCH=$${p#*/} go list -trimpath -export -deps ./cmd/journald >/dev/null; done

.PHONY: test-release
test-release: ## build a release, and install it in a container (Debian, as root)
	@test/release/install-tools
	CGO_ENABLED=0 go test -tags release -vet=off -count=1 -timeout 60m $(TESTFLAGS) ./test/release

.PHONY: test-emulated
test-emulated: EMULATED = '$(abspath bin/emulated)' -vet=off -count=1 -timeout 30m $(TESTFLAGS)
test-emulated: testenv ## run the Windows program under Wine, and the arm64 one under QEMU (Debian, as root)
	@test/release/install-tools qemu-user
	@$(MAKE) --no-print-directory release VERSION=0.1.0 DIST=bin/emulated ARTIFACTS=archives \
		PLATFORMS='linux/arm64 windows/amd64'
	CGO_ENABLED=0 unshare --mount test/release/emulated/windows $(EMULATED)
	CGO_ENABLED=0 test/release/emulated/arm64 $(EMULATED)

.PHONY: test-cluster
test-cluster: export IMAGE = 10.200.0.254:5000/journald
test-cluster: build ## run the image and the manifests on a cluster of three nodes (Debian, as root, with micromamba)
	@test/release/cluster/install-tools '$(abspath bin/cluster/tools)'
	@$(MAKE) --no-print-directory image VERSION=0.1.0 DIST=bin/cluster/dist PLATFORMS=linux/$$(go env GOARCH)
	CGO_ENABLED=0 go -C kube build -modfile=newest.mod -ldflags=-s -o '$(abspath bin/cluster/operator)' ./internal/cmd/operator
	PATH="$(abspath bin/cluster/tools/bin):$$PATH" CGO_ENABLED=0 go test -tags release -vet=off -count=1 \
		-timeout 30m -exec '$(abspath test/release/cluster/isolate)' $(TESTFLAGS) ./test/release/cluster

.PHONY: generate
generate: build ## write docs/reference from the code, the chart's files, and deploy/kubernetes from the chart
	JOURNALD_PROGRAM='$(abspath bin/journald)' JOURNALD_GENERATE=1 CGO_ENABLED=0 \
		go test -tags servers -vet=off -count=1 -run '^TestGenerated' ./test/docs ./test/integrations/deploy
