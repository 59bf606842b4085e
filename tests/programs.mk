# programs: builds the unit tests and the fixtures. The Makefile includes this file.

# programs_of PATTERN: the programs of the matching sources.
programs_of = $(patsubst %.c,$(BUILD)/%,$(wildcard $(1)))

# A test can link any module except simtime, and any library.
LIBS = $(call flags_of,$(LIBRARIES))
$(BUILD)/libfaultline.a: $(OBJECTS) Makefile
	$(ARCHIVE)

# cmocka 2 deprecates assert_in_range, and cmocka 1 lacks its replacement.
$(BUILD)/tests/%.o: private BASE_CFLAGS += -DCMOCKA_DISABLE_DEPRECATION_WARNINGS

# ---- Unit tests ----

PEER_UNITS    = $(BUILD)/tests/hashring/unit/libmemcached
SIMTIME_UNITS = $(call programs_of,tests/netfault/unit/unsynced*.c)
UNITS         = $(filter-out $(PEER_UNITS) $(if $(HAS_SIMTIME),,$(SIMTIME_UNITS)),$(call programs_of,tests/*/unit/*.c))

$(UNITS) $(PEER_UNITS): %: %.o $(BUILD)/libfaultline.a
	$(LINK)

$(UNITS): OWN_LIBS = -lcmocka
$(PEER_UNITS): OWN_LIBS = -lcmocka -lmemcached -lhashkit
$(SIMTIME_UNITS): $(call objects_of,cmd/simtime)

# A unit test compiles three times as fast with -Og. The library that it tests keeps the flags of the tools.
$(UNITS:=.o): private ALL_CFLAGS += -Og

# ---- Fixtures ----

NODES    = $(call programs_of,tests/fixtures/nodes/*.c)
FIXTURES = $(NODES) $(BUILD)/tests/fixtures/kill/fault.so $(BUILD)/tests/fixtures/kill/blocks.so

$(NODES): %: %.o $(BUILD)/libfaultline.a
	$(LINK)

# These libraries make disk calls fail. Tests preload them, so they have no sanitizers.
$(BUILD)/tests/fixtures/kill/%.so: tests/fixtures/kill/%.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(CC) $(BASE_CFLAGS) $(CFLAGS) -shared -fPIC -o $@ $<

# tests/long/campaign uses this target.
.PHONY: fixtures
fixtures: deps
	@$(MAKE) $(SUBMAKE) all $(FIXTURES)
