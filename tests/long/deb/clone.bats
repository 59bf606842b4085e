#!/usr/bin/env bats
# README from its top on a bare Debian, as an ordinary user with sudo and under nice.  tests/long/deb/run has put the repository
# beside this file.  The tests run in order, in one clone.

bats_require_minimum_version 1.5.0

# as_user COMMAND: runs a shell command in the clone, without the variables of this bats.
as_user() {
	setpriv --reuid newcomer --regid newcomer --init-groups --reset-env nice sh -ec "cd ~/faultline; $1" </dev/null 3>&-
}

# has_no_warning: prints each warning in the build log on standard input, and fails if there is one.  Warnings from the installation
# of packages and the titles of passed tests do not count.
has_no_warning() {
	! grep -a 'warning:' | grep -avE '^(dpkg|update-alternatives|update-rc.d): |^ok [0-9]+ '
}

is_installed() { dpkg-query -W -f '${Status}' "$1" 2>/dev/null | grep -q ' installed$'; }

setup_file() {
	apt-get install -q -y --no-install-recommends git make sudo
	useradd --create-home newcomer
	printf '%s\n' 'Defaults !fqdn' 'newcomer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer
	git clone file:///packages/faultline.git ~newcomer/faultline
	chown -R newcomer: ~newcomer/faultline
}

@test "make hashring installs only hashring's packages, and builds only hashring" {
	run as_user 'make hashring'
	[ "$status" = 0 ]
	[ "${lines[0]}" = 'packages: installing clang-22 libc6-dev libjansson-dev libsodium-dev libxxhash-dev libyaml-dev' ]
	has_no_warning <<<"$output"
	for package in libuv1-dev liblz4-dev liblua5.1-0-dev; do
		run ! is_installed $package
	done
	[ "$(as_user 'ls build/bin')" = hashring ]
	[ "$(as_user 'build/bin/hashring -n a key')" = $'key\ta' ]
}

@test "make demo installs what it needs, builds, and shows the tools at work" {
	run as_user 'make demo'
	[ "$status" = 0 ]
	[[ ${lines[0]} == 'packages: installing libuv1-dev '* ]]
	has_no_warning <<<"$output"
	[[ $output == *'No acknowledged write was lost.'* ]]
	[ "$(as_user "${lines[-1]}; hashring -n a key")" = $'key\ta' ]
}

@test "make html renders the manual" {
	as_user 'make html; test -s build/html/index.html'
}

@test "make check passes without a compiler warning, and a real cluster serves README's examples" {
	local start=$SECONDS
	cd "$BATS_TEST_TMPDIR"
	as_user 'make check V=1' >check.log 2>&1 || {
		grep -a '^# failed: ' check.log || tail check.log
		false
	}
	tail -n 14 check.log | sed 's/^#* */# /' >&3
	echo "# make check took $((SECONDS - start)) s, with its packages and its build" >&3
	has_no_warning <check.log
	grep -aE '^ok [0-9]+ every example in the README prints what it says$' check.log
}

@test "make install installs the manual, and a benchmark runs" {
	as_user 'sudo make install'
	as_user 'man kv' | grep 'kv put'
	as_user 'tests/bench/cluster --quick failover' | grep -i median
}
