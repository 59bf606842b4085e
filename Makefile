# faultline.  `make help` lists what can be asked for.
# Yours to set: CC CPPFLAGS CFLAGS LDFLAGS LUA_LIBS PREFIX DESTDIR TLS=no WERROR=1 SAN=address,undefined BUILD=DIR V=1.

# With its built-in rules, make needs ten times as long to find that nothing has changed.
MAKEFLAGS += --no-builtin-rules

VERSION = 0.7.0
PREFIX ?= /usr/local
CFLAGS ?= -O2 -g
BUILD  ?= build$(if $(SAN),/san)

# Only glibc defines this macro. The result is empty until `make deps` has installed the compiler.
NOT_GLIBC := $(filter __GLIBC__,$(shell echo __GLIBC__ | $(CC) $(CPPFLAGS) -include features.h -E -P -x c - 2>/dev/null))
# TLS=no builds netfault without OpenSSL.
TLS ?= $(if $(NOT_GLIBC),no,yes)
SSL = $(if $(filter no,$(TLS)),,ssl)

# The modules of lib that each tool uses, besides base and the top of core/kit: directories with their subdirectories, or single files.
REQUEST_MODULES    = format/operation_table.c format/request_table.c
NODE_MODULES       = node core/flow core/kit/consensus format/log format/redis_value.c $(REQUEST_MODULES)
hashring_MODULES   = core/ring $(REQUEST_MODULES)
kv_MODULES         = client core/fault format/log format/plan
kv-redis_MODULES   = $(patsubst %,client/%.c,bytes client client_reply link race request servers unicast) core/ring/sha1.c \
	format/redis_value.c
kvload_MODULES     = client/exits.c client/link.c client/race.c core/fault format/bands.c format/plan format/trace
lincheck_MODULES   = core/kit/search core/lin core/stream format/names.c
netfault_MODULES   = core/fault core/stream format/bands.c format/inodes.c format/log/presence.c format/names.c format/plan \
	format/trace format/unsynced $(REQUEST_MODULES)
paxos-node_MODULES = $(NODE_MODULES) core/paxos
raft-node_MODULES  = $(NODE_MODULES) core/raft
simtime_MODULES    = format/inodes.c format/unsynced
spacetime_MODULES  = core/fault format/bands.c format/names.c format/plan format/trace

# The libraries of each tool, and their Debian packages.
hashring_LIBRARIES   = jansson sodium yaml
kv_LIBRARIES         = jansson sodium
kv-redis_LIBRARIES   = sodium lua
kvload_LIBRARIES     = jansson sodium
lincheck_LIBRARIES   = sodium
netfault_LIBRARIES   = jansson sodium uv $(SSL)
paxos-node_LIBRARIES = jansson sodium uv lz4
raft-node_LIBRARIES  = jansson sodium uv lz4
simtime_LIBRARIES    =
spacetime_LIBRARIES  = jansson sodium
LIBRARIES       = sodium jansson uv lz4 yaml lua $(SSL)
jansson_PACKAGE = libjansson-dev
lua_PACKAGE     = liblua5.1-0-dev
lz4_PACKAGE     = liblz4-dev
sodium_PACKAGE  = libsodium-dev
ssl_PACKAGE     = libssl-dev
uv_PACKAGE      = libuv1-dev
yaml_PACKAGE    = libyaml-dev

# packages_of LIBRARIES: what a build with these libraries needs.
packages_of = gcc libc6-dev $(foreach library,$(1),$($(library)_PACKAGE)) $(filter clang,$(CC))
# What building and the demo need.
PACKAGES = $(call packages_of,$(LIBRARIES)) jq
# What the other targets need besides. The examples of the manual use parallel and openssl.
CHECK_PACKAGES = bats bats-assert bats-support libcmocka-dev python3 socat mandoc cmark-gfm groff-base libxml2-utils \
	procps iproute2 netbase bsdextrautils openssl parallel patch
PEERS_PACKAGES = git g++ clang libc6-dev-arm64-cross pkg-config gdb golang-go nodejs ruby default-jdk-headless \
	zsh fish gnuplot-nox curl openssh-server openssh-client mosquitto mosquitto-clients redis-server postgresql \
	nginx-light haproxy nutcracker memcached libmemcached-dev libmemcached-tools python3-pylibmc python3-pymemcache \
	python3-uhashring python3-redis node-redis librdkafka1 sqlite3 prometheus prometheus-node-exporter chromium \
	etcd-server python3-django-redis python3-limits php-cli php-redis php-illuminate-cache php-illuminate-redis \
	php-malkusch-lock ruby-redis ruby-rack-attack python3-celery python3-tooz btrfs-progs busybox-static musl-tools \
	nats-server graphite-carbon golang-github-shopify-sarama-dev
# The headers that the C files under tests include.
TEST_HEADERS   = libcmocka-dev libmemcached-dev
FUZZ_PACKAGES  = clang libclang-rt-14-dev
DEB_PACKAGES   = build-essential debhelper
LINT_PACKAGES  = git ccache shellcheck flake8 mypy clang-tidy eslint node-css-tree

WARN = -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wcast-qual \
	-Wwrite-strings -Wvla -Wundef -Wformat=2 -Wimplicit-fallthrough $(if $(WERROR),-Werror)
# -ffp-contract=off: the ketama layouts count their points as other programs round.  -ffile-prefix-map: the same bytes from any folder.
# The linker drops unused sections, so a new function changes only the programs that call it, and the others keep their cached passes.
BASE_CFLAGS = -std=c11 -D_GNU_SOURCE -I. -DFAULTLINE_VERSION='"$(VERSION)"' -ffp-contract=off -pthread $(WARN) \
	-ffile-prefix-map="$$PWD"=. -ffunction-sections -fdata-sections $(CPPFLAGS)
