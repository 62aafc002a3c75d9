# The targets that run tests. A test's build tags decide which of them runs it, as
# docs/internals/testing.md describes.

# SEED makes random cases and faults the same in each run. The targets crash, fuzz
# and soak use new ones.
test test-%: export RAPID_SEED = $(SEED)
test test-%: export JOURNALD_SEED = $(SEED)

# vet is part of make lint. With each test it would also analyze all dependencies,
# once more for the race detector. Without the detector there is no cgo either, so
# that packages compiled by build and lint are reused.
GOTEST := go test -vet=off -timeout 20m $(NO_INLINING) $(TESTFLAGS)
PLAINTEST := env CGO_ENABLED=0 $(GOTEST)

# The compiler, the linker and the tests spend a quarter of their time collecting garbage.
# The targets that judge journald's memory or its timing keep the default.
build elector releases chaos-workers test test-race race-packages test-release precompile lint: export GOGC = 400
lint: export GOMEMLIMIT = 3GiB

# Tests start the programs and the plug-ins that were built before them.
test: export JOURNALD_PROGRAM = $(abspath bin/test/journald)
test-%: export JOURNALD_PROGRAM = $(abspath bin/journald)
test-%: export JOURNALD_ELECTOR = $(abspath bin/elector)
test-processes: export JOURNALD_PLUGINS = $(abspath java)

