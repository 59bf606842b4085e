# Builds and installs faultline. `make help` lists the targets.
#
# You can set these variables:
#
#     CC CPPFLAGS CFLAGS LDFLAGS    the compiler, which must be at least GCC 16 or Clang 22, and its options
#     PREFIX DESTDIR                where to install
#     BUILD=DIR                     where to build
#     LUA_LIBS                      the linker's options for Lua 5.1
#     TLS=no                        build netfault without OpenSSL
#     WERROR=1                      treat warnings as errors
#     SAN=address,undefined         build with these sanitizers
#     V=1                           print the commands
#
# The rules for packages, tests and benchmarks are in the files that the last section includes.

# With its built-in rules, make needs ten times as long to find that nothing has changed.
MAKEFLAGS += --no-builtin-rules
.DEFAULT_GOAL = all
.SECONDEXPANSION:
.SECONDARY:

# ---- Settings ----

VERSION  = 0.8.0
PREFIX  ?= /usr/local
BUILD   ?= build$(if $(SAN),/san)
CFLAGS  ?= -O2 -g
NM      ?= nm
OBJCOPY ?= objcopy

COMMA = ,
# q TEXT: the text as one word for the shell.
q = '$(subst ','\'',$(1))'

# is_supported COMPILER: a command that succeeds if the compiler is at least GCC 16 or Clang 22.
is_supported = echo __GNUC__ __clang_major__ | $(1) -E -P -x c - 2>/dev/null | \
	awk '$$1 >= 16 || $$2 + 0 >= 22 { supported = 1 } END { exit !supported }'

# Debian 12 and 13 lack GCC 16, so there `make deps` installs Clang 22.
CLANG = clang-22
ifeq ($(origin CC),default)
# `sudo make install` has another PATH, so the compiler of the previous build comes first.
CC := $(shell for c in $$(grep -so '^/[^ ]*' $(BUILD)/flags) cc gcc-16 clang $(CLANG); do \
	$(call is_supported,$$c) && command -v $$c && exit; done; echo $(CLANG))
endif
# The tests compile their fixtures with the same compiler.
export CC

# Until `make deps` has installed the compiler, the kernel names the architecture.
MACHINE := $(shell { $(CC) -dumpmachine || uname -m; } 2>/dev/null)
# Only glibc defines this macro. The result is empty until `make deps` has installed the compiler.
NOT_GLIBC := $(filter __GLIBC__,$(shell echo __GLIBC__ | $(CC) $(CPPFLAGS) -include features.h -E -P -x c - 2>/dev/null))

TLS ?= $(if $(NOT_GLIBC),no,yes)
SSL  = $(if $(filter no,$(TLS)),,ssl)

WARN = -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wcast-qual \
	-Wwrite-strings -Wvla -Wundef -Wformat=2 -Wimplicit-fallthrough $(if $(WERROR),-Werror)

# -ffp-contract=off makes the ketama layouts round their point counts as other programs do.
# -ffile-prefix-map makes the output independent of the directory of the sources.
# The linker drops unused sections, so a new function changes only the programs that call it.
# The other programs keep their cached test results.
BASE_CFLAGS = -std=c23 -D_GNU_SOURCE -I. -DFAULTLINE_VERSION='"$(VERSION)"' -ffp-contract=off -pthread $(WARN) \
	-ffile-prefix-map="$$PWD"=. -ffunction-sections -fdata-sections $(CPPFLAGS)
SAN_CFLAGS  = $(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all -fno-omit-frame-pointer)
ALL_CFLAGS  = $(BASE_CFLAGS) $(SAN_CFLAGS) $(CFLAGS)$(if $(SSL),, -DWITHOUT_TLS)

# musl takes the size of a thread's stack from the program, and its default is only 128 KiB.
THREAD_STACK = $(if $(NOT_GLIBC), -Wl$(COMMA)-z$(COMMA)stack-size=2097152)
ALL_LDFLAGS  = -pthread -Wl,--gc-sections$(THREAD_STACK) $(if $(SAN),-fsanitize=$(SAN)) $(LDFLAGS)

