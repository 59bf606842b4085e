# search: builds and runs the search. The Makefile includes this file.

# ---- The tools, with limits that are knobs (lib/core/kit/knob.h) ----

SEARCH         = $(BUILD)/search
SEARCH_TOOLS   = raft-node paxos-node kv netfault
SEARCH_SOURCES = $(filter $(patsubst %,lib/%/%,base client core/flow core/kit core/paxos core/raft format/log loop node) \
	lib/format/redis_value.c $(REQUEST_MODULES:%=lib/%) $(patsubst %,cmd/%/%,kv paxos-node raft-node),$(SOURCES))
SEARCH_OBJECTS = $(SEARCH_SOURCES:%.c=$(SEARCH)/%.o)
SEARCH_CC      = $(CC) $(ALL_CFLAGS) -DFAULTLINE_KNOBS -MMD -MP -c -o $@

$(SEARCH)/%.o: %.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(SEARCH_CC) $<

# A source that does not include knob.h compiles to the same code in both builds.
$(SEARCH_OBJECTS): $(SEARCH)/%.o: $(BUILD)/%.o
	@mkdir -p $(@D)
	$(Q)if grep -q kit/knob.h $(<:.o=.d); then $(SEARCH_CC) $*.c; else cp $< $@; fi

$(SEARCH)/knobs.a: $(SEARCH_OBJECTS) Makefile tests/node/search/search.mk
	$(ARCHIVE)

# The usual library comes last, and supplies the modules that knobs.a lacks.
$(SEARCH)/bin/%: $(SEARCH)/cmd/%/main.o $(SEARCH)/knobs.a $(BUILD)/libfaultline.a
	$(LINK)

# ---- The conductor, and its nodes, which have tests/node/search/virtual in place of libuv ----

VIRTUAL_NODES    = virtual/raft-node virtual/paxos-node
VIRTUAL_SOURCES  = $(wildcard tests/node/search/virtual/*.c)
VIRTUAL_OBJECTS  = $(VIRTUAL_SOURCES:%.c=$(SEARCH)/%.o)
VIRTUAL_WRAPS    = $(shell sed -n 's/^WRAP(\(.*\));/-Wl,--wrap=\1/p' $(VIRTUAL_SOURCES))
SEARCH_CONDUCTOR = $(SEARCH)/search $(VIRTUAL_NODES:%=$(SEARCH)/%)

# Static nodes start faster. They never call getaddrinfo, but the linker would warn of it before it drops the unused caller.
VIRTUAL_STATIC = -static -Wl,--wrap=getaddrinfo
define VIRTUAL_LINK
@mkdir -p $(@D)
$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(if $(SAN),,$(VIRTUAL_STATIC)) -o $@ $(filter %.o,$^) $(filter %.a,$^) \
	$(VIRTUAL_WRAPS) $(call flags_of,jansson sodium lz4)
endef

$(SEARCH)/virtual/%: $(SEARCH)/cmd/%/main.o $(VIRTUAL_OBJECTS) $(SEARCH)/knobs.a
	$(VIRTUAL_LINK)

$(SEARCH)/search: $(patsubst %.c,$(SEARCH)/%.o,$(wildcard tests/node/search/*.c)) $(SEARCH)/knobs.a
	$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) -o $@ $^ -ljansson

# ---- Targets ----

FIRST_SEED      = $(or $(FIRST),1)
SEARCH_SECONDS  = $(or $(SECONDS_EACH),120)
SANITIZED_BUILD = $(if $(SAN),$(BUILD),$(BUILD)/san)

.PHONY: search-build search

search-build: $(SEARCH)/search $(SEARCH_TOOLS:%=$(SEARCH)/bin/%) $(VIRTUAL_NODES:%=$(SEARCH)/%)

search: check-deps  ## search for faults in whole nodes, then under ASan, then with the real kv: each for SECONDS_EACH (120), starting at seed FIRST (1)
	@$(MAKE) $(SUBMAKE) all search-build
	@$(MAKE) $(SUBMAKE) BUILD=$(SANITIZED_BUILD) SAN=$(or $(SAN),address$(COMMA)undefined) \
		$(VIRTUAL_NODES:%=$(SANITIZED_BUILD)/search/%)
	@$(SEARCH)/search --into $(BUILD) --time $(SEARCH_SECONDS) --seeds $(FIRST_SEED)-
	@$(SEARCH)/search --into $(BUILD) --time $(SEARCH_SECONDS) --seeds $$(($(FIRST_SEED) + 1000000))- \
		--bin $(SANITIZED_BUILD)/search/virtual
	@BUILD=$(BUILD) tests/node/search/commands --into $(BUILD) --time $(SEARCH_SECONDS)
