# make check, make test and make test-faults. docs/testing.md describes them.
#
# make test runs three lanes at once, so that tests that wait for leases and elections
# leave the processors to tests that compute:
#
#   test-processes    journald and other programs, as processes
#   test-concurrent   packages with goroutines, under the race detector
#   test-sequential   packages without goroutines, at a lower priority
#
# A package that no list names runs under the race detector. Each list begins with its
# longest packages.

PROCESSES := ./test/integrations/browser ./test/integrations/deploy ./test/integrations/flink ./test/docs ./test/load/audit ./test/bench/latency ./test/load/forget

# These kill and freeze servers, and wait in real time for leases, sessions and alerts.
# They need idle processors, so make test-faults runs them apart from the others.
FAULT_PROCESSES := ./test/faults/outage ./test/faults/crash ./test/faults/backup ./test/faults/run ./test/integrations/interop ./internal/testenv/...
FAULT_CONCURRENT := ./candidate/internal/exclusion

# These flood a server or start dozens of programs at once, so each runs alone.
FLOOD := ./test/load/limits ./test/load/operator

# These run Flink, Druid and other Java programs with the jars of java/.
PLUGINS := ./test/integrations/druidha ./test/integrations/flinkha ./test/integrations/javaclient

# These run all scenarios, step by step, on real servers. Their adapters run under the
# race detector in their own packages.
BACKENDS := ./cmd/journald/internal/k8sbackend ./cmd/journald/internal/zkbackend

# Only the tests in CONCURRENT_TESTS start goroutines here.
SEQUENTIAL := ./scenario ./scenario/incident ./view/... ./replay/... ./config ./journal ./policy \
	./test/arch ./internal/nats/blockfile ./internal/lib/errtext ./internal/sim/generate ./internal/lib/jsonscan \
	./internal/wire/lockrecord ./internal/lib/nearest ./internal/history/records ./internal/lib/sse ./internal/lib/utc \
	./internal/backup/segment ./internal/lib/redact ./internal/lib/utf8text ./internal/lib/yamltext
CONCURRENT_TESTS := '^Test(ConcurrentHash|RulesAndWrites|EachFast|ReadEnds.*|SourceErrorAndPartialSummary)$$' \
	./view ./scenario ./replay/export ./replay/verify

# These have only benchmarks, or tests for make interop.
BENCHMARKS := ./test/bench/failover ./test/bench/handover ./test/bench/heartbeats ./test/integrations/observe

CONCURRENT = ./journal/natslog ./adapters/k8s ./cmd/journald ./server ./adapters/zk ./projector \
	$$(go list ./... | grep -vxF "$$(go list $(PROCESSES) $(PLUGINS) $(BACKENDS) $(SEQUENTIAL) \
		$(FAULT_PROCESSES) $(FAULT_CONCURRENT) $(FLOOD) $(BENCHMARKS))")

# test/bulk.txt and test/faults.txt list single tests of these packages that run apart.
packages_in = $(shell awk '/^\./ {print $$1}' $(1) | uniq)
tests_in = '^($(shell awk '/^\./ {print $$2}' $(1) | paste -sd '|' -))$$'
listed_in = -run $(call tests_in,$(1)) $(call packages_in,$(1))

# Packages with fast tests that need only Go, and no root.
FAST := ./server ./projector ./alive ./client ./candidate $(SEQUENTIAL)

# SEED makes random cases and faults the same in each run. The targets crash, fuzz
# and soak use new ones.
check test-%: export RAPID_SEED = $(SEED)
check test-%: export JOURNALD_SEED = $(SEED)

# vet is part of make lint and make check. With each test it would also analyze all
# dependencies, once more for the race detector. Without the detector there is no cgo
# either, so that packages compiled by build and lint are reused.
GOTEST := go test -vet=off -timeout 20m $(TESTFLAGS)
PLAINTEST := env CGO_ENABLED=0 $(GOTEST)

# Tests start the programs and the plug-ins that were built before them.
test-%: export JOURNALD_PROGRAM = $(abspath bin/journald)
test-%: export JOURNALD_ELECTOR = $(abspath bin/elector)
test-processes: export JOURNALD_PLUGINS = $(abspath java)

.PHONY: check
check: scenarios ## run vet, the fast tests and the scenarios, in two minutes
	CGO_ENABLED=0 go vet ./...
	$(PLAINTEST) -p 3 -skip $(call tests_in,test/bulk.txt) $(FAST)

.PHONY: test
test: testenv build elector scenarios ## run the tests against real servers, and the scenarios
	@go list -export -test -deps $(RACE) $(CONCURRENT) >/dev/null # compiles before any lease runs
	@$(MAKE) --no-print-directory --jobs=3 --keep-going test-processes test-concurrent test-sequential 2>&1 | \
		tee bin/test.log || \
		{ echo 'Failed (bin/test.log has all):'; grep -E '^ *--- FAIL|^FAIL.|^panic:|^\[ERROR\]' bin/test.log; exit 1; }

.PHONY: test-processes
test-processes: build elector java
	@failed=0; \
	$(PLAINTEST) -p 1 $(PLUGINS) $(PROCESSES) $(BACKENDS) || failed=1; \
	$(PLAINTEST) -p 2 $(call listed_in,test/bulk.txt) || failed=1; \
	exit $$failed

