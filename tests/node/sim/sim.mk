# sim: builds and runs the simulation and the random walks. The Makefile includes this file.

SIM         = $(BUILD)/tests/node/sim/sim
SIM_OBJECTS = $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/node/sim/*.c))
WALKERS     = $(call programs_of,tests/node/sim/walk/*.c)

$(SIM): $(SIM_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

$(WALKERS): OWN_LIBS = -lcmocka
$(WALKERS): %: %.o $(BUILD)/libfaultline.a
	$(LINK)

$(BUILD)/tests/node/unit/sim: $(filter-out %/main.o,$(SIM_OBJECTS))

SIM_SEEDS  = $(FIRST_SEED)-$(shell echo $$(($(FIRST_SEED) + $(or $(SEEDS),100000) - 1)))
# A walk is short, so the walks get ten times as many seeds.
WALK_SEEDS = $(subst -,0-,$(SIM_SEEDS))0

.PHONY: sim
sim: search  ## simulate both protocols under faults and explore single messages, with SEEDS (100000) seeds starting at FIRST (1)
	@$(MAKE) $(SUBMAKE) $(SIM) $(WALKERS)
	@for w in $(WALKERS); do $$w --into $(BUILD) --seeds $(WALK_SEEDS) || exit 1; done
	@$(SIM) --jobs $(shell nproc) --seeds $(SIM_SEEDS)
