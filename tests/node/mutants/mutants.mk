# mutants: builds programs with a planted bug. The Makefile includes this file.

.PHONY: mutants
mutants: check-deps  ## check that the tests find each planted bug, and write tests/node/mutants/RESULTS.md
	@$(MAKE) $(SUBMAKE) all $(FIXTURES) $(SIM) $(WALKERS)
ifdef MUTANTS
	+@BUILD=$(BUILD) tests/node/mutants/run $(MUTANTS)
else
	+@BUILD=$(BUILD) tests/node/mutants/run -o tests/node/mutants/RESULTS.md tests/node/mutants
	+@BUILD=$(BUILD) tests/node/mutants/run -o tests/node/search/mutants/RESULTS.md tests/node/search/mutants
endif

# With MUTANT=NAME, patched copies of a few sources are compiled in $(MUTANT_DIR), and linked before the originals.
ifdef MUTANT
MUTANT_DIR     = $(BUILD)/mutants/$(MUTANT)
MUTANT_PATCH   = $(wildcard tests/node/mutants/$(MUTANT).patch tests/node/search/mutants/$(MUTANT).patch)
MUTANT_SOURCES = $(shell sed -n 's|^+++ b/||p' $(or $(MUTANT_PATCH),$(error no such mutant: $(MUTANT))))
MUTANT_OBJECTS = $(patsubst %.c,$(MUTANT_DIR)/%.o,$(filter $(PARTS),$(MUTANT_SOURCES)))
# A patch may change a main.c, which no archive has. So a mutant's tools always use copies of these files.
MUTANT_MAINS   = $(SEARCH_TOOLS:%=cmd/%/main.c)

# The mutants of the search have its knobs.
ifneq ($(filter tests/node/search/%,$(MUTANT_PATCH)),)
MUTANT_CFLAGS = -DFAULTLINE_KNOBS
MUTANT_KNOBS  = $(SEARCH)/knobs.a
endif

$(MUTANT_DIR)/patched: $(MUTANT_PATCH) $(MUTANT_SOURCES) $(MUTANT_MAINS)
	@rm -rf $(@D)
	@mkdir -p $(@D)
	@cp --parents $(filter-out $<,$^) $(@D)
	@patch -s -F 1 -d $(@D) -p 1 <$<
	@touch $@

$(MUTANT_OBJECTS) $(MUTANT_MAINS:%.c=$(MUTANT_DIR)/%.o): $(MUTANT_DIR)/%.o: $(MUTANT_DIR)/patched $(BUILD)/flags
	$(Q)$(CC) $(ALL_CFLAGS) $(MUTANT_CFLAGS) -MMD -MP -c -o $@ $(MUTANT_DIR)/$*.c

$(MUTANT_DIR)/bin/%: $(MUTANT_DIR)/cmd/%/main.o $(MUTANT_OBJECTS) $(MUTANT_KNOBS) $(BUILD)/libfaultline.a
	$(LINK)

$(MUTANT_DIR)/virtual/%: $(MUTANT_DIR)/cmd/%/main.o $(VIRTUAL_OBJECTS) $(SEARCH)/knobs.a \
		$(filter-out $(addprefix $(MUTANT_DIR)/,lib/client/% cmd/kv/% cmd/netfault/%),$(MUTANT_OBJECTS))
	$(VIRTUAL_LINK)

$(MUTANT_DIR)/tests/node/sim/sim: $(SIM_OBJECTS) $(MUTANT_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

$(MUTANT_DIR)/tests/node/sim/walk/%: OWN_LIBS = -lcmocka
$(MUTANT_DIR)/tests/node/sim/walk/%: $(BUILD)/tests/node/sim/walk/%.o $(MUTANT_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

# mutant-FINDER builds the programs that a finder of tests/node/mutants/run needs, without the bug and with it.
.PHONY: mutant-sim mutant-walk mutant-campaign mutant-conductor mutant-commands
mutant-sim: $(SIM) $(MUTANT_DIR)/tests/node/sim/sim
mutant-walk: $(WALKERS) $(WALKERS:$(BUILD)/%=$(MUTANT_DIR)/%)
mutant-campaign: all $(FIXTURES) $(MUTANT_DIR)/bin/raft-node $(MUTANT_DIR)/bin/paxos-node
mutant-conductor: $(SEARCH_CONDUCTOR) $(VIRTUAL_NODES:%=$(MUTANT_DIR)/%)
mutant-commands: all $(SEARCH_TOOLS:%=$(SEARCH)/bin/%) $(SEARCH_TOOLS:%=$(MUTANT_DIR)/bin/%)
endif