ALL_CFLAGS  = $(BASE_CFLAGS) $(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all -fno-omit-frame-pointer) $(CFLAGS)$(if $(SSL),, -DWITHOUT_TLS)
# musl takes the size of a thread's stack from the program, and its default is only 128 KiB.
THREAD_STACK = $(if $(NOT_GLIBC), -Wl$(COMMA)-z$(COMMA)stack-size=2097152)
ALL_LDFLAGS = -pthread -Wl,--gc-sections$(THREAD_STACK) $(if $(SAN),-fsanitize=$(SAN)) $(LDFLAGS)
NM  ?= nm
# Lua 5.1 has several names, and so has the static libuv.
LUA_LIBS ?= $(shell pkg-config --libs lua5.1 2>/dev/null || pkg-config --libs lua-5.1 2>/dev/null || echo -llua5.1)
UV_LIBS   = -luv
CRYPTO_LIBS = -lcrypto
# A static OpenSSL may also need its libraries for compression.
STATIC_CRYPTO_LIBS = -lcrypto $(foreach library,z zstd jitterentropy, \
	$(shell $(CC) $(LDFLAGS) -static -nostdlib -r -l$(library) -o /dev/null 2>/dev/null && echo -l$(library)))
STATIC_UV_LIBS = $(shell $(CC) $(LDFLAGS) -static -nostdlib -r -luv -o /dev/null 2>/dev/null && echo -luv || echo -luv_a)
# flags_of LIBRARIES: the linker's options. A program depends only on the libraries that it calls.
flags_of = -Wl,--as-needed $(patsubst %,-l%,$(filter-out lua uv,$(1))) $(if $(filter uv,$(1)),$(UV_LIBS)) \
	$(if $(filter lua,$(1)),$(LUA_LIBS)) $(if $(filter ssl,$(1)),$(CRYPTO_LIBS)) -lm
LIBS = $(call flags_of,$(LIBRARIES))