.PHONY: test-concurrent
test-concurrent: build elector
	@$(GOTEST) -p 2 $(RACE) -skip $(call tests_in,test/bulk.txt test/faults.txt) $(CONCURRENT)

.PHONY: test-sequential
test-sequential:
	@failed=0; \
	nice -n 5 $(PLAINTEST) -p 1 $(SEQUENTIAL) || failed=1; \
	(cd kube && nice -n 5 $(PLAINTEST) -p 1 -modfile=newest.mod ./...) || failed=1; \
	nice -n 5 $(GOTEST) -p 1 $(RACE) -run $(CONCURRENT_TESTS) || failed=1; \
	exit $$failed

.PHONY: test-faults
test-faults: testenv build elector ## run the tests with long outages, kills and freezes
	@failed=0; \
	$(PLAINTEST) -p 2 $(FAULT_PROCESSES) || failed=1; \
	$(PLAINTEST) -p 1 $(FLOOD) || failed=1; \
	$(GOTEST) $(RACE) $(FAULT_CONCURRENT) || failed=1; \
	$(GOTEST) -p 1 $(RACE) $(call listed_in,test/faults.txt) || failed=1; \
	exit $$failed

.PHONY: elector
elector:
	@CGO_ENABLED=0 go build -buildvcs=false -ldflags=-s -o bin/elector ./internal/testenv/cmd/elector

# make chaos runs the most telling scenarios of test/chaos. CHAOS=full runs all of them with
# the full counts, and CHAOS=etcd those for etcd. docs/testing.md explains the variables.
ifeq ($(CHAOS),)
CHAOS_RUN ?= Loss|Mix|Growth|Fault/isolate-journal|Replacement/new|Majority|RollingRestart/identities|Upgrade|Import|Restore/identities|Slip|SingleRestart/open|Truth/(install|single)|Fleet/identities
CHAOS_LOSSES ?= 6
CHAOS_RESTARTS ?= 3
CHAOS_ROUNDS ?= 1
CHAOS_MIX ?= 60
CHAOS_TRUTH ?= 0
else ifeq ($(CHAOS),etcd)
CHAOS_RUN ?= Etcd
else ifneq ($(CHAOS),full)
$(error CHAOS is full, etcd or empty)
endif
CHAOS_RUN ?= Loss|Mix|Growth|Fault|Replacement|Majority|Restart|Upgrade|Import|Restore|Slip|Slowness|Truth|Fleet
CHAOS_LOSSES ?= 50
CHAOS_RESTARTS ?= 20
CHAOS_ROUNDS ?= 6
CHAOS_MIX ?= 3600
CHAOS_TRUTH ?= 3600
CHAOS_PARALLEL ?= 5
CHAOS_PROGRAM ?= bin/journald

# Five clusters would share one disk, and each would wait for the syncs of the others.
CHAOS_DIR ?= $(shell df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $$4 > 2000000 { print "/dev/shm" }')

# The release from which an upgrade must end no term.
CHAOS_BASE := bca89ea
CHAOS_RELEASE ?= bin/journald-$(CHAOS_BASE)

.PHONY: chaos
chaos: testenv chaos-workers $(if $(filter bin/journald,$(CHAOS_PROGRAM)),build) $(CHAOS_RELEASE) ## inject faults into clusters in network namespaces, for five minutes (as root)
	@CHAOS_PROGRAM='$(abspath $(CHAOS_PROGRAM))' CHAOS_RELEASE='$(abspath $(CHAOS_RELEASE))' CHAOS_SEED='$(SEED)' \
		CHAOS_LOSSES='$(CHAOS_LOSSES)' CHAOS_RESTARTS='$(CHAOS_RESTARTS)' CHAOS_ROUNDS='$(CHAOS_ROUNDS)' CHAOS_MIX='$(CHAOS_MIX)' \
		CHAOS_TRUTH='$(CHAOS_TRUTH)' CHAOS_DIR='$(CHAOS_DIR)' CHAOS_WORKER='$(abspath bin/worker)' CHAOS_LOCKER='$(abspath bin/locker)' \
		CGO_ENABLED=0 go test -tags chaos -vet=off -count=1 -timeout 12h -v -parallel '$(CHAOS_PARALLEL)' \
		-run '$(CHAOS_RUN)' $(TESTFLAGS) ./test/chaos

# The workers of TestTruth. The locker is a module of its own, with the clients of etcd and Consul.
.PHONY: chaos-workers
chaos-workers:
	@CGO_ENABLED=0 go build -buildvcs=false -ldflags=-s -o bin/worker ./test/chaos/cmd/worker
	@CGO_ENABLED=0 go -C test/chaos/cmd/locker build -buildvcs=false -ldflags=-s -o '$(abspath bin/locker)' .

bin/journald-$(CHAOS_BASE) bin/journald-d4b58ec: bin/journald-%:
	@git cat-file -e '$*^{commit}' || { echo 'This clone lacks $*: run git fetch --unshallow.' >&2; exit 1; }
	@rm -rf $@.source && mkdir -p $@.source
	@git archive $* | tar -x -C $@.source
	CGO_ENABLED=0 go -C $@.source build -buildvcs=false -ldflags '-s -w' -o '$(abspath $@)' ./cmd/journald
	@rm -rf $@.source
