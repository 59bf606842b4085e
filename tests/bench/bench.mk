# bench: builds and runs the benchmarks. The Makefile includes this file.

DRIVERS = $(call programs_of,tests/bench/*.c)

$(DRIVERS): OWN_LIBS = -lmemcached -lhashkit
$(DRIVERS): %: %.o
	$(LINK)

$(BUILD)/tests/bench/etcd_put: OWN_LIBS = -lnghttp2
$(BUILD)/tests/bench/lin: $(BUILD)/libfaultline.a

.PHONY: bench bench-build

bench:  ## run all benchmarks and write tests/bench/RESULTS.md (90 minutes); BENCH=--quick for a trial
	@BUILD=$(BUILD) tests/bench/all $(BENCH)

bench-build:  ## build the tools and the programs that the benchmarks run
	@tests/tools/packages $(PACKAGES) $(TEST_HEADERS)
	@$(MAKE) $(SUBMAKE) all $(DRIVERS) $(NODES) $(SIM)
