# Targets for developers and CI. `make` lists them.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

CHECKS ?= 5000
DATA ?= data
FUZZTIME ?= 30s
FAULTS ?= 200
KILLS ?= 200
ROUNDS ?= 20
RACE ?= -race
SCHEDULES ?= 20000
SEED ?= 1
TESTFLAGS ?=

# Version and revision are in the binary if there is a commit.
STAMP := $(shell git rev-parse --verify --quiet HEAD >/dev/null 2>&1 && echo true || echo false)

# Scenarios that must pass: the project's own, and those of these areas beside the
# checkout.
AREAS ?= confirm drift grant health journal managed ops projector publish yield
OWN_SCENARIOS = $(wildcard scenarios/*.yaml)
SHARED_SCENARIOS = $(foreach area,$(AREAS),$(wildcard ../shared/scenarios/$(area)-*.yaml))
SCENARIO_FILES = $(OWN_SCENARIOS) $(SHARED_SCENARIOS)

# Without cgo, so that all machines of one platform can share a build of the linter.
LINTER := CGO_ENABLED=0 go tool -modfile=tools/go.mod golangci-lint

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: run
run: build ## start journald with its own NATS server; the journal is in DATA (default ./data)
	@echo 'Web page: http://127.0.0.1:8086. Journal: $(DATA). Program: bin/journald. Press Ctrl-C to stop.' >&2
	@trap : INT; bin/journald serve --data '$(DATA)' || test $$? -eq 130 # after Ctrl-C

.PHONY: build
build: ## build bin/journald
	CGO_ENABLED=0 go build -buildvcs=$(STAMP) -ldflags '-s -w' -o bin/journald ./cmd/journald

# Packages that test and check the web page. journald needs none of them.
NODE_PACKAGES := test/browser/node_modules/.package-lock.json

$(NODE_PACKAGES): test/browser/package-lock.json
	@cd test/browser && npm ci --no-audit --no-fund --loglevel=error
	@touch $@

.PHONY: testenv
testenv: ## install ZooKeeper, HAProxy, Chromium and Java (as root), kube-apiserver and etcd, if missing
	@.ci/install
	@$(MAKE) --no-print-directory $(NODE_PACKAGES)
	CGO_ENABLED=0 go run ./internal/testenv/cmd/kubebuild

# Tests of the journald process, the longest first. They mostly wait for leases,
# elections and outages.
PROCESSES := ./test/outage ./test/interop ./test/browser ./test/crash ./test/flink ./test/docs ./test/deploy ./test/audit ./test/latency

# These mostly wait for their servers. They run after PROCESSES.
SERVERS := ./journal/natslog ./journal/stream ./adapters/zk

# Tests that run Flink, Druid and other Java programs with the jars of java/.
PLUGINS := ./test/flinkha ./test/druidha ./test/javaclient

# Like SERVERS, but they run after PLUGINS.
KUBERNETES := ./adapters/k8s ./adapters/kv

# Packages without goroutines. They run without the race detector, except for the
# tests in CONCURRENT. It covers internal/testenv in the tests of other packages.
SEQUENTIAL := ./config ./internal/arch ./internal/errtext ./internal/generate ./internal/lockrecord \
	./internal/jsonscan ./internal/nearest ./internal/program ./internal/records ./internal/sse \
	./internal/testenv/... ./internal/utc ./journal ./policy ./replay ./replay/export ./replay/foreign \
	./replay/seal ./replay/verify ./replay/whatif ./replay/why ./scenario ./scenario/incident ./view ./view/compare ./view/standing
CONCURRENT := '^(TestConcurrentHash|TestScenariosOfTheProject|TestEachFast|TestReadEnds.*|TestSourceErrorAndPartialSummary)$$' \
	./view ./scenario ./replay/export ./replay/verify

# These compute much. They run after SEQUENTIAL, with the race detector, except for
# tests that repeat for each byte, write or snapshot what others do with it.
ARCHIVES := ./archive/...
EXHAUSTIVE := '^Test(WriterIsInterruptedAtAnyByte|ViewHashesAreReproducible|InvalidSnapshotIsSkipped|StoreSizeIsLimited|CrashAtAnyWrite)$$'

# Scenarios on real servers. They run after ARCHIVES.
BACKENDS := ./cmd/journald/internal/...

# These have only benchmarks, or tests for make interop.
BENCHMARKS := ./test/handover ./test/heartbeats ./test/observe

# Tests of cmd/journald that store thousands of records. The race detector would slow
# the server down until its own timeouts end them.
BULK := '^Test(StartFromSnapshot|PublishFile)$$'

# All others run with the race detector, one by one. test/managed waits the longest.
OTHERS = ./test/managed $$(go list ./... | \
	grep -vxF "$$(go list $(PROCESSES) $(SERVERS) $(PLUGINS) $(KUBERNETES) $(SEQUENTIAL) $(ARCHIVES) $(BACKENDS) $(BENCHMARKS) ./test/managed)")

# Packages with fast tests that need only Go, and no root.
FAST := $(filter-out ./internal/testenv/...,$(SEQUENTIAL)) ./alive ./candidate ./client ./projector ./server

# SEED makes random cases and faults the same in each run. The targets crash, fuzz
# and soak use new ones.
check test-%: export RAPID_SEED = $(SEED)
check test-%: export JOURNALD_SEED = $(SEED)
check test-%: export JOURNALD_SCENARIOS = $(abspath $(SCENARIO_FILES))

# vet is part of make lint and make check. With each test it would also analyze all
# dependencies, once more for the race detector.
GOTEST := go test -vet=off -timeout 20m $(TESTFLAGS)

# Tests start the journald and the plug-ins that were built before them.
test-processes test-plugins test-concurrent: build
test-%: export JOURNALD_PROGRAM = $(abspath bin/journald)
test-plugins: export JOURNALD_PLUGINS = $(abspath java)

.PHONY: check
check: scenarios ## run vet, the fast tests and the scenarios, in two minutes
	go vet ./...
	go test $(TESTFLAGS) $(FAST)

.PHONY: test
test: testenv build scenarios ## run every test, against real servers, and the scenarios
	@go list -export -test -deps $(RACE) $(SERVERS) $(KUBERNETES) $(ARCHIVES) $(BACKENDS) $(OTHERS) >/dev/null # compiles with all processors
	@$(MAKE) --no-print-directory --jobs=3 --keep-going test-processes test-plugins test-sequential test-concurrent 2>&1 | \
		tee bin/test.log || \
		{ echo 'Failed (bin/test.log has all):'; grep -E '^ *--- FAIL|^FAIL.|^panic:|^\[ERROR\]' bin/test.log; exit 1; }

# Tests that mostly wait run beside tests that compute. The latter have a lower
# priority, so that leases are renewed in time. Without the race detector there is
# no cgo either, so that packages compiled by build and lint are reused.
.PHONY: test-processes
test-processes:
	@failed=0; \
	CGO_ENABLED=0 $(GOTEST) -p 2 $(PROCESSES) || failed=1; \
	$(GOTEST) -p 2 $(RACE) $(SERVERS) || failed=1; \
	exit $$failed

.PHONY: test-plugins
test-plugins: java
	@failed=0; \
	CGO_ENABLED=0 nice $(GOTEST) -p 1 $(PLUGINS) || failed=1; \
	$(GOTEST) -p 1 $(RACE) $(KUBERNETES) || failed=1; \
	exit $$failed

.PHONY: test-sequential
test-sequential:
	@failed=0; \
	CGO_ENABLED=0 nice $(GOTEST) -p 1 $(SEQUENTIAL) || failed=1; \
	CGO_ENABLED=0 nice $(GOTEST) -run $(EXHAUSTIVE) $(ARCHIVES) || failed=1; \
	nice $(GOTEST) -p 1 $(RACE) -skip $(EXHAUSTIVE) $(ARCHIVES) $(BACKENDS) || failed=1; \
	exit $$failed

.PHONY: test-concurrent
test-concurrent:
	@failed=0; \
	nice -n 4 $(GOTEST) -p 1 $(RACE) -skip $(BULK) $(OTHERS) || failed=1; \
	CGO_ENABLED=0 $(GOTEST) -run $(BULK) ./cmd/journald || failed=1; \
	nice $(GOTEST) $(RACE) -run $(CONCURRENT) || failed=1; \
	exit $$failed

.PHONY: java
java: ## build, test and lint the client and the plug-ins in java/
	cd java && MAVEN_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' nice mvn -T 2 -B -ntp verify

.PHONY: scenarios
scenarios: build ## run the scenario files of the project, and those beside the checkout
	@bin/journald test $(SCENARIO_FILES)
	@echo '$(words $(OWN_SCENARIOS)) scenarios from scenarios/ and $(words $(SHARED_SCENARIOS)) from ../shared/scenarios/ have passed'

# Since this commit, exported Go names are only added.
API_BASE := d4b58ec

.PHONY: compat
compat: ## check that the exported Go API is compatible with API_BASE
	@if git cat-file -e '$(API_BASE)^{commit}'; then \
		$(MAKE) --no-print-directory bin/.api-$(API_BASE) && \
		CGO_ENABLED=0 go -C tools run ./compat '$(CURDIR)/bin/.api-$(API_BASE)' '$(CURDIR)' incompatible.txt; \
	else \
		echo 'The API is not compared: git finds no commit $(API_BASE) in this clone.' >&2; \
	fi

bin/.api-$(API_BASE):
	@rm -rf $@.new && mkdir -p $@.new
	@git archive $(API_BASE) | tar -x -C $@.new
	@mv $@.new $@

.PHONY: types
types: $(NODE_PACKAGES) ## check the types of the web page's scripts
	test/browser/node_modules/.bin/tsc -p test/browser

.PHONY: lint
lint: compat types ## check style, types, layers and formatting, and that go.mod is tidy
	$(LINTER) run ./...
	go mod tidy -diff
	go -C tools/release mod tidy -diff
	bash -n .ci/run
	bash -n .ci/install

.PHONY: fmt
fmt: ## format the code
	$(LINTER) fmt ./...

.PHONY: fuzz
fuzz: ## run each fuzz target for FUZZTIME (default 30s)
	@grep -rE --include='*_test.go' -o '^func Fuzz[A-Za-z0-9_]+' . | sort | while IFS=: read -r file name; do \
		(set -x; go test -run '^$$' -fuzz "^$${name#func }$$" -fuzztime '$(FUZZTIME)' "$$(dirname "$$file")" </dev/null); \
	done

.PHONY: bench
bench: testenv ## run the benchmarks; each prints its ratio to a baseline of the same run
	go test -p 1 -timeout 60m -run '^$$' -bench . $(TESTFLAGS) \
		$$(grep -rlE --include='*_test.go' '^func Benchmark' . | xargs -n 1 dirname | sort -u)

.PHONY: crash
crash: testenv ## kill journald under load KILLS times (default 200) and replace it ROUNDS times (20); JOURNALD_SEED repeats a run
	JOURNALD_KILLS='$(KILLS)' JOURNALD_ROUNDS='$(ROUNDS)' go test -count 1 -timeout 60m -v \
		-run '^Test(Kill|Takeover|Frozen|Termination)$$' $(TESTFLAGS) ./test/crash

.PHONY: soak
soak: testenv ## test CHECKS new cases of each property (default 5,000), SCHEDULES fault schedules (20,000) and FAULTS real faults (200)
	RAPID_CHECKS='$(CHECKS)' go test -count 1 -p 1 -timeout 5h $(TESTFLAGS) ./journal ./policy ./scenario ./view
	JOURNALD_SCHEDULES='$(SCHEDULES)' go test -count 1 -timeout 5h -run '^TestRandomFaults$$' $(TESTFLAGS) ./candidate
	JOURNALD_LOCKS=500 go test -count 1 -timeout 1h -v -run '^TestRandomHour$$' $(TESTFLAGS) ./internal/observer/kubernetes
	JOURNALD_FAULTS='$(FAULTS)' go test -count 1 -timeout 2h -v -run '^TestKillsAndFreezes' $(TESTFLAGS) ./test/managed

.PHONY: interop
interop: testenv ## run every case with Curator, Flink, Druid and Patroni, in two hours; make test has a short one of each
	JOURNALD_INTEROP=1 go test -count 1 -p 1 -timeout 3h -v $(TESTFLAGS) ./test/interop ./test/flinkha ./test/druidha ./test/observe

.PHONY: clean
clean: ## remove bin; the journal in DATA stays
	rm -rf bin

include release.mk
