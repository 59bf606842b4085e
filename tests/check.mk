# check: runs the suites of each tier. The Makefile includes this file.

.PHONY: check compile check-peers check-long soak releases check-pure

# TOOL=NAME restricts the tests to one tool, and adds its deferred suites. Only the command line sets TOOL and TIERS.
TOOL  =
TIERS = quick$(if $(TOOL),$(COMMA)rest)
CHECK = BUILD=$(BUILD) SAN=$(SAN) TOOL=$(call q,$(TOOL)) tests/tools/check

# tagged PROGRAMS: the programs whose sources have the tag of TOOL.
tagged = $(patsubst %.c,$(BUILD)/%,$(shell grep -lF $(call q,tool:$(TOOL)$(COMMA)) $(1:$(BUILD)/%=%.c)))
# of_tool PROGRAMS: the same, or all of them without TOOL.
of_tool = $(if $(TOOL),$(call tagged,$(1)),$(1))

WITH_PEERS     = $(findstring peers,$(TIERS))$(findstring long,$(TIERS))
CHECKED_UNITS  = $(call of_tool,$(UNITS) $(if $(WITH_PEERS),$(PEER_UNITS)))
CHECKED_STATIC = $(if $(SAN),,$(if $(WITH_PEERS),static))
# Only the tests of the nodes and of kv run the simulation and the search.
WITH_SEARCH    = $(filter all kv %-node,$(or $(TOOL),all))
CHECKED_SEARCH = $(if $(WITH_SEARCH),$(SIM) $(WALKERS) $(if $(SAN),$(SEARCH_CONDUCTOR),search-build))

check: compile $(if $(WITH_PEERS),releases)  ## install the test tools, build, test every tool and run a bounded search (5 minutes); TOOL=NAME tests one tool, CACHE=no reuses no pass
	@$(CHECK) $(TIERS) $(CHECKED_UNITS:$(BUILD)/tests/%=%)

compile: $(if $(WITH_PEERS),peers-deps,check-deps)  ## install the test tools, and build everything that `make check` runs
	@$(MAKE) $(SUBMAKE) all $(CHECKED_UNITS) $(call of_tool,$(SMOKES)) $(FIXTURES) check-pure $(CHECKED_STATIC) $(CHECKED_SEARCH)

check-peers: peers-deps releases  ## test with other projects' programs and languages; test hosts, installation and upgrades
	@$(MAKE) $(SUBMAKE) all static $(FIXTURES) $(PEER_UNITS)
	@$(CHECK) peers $(PEER_UNITS:$(BUILD)/tests/%=%)

CAMPAIGN_SEEDS = $(or $(SEEDS),300)

check-long: releases  ## run all suites at full size with both protocols, then oracle, campaign, repair trial, soak and mutants
	@$(MAKE) --no-print-directory compile TIERS=long
	@$(MAKE) $(SUBMAKE) all CC=$(CLANG) BUILD=$(BUILD)/clang
	@tests/long/container/prepare
	@$(CHECK) long $(patsubst $(BUILD)/tests/%,%,$(UNITS) $(PEER_UNITS))
	@tests/lincheck/oracle/compare --lincheck $(BUILD)/bin/lincheck --jobs $$(nproc) 1000000
	@for node in raft-node paxos-node; do BUILD=$(BUILD) tests/long/campaign -c $$node $(CAMPAIGN_SEEDS) || exit 1; done
	@for node in raft-node paxos-node; do BUILD=$(BUILD) tests/long/repair-trial $$node 1 100 || exit 1; done
	@for node in raft-node paxos-node; do PATH=$(abspath $(BUILD))/bin:$$PATH tests/node/salvage-trial $$node 1 200 || exit 1; done
	@$(MAKE) --no-print-directory soak
	@$(MAKE) --no-print-directory mutants
	@tests/node/mutants/in-ci

soak: deps  ## raft-node and paxos-node in real time under SIGKILL, SIGSTOP and partitions, each for TIME (10m)
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) tests/long/soak -t $(or $(TIME),10m)

# The suites on upgrades run the previous release.
releases: peers-deps
	@bash -ec '. tests/node/releases.bash; build_previous_release'

# A core may call only memory functions: no I/O, clock, random source, locale or environment.
PURE       = $(wildcard lib/core/* cmd/*/core/*)
PURE_CALLS = aligned_alloc|_GLOBAL_OFFSET_TABLE_|__tls_get_addr|malloc|calloc|realloc|free|mem[a-z]+|str(n?cmp|n?len|chr)|__assert_fail|__stack_chk_fail|bcmp

check-pure: $(call objects_of,$(PURE)) $(BUILD)/lib/core/kit.a
	@$(if $(SAN),exit 0;) for m in $(PURE); do \
		$(LD) -r -o $(BUILD)/$$m.pure.o $$(printf '%s\n' $^ | grep /$$m/) $(filter %.a,$^) || exit 1; \
		calls=$$(nm -u $(BUILD)/$$m.pure.o | awk '{ print $$2 }' | grep -vxE '$(PURE_CALLS)'); \
		[ -z "$$calls" ] || { echo "$$m is not pure, it calls:" $$calls >&2; exit 1; }; \
	done