ALL_TOOLS := $(patsubst cmd/%/main.c,%,$(wildcard cmd/*/main.c))
TOOLS   = $(ALL_TOOLS)
C_FILES := $(filter-out $(if $(SSL),,cmd/netfault/realtime/tls/openssl/%),$(sort $(shell find cmd lib -name '*.[ch]')))
# The sources that go into archives: all except the tools' main.c.
PARTS := $(filter-out %.h $(ALL_TOOLS:%=cmd/%/main.c),$(C_FILES))
# objects_of PATHS: the objects of these files, and of these directories with their subdirectories.
objects_of = $(patsubst %.c,$(BUILD)/%.o,$(filter $(1) $(1:=/%),$(PARTS)))
COMMON_MODULES := lib/base $(wildcard lib/core/kit/*.c)
# Tests link any module except simtime, which does not compile on every architecture.
SOURCES = $(filter-out cmd/simtime/%,$(PARTS))
OBJECTS = $(SOURCES:%.c=$(BUILD)/%.o)
PEER_UNITS = $(BUILD)/tests/hashring/unit/libmemcached
UNITS   = $(filter-out $(PEER_UNITS),$(patsubst %.c,$(BUILD)/%,$(wildcard tests/*/unit/*.c)))
# Until `make deps` has installed the compiler, the kernel names the architecture.
MACHINE := $(shell { $(CC) -dumpmachine || uname -m; } 2>/dev/null)
# simtime needs glibc, and the registers of these processors. The tests of lib/format/unsynced run by it.
ifeq ($(if $(NOT_GLIBC),,$(filter x86_64% aarch64%,$(MACHINE))),)
TOOLS := $(filter-out simtime,$(TOOLS))
UNITS := $(filter-out $(BUILD)/tests/netfault/unit/unsynced%,$(UNITS))
endif
DRIVERS = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/bench/*.c))
FUZZERS = $(patsubst tests/fuzz/%.c,build/fuzz/%,$(wildcard tests/fuzz/*.c))
SMOKES  = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/fuzz/*.c))
SIM_OBJECTS = $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/node/sim/*.c))
WALKERS = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/node/sim/walk/*.c))
PURE    = $(wildcard lib/core/* cmd/*/core/*)
NODES   = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/fixtures/nodes/*.c))
FIXTURES = $(NODES) $(BUILD)/tests/fixtures/kill/fault.so $(BUILD)/tests/fixtures/kill/blocks.so
SIM     = $(BUILD)/tests/node/sim/sim
PAGES   = $(wildcard man/man*/*.[1-9])
# PAGE:FUNCTION for each function that a page of section 3 names.  The function's name starts with that of its page.
FUNCTIONS = $(sort $(foreach m,$(CORES),$(addprefix $m:,$(filter $m_%,$(shell grep -oE 'F[no] [a-z0-9_]+' man/man3/$m.3)))))
GUIDES  = $(wildcard man/guide/*.md man/guide/*.svg)
# For bats: `load faultline` finds the link in bin, `bats_load_library faultline` the one named load.bash.
BATS_PARTS  = $(patsubst cmd/faultline/bats/%,share/faultline/%,$(wildcard cmd/faultline/bats/*.bash))
BATS_LINKS = share/faultline/load.bash bin/faultline
# Scripts, units of systemd with @PREFIX@ in them, and what else a host needs.
SCRIPTS    = cmd/faultline-certs/faultline-certs cmd/faultline-host/faultline-host
SERVICES   = $(wildcard cmd/faultline-host/*.service cmd/faultline-host/*.timer)
HOST_FILES = $(filter-out $(SCRIPTS) $(SERVICES),$(wildcard cmd/faultline-host/*))
EXAMPLES   = $(wildcard cmd/faultline/examples/*)
SCRIPTS_TO    = $(addprefix bin/,$(notdir $(SCRIPTS)))
SERVICES_TO   = $(SERVICES:cmd/faultline-host/%=lib/systemd/system/%)
HOST_FILES_TO = $(HOST_FILES:cmd/faultline-host/%=share/faultline/%) $(EXAMPLES:cmd/%=share/%) share/faultline/tool.sh

COMMA = ,

# A word for the shell, whatever is in it.
q = '$(subst ','\'',$(1))'

include lib/progress.mk

# The recipe that links a program from its prerequisites. A target adds flags and libraries in OWN_LDFLAGS and OWN_LIBS.
LINK_COMMAND = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(OWN_LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(OWN_LIBS) $(LIBS)
define LINK
@mkdir -p $(@D)
$(Q)$(LINK_COMMAND)
endef
ARCHIVE = $(Q)rm -f $@ && $(AR) rcsD $@ $(filter %.o,$^)

all: $(TOOLS:%=$(BUILD)/bin/%) $(BATS_PARTS:%=$(BUILD)/%) $(BATS_LINKS:%=$(BUILD)/%)  ## build the tools into build/bin
all: $(SCRIPTS_TO:%=$(BUILD)/%) $(HOST_FILES_TO:%=$(BUILD)/%)

# `make TOOL` and `make static` install the packages of their tools before anything is compiled.
NAMED_TOOLS = $(if $(filter static,$(MAKECMDGOALS)),$(TOOLS),$(filter $(TOOLS),$(MAKECMDGOALS)))
$(TOOLS): %: $(BUILD)/bin/%
$(filter-out $(TOOLS),$(ALL_TOOLS)):
	@echo 'make: $@ needs glibc on x86-64 or arm64, and $(CC) builds for another system' >&2; exit 1
$(BUILD)/flags: | $(if $(NAMED_TOOLS),tool-deps)
tool-deps:
	@tests/tools/packages $(call packages_of,$(sort $(foreach tool,$(NAMED_TOOLS),$($(tool)_LIBRARIES))))

# The table lib/modules says which modules a file may use.
# `layers` refuses any other header before a tool is linked, and `symbols` any other function or variable.
.SECONDEXPANSION:
$(BUILD)/bin/% $(BUILD)/static/bin/%: private LIBS = $(call flags_of,$($(@F)_LIBRARIES))
$(BUILD)/bin/%: $(BUILD)/cmd/%/main.o $(BUILD)/cmd/%.a | $(BUILD)/layers
	$(LINK)
	$(BUILT)

$(BUILD)/cmd/%.a: $$(call objects_of,cmd/$$* $(COMMON_MODULES) $$(addprefix lib/,$$($$*_MODULES))) Makefile
	$(ARCHIVE)

static: $(TOOLS:%=$(BUILD)/static/bin/%)  ## link the tools without shared libraries, into build/static/bin

# The linker warns that glibc loads libraries for name services, and Lua for its modules. Neither happens in these tools.
$(BUILD)/static/bin/%: private OWN_LDFLAGS = -static
$(BUILD)/static/bin/%: private UV_LIBS = $(STATIC_UV_LIBS)
$(BUILD)/static/bin/%: private CRYPTO_LIBS = $(STATIC_CRYPTO_LIBS)
$(BUILD)/static/bin/%: $(BUILD)/cmd/%/main.o $(BUILD)/lib/base/os/static.o $(BUILD)/cmd/%.a | $(BUILD)/layers
	@mkdir -p $(@D)
	$(Q)$(LINK_COMMAND) 2>$(BUILD)/static/$*.log || { cat $(BUILD)/static/$*.log >&2; exit 1; }
	@grep -v -e ': in function ' -e ' in statically linked applications ' $(BUILD)/static/$*.log >&2; rm $(BUILD)/static/$*.log
	$(BUILT)

$(BUILD)/lib/%.a: $$(call objects_of,lib/$$*) Makefile
	$(ARCHIVE)

$(BUILD)/layers: lib/layers.awk lib/modules $(C_FILES)
	@mkdir -p $(@D) && awk -f $^ >&2 && touch $@

all: $(BUILD)/symbols
$(BUILD)/symbols: lib/layers.awk lib/modules $(OBJECTS) $(TOOLS:%=$(BUILD)/cmd/%/main.o) \
		$(if $(filter simtime,$(TOOLS)),$(call objects_of,cmd/simtime))
	@(cd $(BUILD) && $(NM) -A -g $(patsubst $(BUILD)/%,%,$(filter %.o,$^))) >$@.new && awk -f $< lib/modules $@.new >&2 && mv $@.new $@

$(patsubst %.c,$(BUILD)/%,$(wildcard tests/netfault/unit/unsynced*.c)): $(call objects_of,cmd/simtime)

# What begins with #! can be run.
COPY = $(Q)install -D -m $$(head -c 2 $< | grep -q '\#!' && echo 755 || echo 644) $< $@
$(BUILD)/share/faultline/%.bash: cmd/faultline/bats/%.bash
	$(COPY)
$(SCRIPTS_TO:%=$(BUILD)/%): $(BUILD)/bin/%: cmd/$$*/$$*
	$(COPY)
$(HOST_FILES:cmd/faultline-host/%=$(BUILD)/share/faultline/%): $(BUILD)/share/faultline/%: cmd/faultline-host/%
	$(COPY)
$(EXAMPLES:cmd/%=$(BUILD)/share/%): $(BUILD)/share/%: cmd/%
	$(COPY)
$(BUILD)/share/faultline/tool.sh: lib/share/tool.sh
	$(COPY)

$(BATS_LINKS:%=$(BUILD)/%): $(BUILD)/share/faultline/faultline.bash
	@mkdir -p $(@D)
	$(Q)ln -sfnr $< $@

$(BUILD)/libfaultline.a: $(OBJECTS) Makefile
	$(ARCHIVE)

$(UNITS) $(PEER_UNITS): %: %.o $(BUILD)/libfaultline.a
	$(LINK)
$(BUILD)/tests/node/unit/sim: $(filter-out %/main.o,$(SIM_OBJECTS))

$(WALKERS) $(NODES): %: %.o $(BUILD)/libfaultline.a
	$(LINK)

$(SIM): $(SIM_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

# Each fuzz target with its corpus and no fuzzer.
$(BUILD)/tests/fuzz/%: $(BUILD)/tests/fuzz/%.o $(BUILD)/tests/fuzz/smoke/main.o $(BUILD)/libfaultline.a
	$(LINK)

$(DRIVERS): %: %.o
	$(LINK)
$(BUILD)/tests/bench/lin: $(BUILD)/libfaultline.a

$(UNITS) $(WALKERS): OWN_LIBS = -lcmocka
$(PEER_UNITS): OWN_LIBS = -lcmocka -lmemcached -lhashkit
$(DRIVERS): OWN_LIBS = -lmemcached -lhashkit

# Disks that fail. Tests preload them, so they have no sanitizers.
$(BUILD)/tests/fixtures/kill/%.so: tests/fixtures/kill/%.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(CC) $(BASE_CFLAGS) $(CFLAGS) -shared -fPIC -o $@ $<

# cmocka 2 deprecates assert_in_range, and cmocka 1 lacks its replacement.
$(BUILD)/tests/%.o: private BASE_CFLAGS += -DCMOCKA_DISABLE_DEPRECATION_WARNINGS
# A unit test compiles three times as fast with -Og. The library that it tests keeps the flags of the tools.
$(UNITS:=.o): private ALL_CFLAGS += -Og

$(BUILD)/%.o: %.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) -MMD -MP -c -o $@ $<

# The assembler embeds the player's page, so the compiler does not list these files, and ccache would not notice a change.
PLAYER_PAGE = cmd/spacetime/player/page
$(BUILD)/$(PLAYER_PAGE)/assets.o: $(wildcard $(PLAYER_PAGE)/*.html $(PLAYER_PAGE)/*.css $(PLAYER_PAGE)/*.js)
$(BUILD)/$(PLAYER_PAGE)/assets.o: export CCACHE_DISABLE = 1

# A mutant: the few sources with a bug planted in them (tests/node/mutants) are compiled in place of the originals.
MUTANT_DIR     = $(BUILD)/mutants/$(MUTANT)
MUTANT_SOURCES = $(if $(MUTANT),$(shell sed -n 's|^+++ b/||p' tests/node/mutants/$(MUTANT).patch))
MUTANT_OBJECTS = $(MUTANT_SOURCES:%.c=$(MUTANT_DIR)/%.o)

ifdef MUTANT
$(MUTANT_DIR)/patched: tests/node/mutants/$(MUTANT).patch $(MUTANT_SOURCES)
	@rm -rf $(@D) && mkdir -p $(@D) && cp --parents $(MUTANT_SOURCES) $(@D) && patch -s -F 1 -d $(@D) -p 1 <$< && touch $@

$(MUTANT_OBJECTS): $(MUTANT_DIR)/%.o: $(MUTANT_DIR)/patched $(BUILD)/flags
	$(Q)$(CC) $(ALL_CFLAGS) -MMD -MP -c -o $@ $(MUTANT_DIR)/$*.c

$(MUTANT_DIR)/bin/%: $(BUILD)/cmd/%/main.o $(MUTANT_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

$(MUTANT_DIR)/tests/node/sim/sim: $(SIM_OBJECTS) $(MUTANT_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)

$(MUTANT_DIR)/tests/node/sim/walk/%: OWN_LIBS = -lcmocka
$(MUTANT_DIR)/tests/node/sim/walk/%: $(BUILD)/tests/node/sim/walk/%.o $(MUTANT_OBJECTS) $(BUILD)/libfaultline.a
	$(LINK)
endif

# The test build for the search (tests/node/search): the limits are knobs (lib/core/kit/knob.h).
SEARCH         = $(BUILD)/search
SEARCH_TOOLS   = raft-node paxos-node kv netfault
SEARCH_SOURCES = $(filter $(patsubst %,lib/%/%,base client core/flow core/kit core/paxos core/raft format/log node) \
	lib/format/redis_value.c $(REQUEST_MODULES:%=lib/%) $(patsubst %,cmd/%/%,kv paxos-node raft-node),$(SOURCES))
SEARCH_CC      = $(CC) $(ALL_CFLAGS) -DFAULTLINE_KNOBS -MMD -MP -c -o $@

$(SEARCH)/%.o: %.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(SEARCH_CC) $<

# A source that does not include knob.h compiles to the same code in both builds.
$(SEARCH_SOURCES:%.c=$(SEARCH)/%.o): $(SEARCH)/%.o: $(BUILD)/%.o
	@mkdir -p $(@D)
	$(Q)if grep -q kit/knob.h $(<:.o=.d); then $(SEARCH_CC) $*.c; else cp $< $@; fi

$(SEARCH)/knobs.a: $(SEARCH_SOURCES:%.c=$(SEARCH)/%.o) Makefile
	$(ARCHIVE)

# The usual library comes last, for what kv needs besides.
$(SEARCH)/bin/%: $(SEARCH)/cmd/%/main.o $(SEARCH)/knobs.a $(BUILD)/libfaultline.a
	$(LINK)

# The conductor, and its nodes, which have tests/node/search/virtual in place of libuv.  Static ones start faster.
VIRTUAL_SOURCES = $(wildcard tests/node/search/virtual/*.c)
VIRTUAL_OBJECTS = $(VIRTUAL_SOURCES:%.c=$(SEARCH)/%.o)
VIRTUAL_LINK    = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(if $(SAN),,-static) -o $@ $(filter %.o,$^) $(filter %.a,$^) \
	$(shell sed -n 's/^WRAP(\(.*\));/-Wl,--wrap=\1/p' $(VIRTUAL_SOURCES)) $(call flags_of,jansson sodium lz4)
SEARCH_PROGRAMS = $(SEARCH_TOOLS:%=bin/%) virtual/raft-node virtual/paxos-node
SEARCH_CONDUCTOR = $(SEARCH)/search $(SEARCH)/virtual/raft-node $(SEARCH)/virtual/paxos-node

$(SEARCH)/virtual/%: $(SEARCH)/cmd/%/main.o $(VIRTUAL_OBJECTS) $(SEARCH)/knobs.a
	@mkdir -p $(@D)
	$(Q)$(VIRTUAL_LINK)

$(SEARCH)/search: $(patsubst %.c,$(SEARCH)/%.o,$(wildcard tests/node/search/*.c)) $(SEARCH)/knobs.a
	$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) -o $@ $^ -ljansson

# SEARCH_MUTANT=NAME: the same with tests/node/search/mutants/NAME.patch applied, in $(SEARCH)/mutants/NAME.
ifdef SEARCH_MUTANT
PLANTED         = $(SEARCH)/mutants/$(SEARCH_MUTANT)
PLANTED_PATCH   = tests/node/search/mutants/$(SEARCH_MUTANT).patch
PLANTED_SOURCES = $(shell sed -n 's|^+++ b/||p' $(PLANTED_PATCH))
PLANTED_OBJECTS = $(patsubst %.c,$(PLANTED)/%.o,$(filter $(PARTS),$(PLANTED_SOURCES)))

$(PLANTED)/patched: $(PLANTED_PATCH) $(PLANTED_SOURCES) $(SEARCH_TOOLS:%=cmd/%/main.c)
	@rm -rf $(@D) && mkdir -p $(@D) && cp --parents $(filter-out $<,$^) $(@D) && patch -s -F 1 -d $(@D) -p 1 <$< && touch $@

$(PLANTED_OBJECTS) $(SEARCH_TOOLS:%=$(PLANTED)/cmd/%/main.o): $(PLANTED)/%.o: $(PLANTED)/patched $(BUILD)/flags
	$(Q)$(SEARCH_CC) $(PLANTED)/$*.c

$(PLANTED)/bin/%: $(PLANTED)/cmd/%/main.o $(PLANTED_OBJECTS) $(SEARCH)/knobs.a $(BUILD)/libfaultline.a
	$(LINK)

$(PLANTED)/virtual/%: $(PLANTED)/cmd/%/main.o $(VIRTUAL_OBJECTS) $(SEARCH)/knobs.a \
		$(filter-out $(addprefix $(PLANTED)/,lib/client/% cmd/kv/% cmd/netfault/%),$(PLANTED_OBJECTS))
	@mkdir -p $(@D)
	$(Q)$(VIRTUAL_LINK)
endif

search-build: $(SEARCH)/search $(SEARCH_PROGRAMS:%=$(or $(PLANTED),$(SEARCH))/%)
.PHONY: search-build search

# Objects are made anew when the compiler or its flags change.
FLAGS = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS)
$(BUILD)/flags: FORCE
	@mkdir -p $(@D); printf '%s\n' '$(subst ','\'',$(FLAGS))' 2>/dev/null | cmp -s - $@ || printf '%s\n' '$(subst ','\'',$(FLAGS))' >$@

# One compiler per processor, unless the user gave -j. -s omits a line for each target that is up to date.
SUBMAKE = --no-print-directory $(if $(V),,-s) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc))

demo: deps  ## install what is missing, build; shard this machine's files, kill the leader of three nodes
	@$(MAKE) $(SUBMAKE) $(BUILD)/bin/hashring
	@BUILD=$(BUILD) tests/tools/demo hashing
	@$(MAKE) $(SUBMAKE) $(addprefix $(BUILD)/bin/,raft-node netfault kv)
	@BUILD=$(BUILD) tests/tools/demo store
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) tests/tools/demo simulation

# TOOL=NAME restricts the tests to one tool, and adds its deferred suites. Only the command line sets TOOL and TIERS.
TOOL  =
TIERS = quick$(if $(TOOL),$(COMMA)rest)
CHECK = BUILD=$(BUILD) SAN=$(SAN) TOOL=$(call q,$(TOOL)) tests/tools/check
# of_tool PROGRAMS: those whose sources have the tag of TOOL.
of_tool = $(if $(TOOL),$(patsubst %.c,$(BUILD)/%,$(shell grep -lF $(call q,tool:$(TOOL)$(COMMA)) $(1:$(BUILD)/%=%.c))),$(1))
WITH_PEERS = $(findstring peers,$(TIERS))$(findstring long,$(TIERS))
CHECKED_UNITS = $(call of_tool,$(UNITS) $(if $(WITH_PEERS),$(PEER_UNITS)))
CAMPAIGN_SEEDS = $(or $(SEEDS),300)

check: compile $(if $(WITH_PEERS),releases)  ## install the test tools, build, test every tool and run a bounded search (5 minutes); TOOL=NAME tests one tool, CACHE=no reuses no pass
	@$(CHECK) $(TIERS) $(CHECKED_UNITS:$(BUILD)/tests/%=%)

check-peers: peers-deps releases  ## test with other projects' programs and languages; test hosts, installation and upgrades
	@$(MAKE) $(SUBMAKE) all static $(FIXTURES) $(PEER_UNITS)
	@$(CHECK) peers $(PEER_UNITS:$(BUILD)/tests/%=%)

check-long: releases  ## run all suites at full size with both protocols, then oracle, campaign, repair trial, soak and mutants
	@$(MAKE) --no-print-directory compile TIERS=long
	@$(MAKE) $(SUBMAKE) all CC=clang BUILD=$(BUILD)/clang
	@tests/long/container/prepare
	@$(CHECK) long $(patsubst $(BUILD)/tests/%,%,$(UNITS) $(PEER_UNITS))
	@tests/lincheck/oracle/compare --lincheck $(BUILD)/bin/lincheck --jobs $$(nproc) 1000000
	@for node in raft-node paxos-node; do BUILD=$(BUILD) tests/long/campaign -c $$node $(CAMPAIGN_SEEDS) || exit 1; done
	@for node in raft-node paxos-node; do BUILD=$(BUILD) tests/long/repair-trial $$node 1 100 || exit 1; done
	@for node in raft-node paxos-node; do PATH=$(abspath $(BUILD))/bin:$$PATH tests/node/salvage-trial $$node 1 200 || exit 1; done
	@$(MAKE) --no-print-directory soak
	@$(MAKE) --no-print-directory mutants
	@tests/node/mutants/in-ci

# Only the tests of the nodes and of kv run the simulation and the search.
SEARCHED = $(filter all kv %-node,$(or $(TOOL),all))
compile: $(if $(WITH_PEERS),peers-deps,check-deps)  ## install the test tools, and build everything that `make check` runs
	@$(MAKE) $(SUBMAKE) all $(CHECKED_UNITS) $(call of_tool,$(SMOKES)) $(FIXTURES) check-pure $(if $(SAN),,$(if $(WITH_PEERS),static)) \
		$(if $(SEARCHED),$(SIM) $(WALKERS) $(if $(SAN),$(SEARCH_CONDUCTOR),search-build))

# The earlier releases, for the suites on upgrades.
releases: peers-deps
	@bash -ec '. tests/node/releases.bash; build_releases'

# For tests/long/campaign.
fixtures: deps
	@$(MAKE) $(SUBMAKE) all $(FIXTURES)

soak: deps  ## raft-node and paxos-node in real time under SIGKILL, SIGSTOP and partitions, each for TIME (10m)
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) tests/long/soak -t $(or $(TIME),10m)

html: deps  ## render the manual into build/html
	@tests/tools/packages python3 mandoc cmark-gfm jq
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) FAULTLINE_BIN=$(BUILD)/bin tests/tools/html

# A core calls memory functions alone: no I/O, clock, random source, locale or environment.
PURE_CALLS = aligned_alloc|_GLOBAL_OFFSET_TABLE_|__tls_get_addr|malloc|calloc|realloc|free|mem[a-z]+|str(n?cmp|n?len|chr)|__assert_fail|__stack_chk_fail|bcmp
check-pure: $(call objects_of,$(PURE)) $(BUILD)/lib/core/kit.a
	@$(if $(SAN),exit 0;) for m in $(PURE); do \
		$(LD) -r -o $(BUILD)/$$m.pure.o $$(printf '%s\n' $^ | grep /$$m/) $(filter %.a,$^) || exit 1; \
		calls=$$(nm -u $(BUILD)/$$m.pure.o | awk '{ print $$2 }' | grep -vxE '$(PURE_CALLS)'); \
		[ -z "$$calls" ] || { echo "$$m is not pure, it calls:" $$calls >&2; exit 1; }; done

deps:  ## install the packages that building and the demo need (with apt), or name the missing ones
	@tests/tools/packages $(PACKAGES)

check-deps:
	@tests/tools/packages $(PACKAGES) $(CHECK_PACKAGES)

peers-deps:
	@tests/tools/packages $(PACKAGES) $(CHECK_PACKAGES) $(PEERS_PACKAGES)

# The cache of passes depends on the versions of these packages.
list-packages:
	@echo make $(PACKAGES) $(CHECK_PACKAGES) $(PEERS_PACKAGES)

lint-deps:
	@tests/tools/packages $(PACKAGES) $(TEST_HEADERS) $(LINT_PACKAGES)

bench:  ## run all benchmarks and write tests/bench/RESULTS.md (90 minutes); BENCH=--quick for a trial
	@BUILD=$(BUILD) tests/bench/all $(BENCH)

bench-build:  ## build the tools and the programs that the benchmarks run
	@tests/tools/packages $(PACKAGES) $(TEST_HEADERS)
	@$(MAKE) $(SUBMAKE) all $(DRIVERS) $(NODES) $(SIM)

SIM_SEEDS = $(or $(FIRST),1)-$(shell echo $$(($(or $(FIRST),1) + $(or $(SEEDS),100000) - 1)))
# Ten walks a seed: they are short.
sim: search  ## simulate both protocols under faults and explore single messages, with SEEDS (100000) seeds starting at FIRST (1)
	@$(MAKE) $(SUBMAKE) $(SIM) $(WALKERS)
	@for w in $(WALKERS); do $$w --into $(BUILD) --seeds $(subst -,0-,$(SIM_SEEDS))0 || exit 1; done
	@$(SIM) --jobs $(shell nproc) --seeds $(SIM_SEEDS)

SEARCH_SECONDS = $(or $(SECONDS_EACH),120)
SANITIZED      = $(if $(SAN),$(BUILD),$(BUILD)/san)/search/virtual
search: check-deps  ## search for faults in whole nodes, then under ASan, then with the real kv: each for SECONDS_EACH (120), starting at seed FIRST (1)
	@$(MAKE) $(SUBMAKE) all search-build
	@$(MAKE) $(SUBMAKE) BUILD=$(SANITIZED:%/search/virtual=%) SAN=$(or $(SAN),address$(COMMA)undefined) \
		$(SANITIZED)/raft-node $(SANITIZED)/paxos-node
	@$(SEARCH)/search --into $(BUILD) --time $(SEARCH_SECONDS) --seeds $(or $(FIRST),1)-
	@$(SEARCH)/search --into $(BUILD) --time $(SEARCH_SECONDS) --seeds $$(($(or $(FIRST),1) + 1000000))- --bin $(SANITIZED)
	@BUILD=$(BUILD) tests/node/search/commands --into $(BUILD) --time $(SEARCH_SECONDS)

mutants: check-deps  ## check that the tests find each planted bug, and write tests/node/mutants/RESULTS.md
	@$(MAKE) $(SUBMAKE) all $(FIXTURES) $(SIM) $(WALKERS)
	+@BUILD=$(BUILD) tests/node/mutants/run $(or $(MUTANTS),-o tests/node/mutants/RESULTS.md)
	+@$(if $(MUTANTS),,BUILD=$(BUILD) tests/node/search/mutants/run -o tests/node/search/mutants/RESULTS.md)

fuzz: deps  ## run each fuzz target for FUZZ_SECONDS (60)
	@tests/tools/packages $(FUZZ_PACKAGES)
	@$(MAKE) $(SUBMAKE) $(FUZZERS)
	@for f in $(FUZZERS); do name=$$(basename $$f); mkdir -p build/fuzz/corpus/$$name; echo "fuzz: $$name"; \
		$$f -max_total_time=$(or $(FUZZ_SECONDS),60) -max_len=4096 -print_final_stats=1 -artifact_prefix=build/fuzz/$$name- \
			build/fuzz/corpus/$$name $(wildcard tests/fuzz/corpus/$$name) >build/fuzz/$$name.log 2>&1 \
			|| { tail -40 build/fuzz/$$name.log; exit 1; }; \
		grep -E 'number_of_executed_units|DONE' build/fuzz/$$name.log; done

build/fuzz/%: tests/fuzz/%.c $(SOURCES)
	@mkdir -p $(@D)
	$(Q)clang -O1 -g $(BASE_CFLAGS) -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all $(OWN_LDFLAGS) \
		-o $@ $^ $(LIBS)

# This target shrinks the limits of lib/node/keys.
build/fuzz/kv_limits: OWN_LDFLAGS = -DFAULTLINE_KNOBS
$(BUILD)/tests/fuzz/kv_limits: $(SEARCH)/tests/fuzz/kv_limits.o $(BUILD)/tests/fuzz/smoke/main.o $(SEARCH)/knobs.a $(BUILD)/libfaultline.a
	$(LINK)

# Where nothing may end the process, the target has its own die.
build/fuzz/nodes build/fuzz/keys $(BUILD)/tests/fuzz/nodes $(BUILD)/tests/fuzz/keys: OWN_LDFLAGS = -Wl,--wrap=die
# Where bad lines are what it is about, nobody is told of each.
build/fuzz/paxos build/fuzz/raft $(BUILD)/tests/fuzz/paxos $(BUILD)/tests/fuzz/raft: OWN_LDFLAGS = -Wl,--wrap=warn

# The library.  A core, with the parts of the kit that it uses, becomes one object of it: what its header declares is visible, the rest local to it.  Position-independent,
# so that a shared object can take it in.
CORES   = raft paxos ring fault lin
LIBRARY = lib/libfaultline.a lib/pkgconfig/faultline.pc
OBJCOPY ?= objcopy
CORE_OBJECTS = $(foreach m,$(CORES) kit,$(call objects_of,lib/core/$m))

all: $(LIBRARY:%=$(BUILD)/%)

# Behind the user's flags: with -flto there would be no symbols yet to make local.
$(CORE_OBJECTS): private override CFLAGS += -fPIC -fvisibility=hidden -fno-semantic-interposition -fno-lto

$(BUILD)/lib/libfaultline.a: $(CORE_OBJECTS) $(BUILD)/lib/core/kit.a
	$(Q)rm -f $@ && $(foreach m,$(CORES),$(LD) -r -o $(BUILD)/lib/$m.o $(filter $(BUILD)/lib/core/$m/% %.a,$^) && \
		$(OBJCOPY) --localize-hidden $(BUILD)/lib/$m.o &&) $(AR) rcsD $@ $(CORES:%=$(BUILD)/lib/%.o)

$(BUILD)/lib/pkgconfig/faultline.pc: lib/share/faultline.pc.in $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)sed 's/@VERSION@/$(VERSION)/' $< >$@

install: all install-library
install-library: $(LIBRARY:%=$(BUILD)/%)
	install -m 644 $(foreach m,$(CORES),lib/core/$m/$m.h) $(TO)/include/faultline
	for f in $(LIBRARY); do install -m 644 $(BUILD)/$$f $(TO)/$$f || exit 1; done

uninstall: uninstall-library
uninstall-library:
	rm -f $(CORES:%=$(TO)/include/faultline/%.h) $(LIBRARY:%=$(TO)/%)

.PHONY: install-library uninstall-library

install: all install-folders  ## install under PREFIX (/usr/local), with pages, guides and completions; DESTDIR is honoured
	install -m 755 $(TOOLS:%=$(BUILD)/bin/%) $(SCRIPTS_TO:%=$(BUILD)/%) $(TO)/bin
	for f in $(BATS_LINKS); do cp -P $(BUILD)/$$f $(TO)/$$f || exit 1; done
	for f in $(BATS_PARTS) $(HOST_FILES_TO); do install -m $$(stat -c %a $(BUILD)/$$f) $(BUILD)/$$f $(TO)/$$f || exit 1; done
	for f in $(SERVICES_TO); do sed s'|@PREFIX@|'$(UNIT_PREFIX)'|g' cmd/faultline-host/$${f##*/} >$(TO)/$$f || exit 1; done
	for p in $(PAGES); do install -m 644 $$p $(TO)/share/$$p || exit 1; done
	for f in $(FUNCTIONS); do ln -sf $${f%:*}.3 $(TO)/share/man/man3/$${f#*:}.3 || exit 1; done
	install -m 644 $(GUIDES) $(TO)/share/$(GUIDE_DIR)
	for t in $(COMPLETED); do \
		$(BUILD)/bin/$$t --completion bash >$(TO)/share/$(BASH_DIR)/$$t && \
		$(BUILD)/bin/$$t --completion zsh >$(TO)/share/$(ZSH_DIR)/_$$t && \
		$(BUILD)/bin/$$t --completion fish >$(TO)/share/$(FISH_DIR)/$$t.fish || exit 1; done

TO = $(call q,$(DESTDIR)$(PREFIX))
# As systemd wants a path with spaces in a command; sed, which puts it there, takes one \ off.
UNIT_PREFIX = $(call q,$(subst $() ,\\x20,$(subst &,\&,$(PREFIX))))
# The tools, and those scripts that know their completions.
COMPLETED = $(TOOLS) $(notdir $(shell grep -ls -e --completion $(SCRIPTS) /dev/null))
BASH_DIR = bash-completion/completions
ZSH_DIR  = zsh/site-functions
FISH_DIR = fish/vendor_completions.d
GUIDE_DIR = doc/faultline
FOLDERS  = bin lib/pkgconfig include/faultline share/faultline share/faultline/examples $(if $(SERVICES),lib/systemd/system) \
	$(patsubst %,share/%,$(BASH_DIR) $(ZSH_DIR) $(FISH_DIR) $(GUIDE_DIR) $(sort $(patsubst %/,%,$(dir $(PAGES)))))

# Those that are not there yet are noted in share/faultline/folders, for uninstall.
install-library: install-folders
install-folders:
	@missing=$$(for d in $(FOLDERS); do \
		d=$(call q,$(PREFIX))/$$d; \
		until [ -d $(call q,$(DESTDIR))"$$d" ]; do \
			printf '%s\n' "$$d"; [ "$$d" != / ] || break; d=$$(dirname "$$d"); done; done | sort -u); \
	install -d $(FOLDERS:%=$(TO)/%) && \
	if [ -n "$$missing" ]; then printf '%s\n' "$$missing"; fi >>$(TO)/share/faultline/folders

uninstall:  ## remove what install put there, and the folders that it made and that are empty
	rm -f $(TOOLS:%=$(TO)/bin/%) $(PAGES:%=$(TO)/share/%) $(GUIDES:man/guide/%=$(TO)/share/$(GUIDE_DIR)/%)
	for f in $(FUNCTIONS); do rm -f $(TO)/share/man/man3/$${f#*:}.3; done
	rm -f $(TO)/lib/faultline/unsynced.so $(TO)/lib/faultline/virtual.so        # an earlier version's
	rm -f $(patsubst %,$(TO)/%,$(BATS_PARTS) $(BATS_LINKS) $(SCRIPTS_TO) $(SERVICES_TO) $(HOST_FILES_TO))
	rm -f $(COMPLETED:%=$(TO)/share/$(BASH_DIR)/%) $(COMPLETED:%=$(TO)/share/$(ZSH_DIR)/_%) $(COMPLETED:%=$(TO)/share/$(FISH_DIR)/%.fish)
	@made=$$(cat $(TO)/share/faultline/folders 2>/dev/null); rm -f $(TO)/share/faultline/folders; \
	printf '%s\n' "$$made" $(patsubst %,$(call q,$(PREFIX))/%/faultline,include lib share share/doc) | sort -ru | while IFS= read -r d; do \
		[ -z "$$d" ] || rmdir $(call q,$(DESTDIR))"$$d" 2>/dev/null; done || true

# Debian's packages.  The staged copy has what they are made of, and debian/, which this folder lacks.
DEB = build/deb/faultline
DEB_DATE = $(or $(SOURCE_DATE_EPOCH),$(shell git log -1 --format=%ct 2>/dev/null || stat -c %Y Makefile))
deb:  ## build Debian packages into build/deb
	@tests/tools/packages $(PACKAGES) $(DEB_PACKAGES)
	rm -rf build/deb && mkdir -p $(DEB)
	cp -r Makefile cmd lib man $(DEB) && mv $(DEB)/lib/share/debian $(DEB)/debian && cp LICENSE $(DEB)/debian/copyright
	sed "s/@VERSION@/$(VERSION)/; s/@DATE@/$$(date -u -R -d @$(DEB_DATE))/" $(DEB)/debian/changelog.in >$(DEB)/debian/changelog
	cd $(DEB) && env -u MAKEFLAGS -u BUILD -u SAN -u DESTDIR DEB_BUILD_OPTIONS=noautodbgsym dpkg-buildpackage -b -uc
	rm -rf $(DEB)

# The container image.  The staged copy keeps build/ and .git out of the context.  compose.yaml and kubernetes.yaml use the
# name localhost/faultline, so that an engine never looks for a missing image in a public registry.
ENGINE = $(shell command -v podman || command -v docker)
IMAGE  = faultline localhost/faultline
BASE   =
image:  ## build the container image and print its size; ENGINE=podman|docker, BASE=debian:12-slim, IMAGE=NAME, IMAGE_FLAGS=OPTIONS
	@[ -n $(call q,$(ENGINE)) ] || { echo 'make image needs podman or docker' >&2; exit 1; }
	@rm -rf $(BUILD)/image && mkdir -p $(BUILD)/image/tests/tools
	@cp -R Makefile LICENSE cmd lib man $(BUILD)/image && cp tests/tools/packages $(BUILD)/image/tests/tools
	$(ENGINE) build $(IMAGE:%=-t %) $(BASE:%=--build-arg BASE=%) $(IMAGE_FLAGS) \
		-f $(BUILD)/image/lib/share/container/Containerfile $(BUILD)/image
	@rm -rf $(BUILD)/image
	@bytes=$$($(ENGINE) image inspect --format '{{.Size}}' $(firstword $(IMAGE))) && \
		echo "image $(firstword $(IMAGE)): $$((bytes / 1000000)) MB"

clean:  ## remove build/
	rm -rf build

help:  ## show this
	@awk -F ':.*##' '/^[a-z-]+:.*##/ { printf "make %-12s %s\n", $$1, $$2 }' Makefile
	@printf 'make %-12s   %s\n' TOOL 'install the libraries of one tool, and build it: $(TOOLS)'

.PHONY: $(ALL_TOOLS) static tool-deps
.PHONY: all demo sim check check-peers check-long compile releases fixtures check-pure deps check-deps peers-deps lint-deps list-packages html
.PHONY: bench bench-build soak mutants fuzz install install-folders uninstall deb image clean help FORCE
.SECONDARY:
-include $(shell find $(BUILD) -path build/deb -prune -o -path $(BUILD)/bench -prune -o -name '*.d' -print 2>/dev/null)
