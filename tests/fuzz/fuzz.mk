# fuzz: builds and runs the fuzz targets. The Makefile includes this file.

# Each target is built twice: with libFuzzer, and as a smoke test that only runs its corpus.
FUZZERS = $(patsubst tests/fuzz/%.c,build/fuzz/%,$(wildcard tests/fuzz/*.c))
SMOKES  = $(call programs_of,tests/fuzz/*.c)

build/fuzz/%: tests/fuzz/%.c $(SOURCES)
	@mkdir -p $(@D)
	$(Q)$(CLANG) -O1 -g $(BASE_CFLAGS) -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all $(OWN_LDFLAGS) \
		-o $@ $^ $(LIBS)

$(BUILD)/tests/fuzz/%: $(BUILD)/tests/fuzz/%.o $(BUILD)/tests/fuzz/smoke/main.o $(BUILD)/libfaultline.a
	$(LINK)

# This target shrinks the limits of lib/node/keys.
build/fuzz/kv_limits: OWN_LDFLAGS = -DFAULTLINE_KNOBS
$(BUILD)/tests/fuzz/kv_limits: $(SEARCH)/tests/fuzz/kv_limits.o $(BUILD)/tests/fuzz/smoke/main.o $(SEARCH)/knobs.a \
		$(BUILD)/libfaultline.a
	$(LINK)

# No input may make these targets exit, so they have their own `die`.
build/fuzz/nodes build/fuzz/keys $(BUILD)/tests/fuzz/nodes $(BUILD)/tests/fuzz/keys: OWN_LDFLAGS = -Wl,--wrap=die

# Most inputs of these targets are invalid lines, so they print no warnings.
build/fuzz/paxos build/fuzz/raft $(BUILD)/tests/fuzz/paxos $(BUILD)/tests/fuzz/raft: OWN_LDFLAGS = -Wl,--wrap=warn

# This target compares kv-redis with and without its direct rounds.
build/fuzz/direct $(BUILD)/tests/fuzz/direct: OWN_LDFLAGS = -Wl,--wrap=direct_run

.PHONY: fuzz
fuzz: deps  ## run each fuzz target for FUZZ_SECONDS (60)
	@tests/tools/packages $(FUZZ_PACKAGES)
	@$(MAKE) $(SUBMAKE) $(FUZZERS)
	@for f in $(FUZZERS); do \
		name=$$(basename $$f); \
		mkdir -p build/fuzz/corpus/$$name; \
		echo "fuzz: $$name"; \
		$$f -max_total_time=$(or $(FUZZ_SECONDS),60) -max_len=4096 -print_final_stats=1 -artifact_prefix=build/fuzz/$$name- \
			build/fuzz/corpus/$$name $(wildcard tests/fuzz/corpus/$$name) >build/fuzz/$$name.log 2>&1 \
			|| { tail -40 build/fuzz/$$name.log; exit 1; }; \
		grep -E 'number_of_executed_units|DONE' build/fuzz/$$name.log; \
	done