# ---- Tools ----

ALL_TOOLS := $(patsubst cmd/%/main.c,%,$(wildcard cmd/*/main.c))
# simtime needs glibc, and the registers of these processors.
HAS_SIMTIME = $(if $(NOT_GLIBC),,$(filter x86_64% aarch64%,$(MACHINE)))
TOOLS       = $(filter-out $(if $(HAS_SIMTIME),,simtime),$(ALL_TOOLS))

# Every tool uses these modules.
COMMON_MODULES := lib/base $(wildcard lib/core/kit/*.c)

# The other modules of lib that each tool uses: directories with their subdirectories, or single files.
REQUEST_MODULES    = format/operation_table.c format/request_table.c
NODE_MODULES       = node loop core/flow core/kit/consensus format/log format/redis_value.c $(REQUEST_MODULES)
hashring_MODULES   = core/ring $(REQUEST_MODULES)
kv_MODULES         = client core/fault format/log format/operation_table.c format/plan
kv-redis_MODULES   = $(patsubst %,client/%.c,bytes client client_reply link race request servers unicast) core/ring/sha1.c \
	format/redis_value.c
kvload_MODULES     = client/exits.c client/link.c client/race.c core/fault format/bands.c format/plan format/trace
lincheck_MODULES   = core/kit/search core/lin core/stream format/names.c
netfault_MODULES   = core/fault core/stream format/bands.c format/inodes.c format/log/presence.c format/names.c format/plan \
	format/trace format/unsynced loop $(REQUEST_MODULES)
paxos-node_MODULES = $(NODE_MODULES) core/paxos
raft-node_MODULES  = $(NODE_MODULES) core/raft
simtime_MODULES    = format/inodes.c format/unsynced
spacetime_MODULES  = core/fault format/bands.c format/names.c format/plan format/trace

# The libraries that each tool links.
hashring_LIBRARIES   = jansson sodium xxhash yaml
kv_LIBRARIES         = jansson sodium
kv-redis_LIBRARIES   = sodium lua
kvload_LIBRARIES     = jansson sodium
lincheck_LIBRARIES   = sodium
netfault_LIBRARIES   = jansson sodium uv $(SSL)
paxos-node_LIBRARIES = jansson sodium uv lz4
raft-node_LIBRARIES  = jansson sodium uv lz4
simtime_LIBRARIES    =
spacetime_LIBRARIES  = jansson sodium

# ---- Dependencies ----

# All libraries, and their Debian packages.
LIBRARIES       = sodium jansson uv lz4 xxhash yaml lua $(SSL)
jansson_PACKAGE = libjansson-dev
lua_PACKAGE     = liblua5.1-0-dev
lz4_PACKAGE     = liblz4-dev
sodium_PACKAGE  = libsodium-dev
ssl_PACKAGE     = libssl-dev
uv_PACKAGE      = libuv1-dev
xxhash_PACKAGE  = libxxhash-dev
yaml_PACKAGE    = libyaml-dev

# A compiler that works may not be from Debian.
CC_PACKAGE = $(shell $(call is_supported,$(CC)) || echo $(filter gcc gcc-% clang clang-%,$(CC)))

# packages_of LIBRARIES: the packages that a build with these libraries needs.
packages_of = $(CC_PACKAGE) libc6-dev $(foreach library,$(1),$($(library)_PACKAGE))
PACKAGES    = $(call packages_of,$(LIBRARIES)) jq

# Lua 5.1 has a different name on each system.
LUA_LIBS   ?= $(shell pkg-config --libs lua5.1 2>/dev/null || pkg-config --libs lua-5.1 2>/dev/null || echo -llua5.1)
UV_LIBS     = -luv
CRYPTO_LIBS = -lcrypto

# flags_of LIBRARIES: the linker's options. A program depends only on the libraries that it calls.
# libxxhash is compiled in from its header.
flags_of = -Wl,--as-needed $(patsubst %,-l%,$(filter-out lua uv xxhash,$(1))) \
	$(if $(filter uv,$(1)),$(UV_LIBS)) \
	$(if $(filter lua,$(1)),$(LUA_LIBS)) \
	$(if $(filter ssl,$(1)),$(CRYPTO_LIBS)) -lm

.PHONY: deps tool-deps
deps:  ## install the packages that building and the demo need (with apt), or name the missing ones
	@tests/tools/packages $(PACKAGES)

# `make TOOL` and `make static` install the packages of their tools before anything is compiled.
NAMED_TOOLS = $(if $(filter static,$(MAKECMDGOALS)),$(TOOLS),$(filter $(TOOLS),$(MAKECMDGOALS)))
$(BUILD)/flags: | $(if $(NAMED_TOOLS),tool-deps)
tool-deps:
	@tests/tools/packages $(call packages_of,$(sort $(foreach tool,$(NAMED_TOOLS),$($(tool)_LIBRARIES))))

# ---- Compiling ----

include lib/progress.mk

TLS_FILES = cmd/netfault/realtime/tls/openssl/%
C_FILES  := $(filter-out $(if $(SSL),,$(TLS_FILES)),$(sort $(shell find cmd lib -name '*.[ch]')))
# The sources that go into archives: all except the tools' main.c.
PARTS := $(filter-out %.h $(ALL_TOOLS:%=cmd/%/main.c),$(C_FILES))
# The parts that compile on every architecture.
SOURCES = $(filter-out cmd/simtime/%,$(PARTS))
OBJECTS = $(SOURCES:%.c=$(BUILD)/%.o)

# objects_of PATHS: the objects of these files, and of these directories with their subdirectories.
objects_of = $(patsubst %.c,$(BUILD)/%.o,$(filter $(1) $(1:=/%),$(PARTS)))

$(BUILD)/%.o: %.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) -MMD -MP -c -o $@ $<

# This file changes only if the compiler or its flags change. All objects are then compiled again.
FLAGS = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS)
UNSUPPORTED = make: the compiler $(CC) is missing, or older than GCC 16 or Clang 22; see 'The build' in lib/README.md, or run 'make deps' without CC
.PHONY: FORCE
$(BUILD)/flags: FORCE
	@$(call is_supported,$(CC)) || { echo $(call q,$(UNSUPPORTED)) >&2; exit 1; }
	@mkdir -p $(@D)
	@printf '%s\n' $(call q,$(FLAGS)) 2>/dev/null | cmp -s - $@ || printf '%s\n' $(call q,$(FLAGS)) >$@

# Debian 12's ccache would not notice a change of an embedded file.
$(BUILD)/cmd/spacetime/player/page/assets.o: export CCACHE_DISABLE = 1

# ---- Linking ----

# The recipes that make an archive or a program from the prerequisites.
# A program can add flags and libraries in OWN_LDFLAGS and OWN_LIBS.
ARCHIVE      = $(Q)rm -f $@ && $(AR) rcsD $@ $(filter %.o,$^)
LINK_COMMAND = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(OWN_LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(OWN_LIBS) $(LIBS)
define LINK
@mkdir -p $(@D)
$(Q)$(LINK_COMMAND)
endef

.PHONY: all $(ALL_TOOLS)
all: $(TOOLS:%=$(BUILD)/bin/%)  ## build the tools into build/bin

$(TOOLS): %: $(BUILD)/bin/%

$(filter-out $(TOOLS),$(ALL_TOOLS)):
	@echo 'make: $@ needs glibc on x86-64 or arm64, and $(CC) builds for another system' >&2; exit 1

# A tool's archive has its own directory and its modules.
$(BUILD)/cmd/%.a: $$(call objects_of,cmd/$$* $(COMMON_MODULES) $$(addprefix lib/,$$($$*_MODULES))) Makefile
	$(ARCHIVE)

$(BUILD)/bin/%: private LIBS = $(call flags_of,$($(@F)_LIBRARIES))
$(BUILD)/bin/%: $(BUILD)/cmd/%/main.o $(BUILD)/cmd/%.a | $(BUILD)/layers
	$(LINK)
	$(BUILT)

# ---- Static linking ----

# if_static LIBRARY: prints the linker's option if the library has a static version, and fails otherwise.
if_static = $(CC) $(LDFLAGS) -static -nostdlib -r -l$(1) -o /dev/null 2>/dev/null && echo -l$(1)
# The static libuv has two names. A static OpenSSL may also need its libraries for compression.
STATIC_UV_LIBS     = $(shell $(call if_static,uv) || echo -luv_a)
STATIC_CRYPTO_LIBS = -lcrypto $(foreach library,z zstd jitterentropy,$(shell $(call if_static,$(library))))

.PHONY: static
static: $(TOOLS:%=$(BUILD)/static/bin/%)  ## link the tools without shared libraries, into build/static/bin

$(BUILD)/static/bin/%: private OWN_LDFLAGS = -static
$(BUILD)/static/bin/%: private LIBS = $(call flags_of,$($(@F)_LIBRARIES))
$(BUILD)/static/bin/%: private UV_LIBS = $(STATIC_UV_LIBS)
$(BUILD)/static/bin/%: private CRYPTO_LIBS = $(STATIC_CRYPTO_LIBS)

# The linker warns that glibc loads libraries for name services, and Lua for its modules.
# Neither happens in these tools, so the recipe hides those warnings.
$(BUILD)/static/bin/%: private LOG = $(BUILD)/static/$*.log
$(BUILD)/static/bin/%: $(BUILD)/cmd/%/main.o $(BUILD)/lib/base/os/static.o $(BUILD)/cmd/%.a | $(BUILD)/layers
	@mkdir -p $(@D)
	$(Q)$(LINK_COMMAND) >$(LOG) 2>&1 || { cat $(LOG) >&2; exit 1; }
	@grep -v -e ': in function ' -e ' in statically linked applications ' -e ': the message above ' $(LOG) >&2; rm $(LOG)
	$(BUILT)

# ---- Scripts and shared files ----

# Lists that end in _TO have paths relative to both the build directory and PREFIX.
SCRIPTS    = cmd/faultline-certs/faultline-certs cmd/faultline-host/faultline-host
SCRIPTS_TO = $(addprefix bin/,$(notdir $(SCRIPTS)))

# The bats library. `load faultline` finds the link in bin, and `bats_load_library faultline` finds load.bash.
BATS_TO       = $(patsubst cmd/faultline/bats/%,share/faultline/%,$(wildcard cmd/faultline/bats/*.bash))
BATS_LINKS_TO = share/faultline/load.bash bin/faultline

# The units of systemd contain @PREFIX@, so only `make install` writes them.
SERVICES    = $(wildcard cmd/faultline-host/*.service cmd/faultline-host/*.timer)
SERVICES_TO = $(SERVICES:cmd/faultline-host/%=lib/systemd/system/%)

HOST_FILES    = $(filter-out $(SCRIPTS) $(SERVICES),$(wildcard cmd/faultline-host/*))
HOST_FILES_TO = $(HOST_FILES:cmd/faultline-host/%=share/faultline/%)
EXAMPLES_TO   = $(patsubst cmd/%,share/%,$(wildcard cmd/faultline/examples/*))
SHARED_TO     = $(HOST_FILES_TO) $(EXAMPLES_TO) share/faultline/tool.sh

all: $(addprefix $(BUILD)/,$(BATS_TO) $(BATS_LINKS_TO) $(SCRIPTS_TO) $(SHARED_TO))

# A file that starts with #! becomes executable.
COPY = $(Q)install -D -m $$(head -c 2 $< | grep -q '\#!' && echo 755 || echo 644) $< $@

$(SCRIPTS_TO:%=$(BUILD)/%): $(BUILD)/bin/%: cmd/$$*/$$*
	$(COPY)

$(BATS_TO:%=$(BUILD)/%): $(BUILD)/share/faultline/%: cmd/faultline/bats/%
	$(COPY)

$(BATS_LINKS_TO:%=$(BUILD)/%): $(BUILD)/share/faultline/faultline.bash
	@mkdir -p $(@D)
	$(Q)ln -sfnr $< $@

$(HOST_FILES_TO:%=$(BUILD)/%): $(BUILD)/share/faultline/%: cmd/faultline-host/%
	$(COPY)

$(EXAMPLES_TO:%=$(BUILD)/%): $(BUILD)/share/%: cmd/%
	$(COPY)

$(BUILD)/share/faultline/tool.sh: lib/share/tool.sh
	$(COPY)

# ---- Layers ----

# The table lib/modules lists the modules that each file may use.
# `layers` refuses any other header before a tool is linked, and `symbols` refuses any other function or variable.
all: $(BUILD)/symbols

$(BUILD)/layers: lib/layers.awk lib/modules $(C_FILES)
	@mkdir -p $(@D)
	@awk -f $^ >&2
	@touch $@

$(BUILD)/symbols: lib/layers.awk lib/modules $(OBJECTS) $(TOOLS:%=$(BUILD)/cmd/%/main.o) \
		$(if $(HAS_SIMTIME),$(call objects_of,cmd/simtime))
	@(cd $(BUILD) && $(NM) -A -g $(patsubst $(BUILD)/%,%,$(filter %.o,$^))) >$@.new
	@awk -f $< lib/modules $@.new >&2
	@mv $@.new $@

# ---- The library ----

CORES        = raft paxos ring fault lin
CORE_OBJECTS = $(foreach core,$(CORES) kit,$(call objects_of,lib/core/$(core)))
LIBRARY_TO   = lib/libfaultline.a lib/pkgconfig/faultline.pc

all: $(LIBRARY_TO:%=$(BUILD)/%)

# The code is position-independent, so that a shared object can contain it.
# These flags follow the user's, because with -flto there would be no symbols yet to make local.
$(CORE_OBJECTS): private override CFLAGS += -fPIC -fvisibility=hidden -fno-semantic-interposition -fno-lto

$(BUILD)/lib/%.a: $$(call objects_of,lib/$$*) Makefile
	$(ARCHIVE)

# merge_core CORE: links the core, and the parts of the kit that it uses, into one object.
# Only the symbols that the core's header declares stay visible.
merge_core = $(LD) -r -o $(BUILD)/lib/$(1).o $(filter $(BUILD)/lib/core/$(1)/% %.a,$^) && \
	$(OBJCOPY) --localize-hidden $(BUILD)/lib/$(1).o

$(BUILD)/lib/libfaultline.a: $(CORE_OBJECTS) $(BUILD)/lib/core/kit.a
	$(Q)rm -f $@ && $(foreach core,$(CORES),$(call merge_core,$(core)) &&) $(AR) rcsD $@ $(CORES:%=$(BUILD)/lib/%.o)

$(BUILD)/lib/pkgconfig/faultline.pc: lib/share/faultline.pc.in $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)sed 's/@VERSION@/$(VERSION)/' $< >$@

# ---- Installation ----

TO = $(call q,$(DESTDIR)$(PREFIX))
# PREFIX as a replacement for sed. In a command, systemd needs \x20 for a space, and sed removes one backslash.
UNIT_PREFIX = $(call q,$(subst $() ,\\x20,$(subst &,\&,$(PREFIX))))

PAGES     = $(wildcard man/man*/*.[1-9])
GUIDES    = $(wildcard man/guide/*.md man/guide/*.svg)
GUIDE_DIR = share/doc/faultline
# The sources are not installed, so this script for sed replaces each link to one by its text and the path.
UNLINK_SOURCES = 's|\[([^][]*)\]\(\.\./\.\./([^)]*)\)|\1 (`\2`)|g'

# functions_of CORE: the functions that the core's page names. Each gets a link to that page.
functions_of = $(filter $(1)_%,$(shell grep -oE 'F[no] [a-z0-9_]+' man/man3/$(1).3))
# A list of PAGE:FUNCTION.
FUNCTIONS = $(sort $(foreach core,$(CORES),$(addprefix $(core):,$(call functions_of,$(core)))))

# The tools, and the scripts that can print their completions.
COMPLETED = $(TOOLS) $(notdir $(shell grep -ls -e --completion $(SCRIPTS) /dev/null))
BASH_DIR  = share/bash-completion/completions
ZSH_DIR   = share/zsh/site-functions
FISH_DIR  = share/fish/vendor_completions.d

DIRECTORIES = bin lib/pkgconfig include/faultline share/faultline share/faultline/examples lib/systemd/system \
	$(BASH_DIR) $(ZSH_DIR) $(FISH_DIR) $(GUIDE_DIR) $(sort $(patsubst %/,share/%,$(dir $(PAGES))))
# This file lists the directories that `make install` has created, so that `make uninstall` can remove them.
CREATED = $(TO)/share/faultline/folders

# Only the previous release has these files. They remain after an installation over it.
RETIRED_TO = share/faultline/host-client.sh share/faultline/host-legacy.sh

.PHONY: install install-library install-folders uninstall uninstall-library

install: all install-folders install-library  ## install under PREFIX (/usr/local), with pages, guides and completions; DESTDIR is honoured
	install -m 755 $(TOOLS:%=$(BUILD)/bin/%) $(SCRIPTS_TO:%=$(BUILD)/%) $(TO)/bin
	for f in $(BATS_LINKS_TO); do cp -P $(BUILD)/$$f $(TO)/$$f || exit 1; done
	for f in $(BATS_TO) $(SHARED_TO); do \
		install -m $$(stat -c %a $(BUILD)/$$f) $(BUILD)/$$f $(TO)/$$f || exit 1; \
	done
	for f in $(SERVICES_TO); do \
		sed s'|@PREFIX@|'$(UNIT_PREFIX)'|g' cmd/faultline-host/$${f##*/} >$(TO)/$$f || exit 1; \
	done
	for p in $(PAGES); do install -m 644 $$p $(TO)/share/$$p || exit 1; done
	for f in $(FUNCTIONS); do ln -sf $${f%:*}.3 $(TO)/share/man/man3/$${f#*:}.3 || exit 1; done
	install -m 644 $(GUIDES) $(TO)/$(GUIDE_DIR)
	sed -E -i $(UNLINK_SOURCES) $(addprefix $(TO)/$(GUIDE_DIR)/,$(notdir $(filter %.md,$(GUIDES))))
	for t in $(COMPLETED); do \
		$(BUILD)/bin/$$t --completion bash >$(TO)/$(BASH_DIR)/$$t && \
		$(BUILD)/bin/$$t --completion zsh >$(TO)/$(ZSH_DIR)/_$$t && \
		$(BUILD)/bin/$$t --completion fish >$(TO)/$(FISH_DIR)/$$t.fish || exit 1; \
	done

install-library: $(LIBRARY_TO:%=$(BUILD)/%) install-folders
	install -m 644 $(foreach core,$(CORES),lib/core/$(core)/$(core).h) $(TO)/include/faultline
	for f in $(LIBRARY_TO); do install -m 644 $(BUILD)/$$f $(TO)/$$f || exit 1; done

install-folders:
	@missing=$$(for d in $(DIRECTORIES); do \
		d=$(call q,$(PREFIX))/$$d; \
		until [ -d $(call q,$(DESTDIR))"$$d" ]; do \
			printf '%s\n' "$$d"; \
			[ "$$d" != / ] || break; \
			d=$$(dirname "$$d"); \
		done; \
	done | sort -u); \
	install -d $(DIRECTORIES:%=$(TO)/%) && \
	if [ -n "$$missing" ]; then printf '%s\n' "$$missing"; fi >>$(CREATED)

uninstall: uninstall-library  ## remove what install put there, and the folders that it made and that are empty
	rm -f $(TOOLS:%=$(TO)/bin/%) $(PAGES:%=$(TO)/share/%) $(GUIDES:man/guide/%=$(TO)/$(GUIDE_DIR)/%)
	for f in $(FUNCTIONS); do rm -f $(TO)/share/man/man3/$${f#*:}.3; done
	rm -f $(patsubst %,$(TO)/%,$(BATS_TO) $(BATS_LINKS_TO) $(SCRIPTS_TO) $(SERVICES_TO) $(SHARED_TO) $(RETIRED_TO))
	rm -f $(COMPLETED:%=$(TO)/$(BASH_DIR)/%) $(COMPLETED:%=$(TO)/$(ZSH_DIR)/_%) $(COMPLETED:%=$(TO)/$(FISH_DIR)/%.fish)
	@made=$$(cat $(CREATED) 2>/dev/null); \
	rm -f $(CREATED); \
	printf '%s\n' "$$made" $(patsubst %,$(call q,$(PREFIX))/%/faultline,include share share/doc) | sort -ru | \
	while IFS= read -r d; do \
		[ -z "$$d" ] || rmdir $(call q,$(DESTDIR))"$$d" 2>/dev/null; \
	done || true

uninstall-library:
	rm -f $(CORES:%=$(TO)/include/faultline/%.h) $(LIBRARY_TO:%=$(TO)/%)

# ---- Other targets ----

# The options of a recursive make: one compiler per processor, unless the user gave -j.
# -s omits a line for each target that is up to date.
SUBMAKE = --no-print-directory $(if $(V),,-s) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc))

.PHONY: demo html clean help

demo: deps  ## install what is missing, build; shard this machine's files, kill the leader of three nodes
	@$(MAKE) $(SUBMAKE) $(BUILD)/bin/hashring
	@BUILD=$(BUILD) tests/tools/demo hashing
	@$(MAKE) $(SUBMAKE) $(addprefix $(BUILD)/bin/,raft-node netfault kv)
	@BUILD=$(BUILD) tests/tools/demo store
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) tests/tools/demo simulation

html: deps  ## render the manual into build/html
	@tests/tools/packages python3 mandoc cmark-gfm jq
	@$(MAKE) $(SUBMAKE) all
	@BUILD=$(BUILD) FAULTLINE_BIN=$(BUILD)/bin tests/tools/html

clean:  ## remove build/
	rm -rf build

help:  ## show this
	@awk -F ':.*##' '/^[a-z-]+:.*##/ { printf "make %-12s %s\n", $$1, $$2 }' $(filter-out %.d,$(MAKEFILE_LIST))
	@printf 'make %-12s   %s\n' TOOL 'install the libraries of one tool, and build it: $(TOOLS)'

# ---- Packages, tests and benchmarks ----

# Building and installing work without these files. Each file may use the variables of those before it.
-include lib/share/packaging.mk
-include tests/packages.mk
-include tests/programs.mk
-include tests/node/search/search.mk
-include tests/node/sim/sim.mk
-include tests/node/mutants/mutants.mk
-include tests/fuzz/fuzz.mk
-include tests/bench/bench.mk
-include tests/check.mk

# The headers that each object includes, as the compiler has listed them.
-include $(shell find $(BUILD) -path build/deb -prune -o -path $(BUILD)/bench -prune -o -name '*.d' -print 2>/dev/null)
