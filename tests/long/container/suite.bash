# shellcheck shell=bash disable=SC2154  # sandbox.bash and tests/lib/setup.bash set the variables
# What the container suites share.  The tests of a suite run in order, in one sandbox and one directory.

load ../lib/setup
load container/sandbox.bash

# suite_start [PROGRAM]: starts a sandbox that has the image.  PROGRAM is one from conda-forge that the suite needs.
suite_start() {
	obstacle=$(sandbox_obstacle)
	export obstacle PATH=$PATH:/usr/sbin conda=$cache/conda/bin
	"$top/tests/long/container/prepare" 3>&-
	[ $# = 0 ] || [ -x "$conda/$1" ] || : "${obstacle:=micromamba is needed to install $1}"
	[ -z "$obstacle" ] || return 0
	cd "$BATS_FILE_TMPDIR" || return
	mkdir -p lib/share
	cp -r "$top/lib/share/container" lib/share
	sandbox_start --net
	podman load --quiet <"${IMAGE_ARCHIVE:-$cache/image.tar}"
}

setup() {
	[ -z "$obstacle" ] || skip "$obstacle"
	# The guide's commands for Compose create this directory, and continue there.
	cd "$BATS_FILE_TMPDIR/deployment" 2>/dev/null || cd "$BATS_FILE_TMPDIR" || return
}

teardown() {
	local container
	[ -z "${BATS_TEST_COMPLETED:-}$obstacle" ] || return 0
	for container in $(podman ps --all --format '{{.Names}}'); do
		echo "--- $container"
		podman logs --tail 10 "$container" || true
	done
}

teardown_file() { sandbox_stop; }

# documented TEXT: runs the first block of commands in the operations guide that contains TEXT.
documented() {
	local commands
	commands=$(awk -v RS= -v text="$1" '/^    / && index($0, text) { print; exit }' "$top/man/guide/operations.md")
	[ -n "$commands" ] || fail "no block of commands contains '$1'"
	eval "$commands" </dev/null
}

docker() {
	if [ "$1" = compose ]; then inside timeout 300 "$composer" "${@:2}"; else podman "$@"; fi
}

redis-cli() { inside timeout "$patience" redis-cli "$@"; }

address_of() { podman inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"; }

# redis_tls CLIENT_DIRECTORY CONTAINER COMMAND...
redis_tls() {
	redis-cli -e -h "$(address_of "$2")" --tls --cacert "$1/certs/hosts.pem" --cert "$1/certs/own.pem" --key "$1/certs/own.pem" "${@:3}"
}

# http_get CONTAINER PORT/PATH
http_get() { inside curl --noproxy '*' -fsS --max-time "$patience" "http://$(address_of "$1"):$2"; }
