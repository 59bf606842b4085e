# packages: the Debian and npm packages that the tests need, besides those of the build. The Makefile includes this file.

# Debian's GCC depends on its sanitizers, but Clang only recommends them.
CLANG_SANITIZERS = libclang-rt-22-dev
SAN_PACKAGES     = $(if $(filter $(CLANG),$(notdir $(CC))),$(CLANG_SANITIZERS))

# The examples of the manual use cc and openssl.
CHECK_PACKAGES = gcc bats bats-assert bats-support libcmocka-dev python3 socat mandoc cmark-gfm groff-base libxml2-utils \
	procps iproute2 netbase bsdextrautils openssl patch $(if $(SAN),$(SAN_PACKAGES))

PEERS_PACKAGES = git g++ $(CLANG) libc6-dev-arm64-cross pkg-config gdb golang-go nodejs ruby default-jdk-headless \
	zsh fish gnuplot-nox curl openssh-server openssh-client mosquitto mosquitto-clients redis-server postgresql \
	nginx-light haproxy nutcracker memcached libmemcached-dev libmemcached-tools python3-pylibmc python3-pymemcache \
	python3-uhashring python3-redis node-redis librdkafka1 sqlite3 prometheus prometheus-node-exporter chromium \
	etcd-server python3-django-redis python3-limits php-cli php-redis php-illuminate-cache php-illuminate-redis \
	php-malkusch-lock ruby-redis ruby-rack-attack python3-celery python3-tooz btrfs-progs busybox-static musl-tools \
	nats-server graphite-carbon carbon-c-relay golang-github-shopify-sarama-dev uuid-runtime $(SAN_PACKAGES)

# The headers that the C files under tests include.
TEST_HEADERS  = libcmocka-dev libmemcached-dev libnghttp2-dev
FUZZ_PACKAGES = $(CLANG) $(CLANG_SANITIZERS)
LINT_PACKAGES = git ccache shellcheck flake8 mypy $(CLANG) clang-tidy-22

REQUIRE_NODE = node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' || \
	{ echo "make: these tests need Node.js 26 or later in PATH, not $$(node --version)" >&2; exit 1; }

.PHONY: check-deps peers-deps lint-deps list-packages

check-deps:
	@tests/tools/packages $(PACKAGES) $(CHECK_PACKAGES)

peers-deps:
	@tests/tools/packages $(PACKAGES) $(CHECK_PACKAGES) $(PEERS_PACKAGES)
	@$(REQUIRE_NODE)

lint-deps: tests/node_modules/.package-lock.json
	@tests/tools/packages $(PACKAGES) $(TEST_HEADERS) $(LINT_PACKAGES)

# ESLint and css-tree come from npm, which writes this file last.
tests/node_modules/.package-lock.json: tests/package.json tests/package-lock.json
	@$(REQUIRE_NODE)
	@npm ci --prefix tests --include=dev --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error

# The cache of passes depends on the versions of these packages.
list-packages:
	@echo make $(PACKAGES) $(CHECK_PACKAGES) $(PEERS_PACKAGES)