# The tests mostly wait, so more packages run at once than a small machine has processors,
# and those that take longest come first. test-servers has the full number of random cases,
# and the packages in SERVERS_ONLY, each of which links a whole journald or tests a test's helper.
#
# Go's cache holds no test binaries, and linking them is a third of the work. With -o they
# stay in bin/test, and only stale ones are linked again. That needs unique package names.
SERVERS_ONLY := examples cmd/journald/internal/demo journaldtest internal/notify internal/testenv
.PHONY: test
test: export RAPID_CHECKS = 20
test: export JOURNALD_SCHEDULES = 10
test: ### run the tests that need only Go, in a few minutes
	@echo 'Testing. Only failures are shown, and bin/test.log has all.'
	@$(BUILD) $(NO_INLINING) -o bin/test/journald ./cmd/journald
	@bin/test/journald test scenarios/* >bin/test.log 2>&1 || { cat bin/test.log; exit 1; }
	@echo "$$(grep -c '^ok ' bin/test.log) scenarios passed."
	@$(PLAINTEST) -p 8 -ldflags=-s -o bin/test/ ./cmd/journald ./server ./journal/natslog ./test/docs ./scenario ./view \
		$$(go list -find -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./... | grep -v $(SERVERS_ONLY:%=-e /journald/%)) 2>&1 | \
		tee -a bin/test.log | awk '/^ok / {n++; next} !/^go: downloading / {print} END {print n+0, "packages passed."}'
	@echo 'make test-all adds the linter, the race detector, notifications, examples, most guides, clusters,'
	@echo 'real servers (Kubernetes, ZooKeeper, Flink, Druid, Chromium), kills and outages, and a release.'
	@echo 'It needs Debian, root and about an hour.'

.PHONY: test-all
test-all: test ### install what is missing, and run all that CI runs (Debian, as root)
	@$(MAKE) --no-print-directory test-rest

# Faults and chaos mostly wait. The linter and the release get the time that they leave.
# Each platform of a release compiles all dependencies again, so only make test-release has all six.
.PHONY: test-rest
test-rest: export PLATFORMS = linux/$(shell go env GOARCH)
test-rest: testenv
	@$(MAKE) --no-print-directory test-servers
	@$(call BESIDE,test-faults,lint precompile)
	@$(call BESIDE,chaos,test-release)

# BESIDE runs targets, and others at idle priority. bin/idle.log has the output of these.
BESIDE = nice chrt --idle 0 $(MAKE) --no-print-directory $(2) >bin/idle.log 2>&1 & \
	failed=0; $(MAKE) --no-print-directory $(1) || failed=1; \
	wait $$! || { cat bin/idle.log; failed=1; }; exit $$failed

# The suites in test/ start journald as a process, into which the race detector of a
# test can't see. Nor has it anything to find in the packages that only compute.
OUTSIDE_TEST = $$(go list -find -tags $(1) ./... | grep -v -e /journald/test/ -e /testenv/cmd/)
SEQUENTIAL := view scenario/incident journal replay/foreign replay/seal replay/whatif replay/why internal/history/timeline internal/tracker
CONCURRENT = $$(printf '%s\n' $(call OUTSIDE_TEST,servers) | grep -v $(SEQUENTIAL:%=-e '/journald/%$$'))

# Two lanes run at once, so that tests that wait for leases and elections leave the
# processors to tests that compute.
.PHONY: test-servers
test-servers: testenv build elector releases race-packages ## run the tests on real servers, and the race detector
	@$(MAKE) --no-print-directory --jobs=2 --keep-going test-processes test-race 2>&1 | tee bin/test-servers.log || { \
		echo 'Failed (bin/test-servers.log has all):'; \
		grep -E '^ *--- FAIL|^FAIL.|^panic:|^\[ERROR\]' bin/test-servers.log; exit 1; }

# This compiles before any lease runs.
.PHONY: race-packages
race-packages:
	@go list -export -test -deps -tags servers $(NO_INLINING) $(RACE) $(CONCURRENT) >/dev/null

.PHONY: test-processes
test-processes: build elector java
	@failed=0; \
	(cd kube && $(PLAINTEST) -modfile=newest.mod ./...) || failed=1; \
	test/select servers none ./test/... | xargs -r $(PLAINTEST) -p 1 || failed=1; \
	exit $$failed

# The tests that the race detector leaves out follow it, since the other lane is longer.
# Two packages run again for their random cases.
.PHONY: test-race
test-race: build elector releases
	@failed=0; \
	$(GOTEST) -p 3 -tags servers $(RACE) $(CONCURRENT) || failed=1; \
	$(GOTEST) $(RACE) -run Concurrent ./view || failed=1; \
	$(PLAINTEST) -tags servers $(SEQUENTIAL:%=./%) || failed=1; \
	$(PLAINTEST) ./scenario ./internal/node/offline || failed=1; \
	test/select servers 'none servers,race' $(CONCURRENT) | xargs -r $(PLAINTEST) -p 2 || failed=1; \
	exit $$failed

# The tests of packages run beside the suites in test/, since both mostly wait.
# Those in test/load flood a server or start dozens of programs, so each runs alone.
.PHONY: test-faults
test-faults: TAGS = servers,faults
test-faults: testenv build elector releases ## run the tests with long outages, kills and freezes
	@failed=0; \
	{ test/select $(TAGS) servers $(call OUTSIDE_TEST,$(TAGS)) | xargs -r $(GOTEST) -p 1 $(RACE); } & \
	test/select $(TAGS) servers $$(go list -find -tags $(TAGS) ./test/... | grep -v /test/load/) | xargs -r $(PLAINTEST) -p 2 || failed=1; \
	wait $$! || failed=1; \
	test/select $(TAGS) servers ./test/load/... | xargs -r $(PLAINTEST) -p 1 || failed=1; \
	exit $$failed

.PHONY: elector
elector:
	@CGO_ENABLED=0 go build -buildvcs=false -ldflags=-s -tags servers -o bin/elector ./internal/testenv/cmd/elector

# make chaos runs the most telling scenarios of test/chaos. CHAOS=wide runs most of them, CHAOS=full all with
# the full counts, and CHAOS=etcd those for etcd. docs/internals/testing.md explains the variables.
ifeq ($(CHAOS),)
CHAOS_RUN ?= Judge|Loss/identities|CutLink/open|FullDisks|SharedOutage|Majority/two-down|RollingRestart/identities|Upgrade/open|Truth/(install|cluster)|Witnesses
endif
ifeq ($(filter-out wide,$(CHAOS)),)
CHAOS_RUN ?= Judge|Loss|CutLink|Mix|FullDisks|SharedOutage|Growth|Fault/isolate-journal|Replacement/new|Majority|RollingRestart/identities|Upgrade|Import|Careless/identities|Slip|Single/open|Truth|Fleet/identities|Witnesses
CHAOS_LOSSES ?= 6
CHAOS_RESTARTS ?= 3
CHAOS_ROUNDS ?= 1
CHAOS_KILLS ?= 24
CHAOS_MIX ?= 60
CHAOS_TRUTH ?= 0
CHAOS_CARELESS ?= 0
else ifeq ($(CHAOS),etcd)
CHAOS_RUN ?= Etcd
else ifneq ($(CHAOS),full)
$(error CHAOS is wide, full, etcd or empty)
endif
CHAOS_RUN ?= Judge|Loss|CutLink|Mix|FullDisks|SharedOutage|Rollback|Growth|Fault|Replacement|Majority|Restart|SingleOutage|Upgrade|Import|Restore|Careless|Slip|Slowness|Truth|Fleet|Witnesses
CHAOS_LOSSES ?= 50
CHAOS_RESTARTS ?= 20
CHAOS_ROUNDS ?= 6
CHAOS_KILLS ?= 500
CHAOS_MIX ?= 3600
CHAOS_TRUTH ?= 3600
CHAOS_CARELESS ?= 3600
CHAOS_PARALLEL ?= 5
CHAOS_PROGRAM ?= bin/journald

# Five clusters would share one disk, and each would wait for the syncs of the others.
CHAOS_DIR ?= $(shell df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $$4 > 2000000 { print "/dev/shm" }')

# The release from which an upgrade must end no term.
CHAOS_RELEASE ?= bin/journald-$(lastword $(RELEASES))
# The release whose agents join a large group. bca89ea is the last one that knows no batches.
CHAOS_OLD_AGENT ?= bin/journald-$(if $(filter full,$(CHAOS)),bca89ea,$(firstword $(RECENT_RELEASES)))

.PHONY: chaos
chaos: testenv chaos-workers $(if $(filter bin/journald,$(CHAOS_PROGRAM)),build) $(CHAOS_RELEASE) $(CHAOS_OLD_AGENT) ## inject faults into clusters in network namespaces, for five minutes (as root)
	@CHAOS_PROGRAM='$(abspath $(CHAOS_PROGRAM))' CHAOS_RELEASE='$(abspath $(CHAOS_RELEASE))' CHAOS_SEED='$(SEED)' \
		CHAOS_LOSSES='$(CHAOS_LOSSES)' CHAOS_RESTARTS='$(CHAOS_RESTARTS)' CHAOS_ROUNDS='$(CHAOS_ROUNDS)' CHAOS_MIX='$(CHAOS_MIX)' \
		CHAOS_CARELESS='$(CHAOS_CARELESS)' CHAOS_KILLS='$(CHAOS_KILLS)' \
		CHAOS_TRUTH='$(CHAOS_TRUTH)' CHAOS_DIR='$(CHAOS_DIR)' CHAOS_WORKER='$(abspath bin/worker)' CHAOS_LOCKER='$(abspath bin/locker)' \
		CHAOS_OLD_AGENT='$(abspath $(CHAOS_OLD_AGENT))' \
		CGO_ENABLED=0 go test -tags chaos -vet=off -count=1 -timeout 12h -v -parallel '$(CHAOS_PARALLEL)' \
		-run '$(CHAOS_RUN)' $(TESTFLAGS) ./test/chaos

# The workers of TestTruth. The locker is a module of its own, with the clients of etcd and Consul.
.PHONY: chaos-workers
chaos-workers:
	@CGO_ENABLED=0 go build -buildvcs=false -ldflags=-s -tags chaos -o bin/worker ./test/chaos/cmd/worker
	@CGO_ENABLED=0 go -C kube build -modfile=newest.mod -buildvcs=false -ldflags=-s -o '$(abspath bin/worker-kube)' ./internal/cmd/worker
	@CGO_ENABLED=0 go -C test/chaos/cmd/locker build -buildvcs=false -ldflags=-s -o '$(abspath bin/locker)' .

.PHONY: releases
releases: $(RECENT_RELEASES:%=bin/journald-%) ## build the programs of the recent releases, for the tests with them

$(RELEASES:%=bin/journald-%): bin/journald-%:
	@git cat-file -e '$*^{commit}' || { echo 'This clone lacks $*: run git fetch --unshallow.' >&2; exit 1; }
	@rm -rf $@.source && mkdir -p $@.source
	@git archive $* | tar -x -C $@.source
	CGO_ENABLED=0 go -C $@.source build -buildvcs=false -ldflags '-s -w' -o '$(abspath $@)' ./cmd/journald
	@rm -rf $@.source
