#!/usr/bin/env bats
# tests/tools/packages, with an apt-get that has all and does as the real one: what it installs, and what starts at boot thereafter.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: all

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# shellcheck disable=SC2016 # what the programs do is theirs to expand
setup() {
	packages=$(cd "$BATS_TEST_DIRNAME/../tools" && pwd)/packages
	cd "$BATS_TEST_TMPDIR" || return
	export DPKG_ROOT=$PWD PATH=$PWD/bin:$PATH
	mkdir -p bin etc/rc2.d
	touch etc/rc2.d/S01cron
	echo jq >installed
	fake id 'echo 0'
	fake dpkg-query 'grep -qx "${@: -1}" installed && echo "install ok installed"'
	fake apt-get '[ "$1" = install ] || exit 0
		echo "$RUNLEVEL $SYSTEMD_OFFLINE" >how
		for p; do case $p in broken) exit 100 ;; *-server) touch etc/rc2.d/S02${p%-server} ;; esac; echo "$p" >>installed; done'
	fake update-rc.d '[ "$2" = disable ] && mv etc/rc2.d/S*"$1" "etc/rc2.d/K01$1"'
}

fake() {
	printf '#!/bin/bash\n%s\n' "$2" >"bin/$1"
	chmod +x "bin/$1"
}

@test "what is missing is installed; a daemon that comes along starts neither now nor at boot, one that was there does" {
	run "$packages" jq ssh-server mqtt-server bats
	assert_success
	assert_line 'packages: installing ssh-server mqtt-server bats'
	assert_equal "$(cat how)" '1 1'
	assert_equal "$(ls etc/rc2.d)" "$(printf '%s\n' K01mqtt K01ssh S01cron)"
	run "$packages" jq bats
	assert_success
	assert_output ''
}

@test "where apt-get fails, the daemons that it had installed are still seen to" {
	run "$packages" ssh-server broken
	assert_failure 100
	assert_equal "$(ls etc/rc2.d)" "$(printf '%s\n' K01ssh S01cron)"
}

# hold_locks COUNT: each command of apt-get finds its lock held COUNT times.  Pauses take no time.
# shellcheck disable=SC2016 # the fake apt-get expands them
hold_locks() {
	mv bin/apt-get bin/unlocked
	fake sleep :
	fake apt-get 'echo >>"tries.$1"
		mapfile tries <"tries.$1"
		((${#tries[@]} <= '"$1"')) || exec unlocked "$@"
		echo "E: Could not get lock /$1/lock. It is held by process 7 (apt)" >&2
		exit 100'
}

@test "update and install wait for a lock that another apt holds, and report it once" {
	hold_locks 3
	run -0 "$packages" bats
	assert_output - <<-'OUT'
		packages: installing bats
		packages: waiting up to 30 minutes for another package manager: Could not get lock /update/lock. It is held by process 7 (apt)
		packages: waiting up to 30 minutes for another package manager: Could not get lock /install/lock. It is held by process 7 (apt)
	OUT
	grep -qx bats installed
}

# bats test_tags=long
@test "a lock that is never released fails the installation with apt's error" {
	hold_locks 1000
	run -100 "$packages" bats
	assert_line 'E: Could not get lock /update/lock. It is held by process 7 (apt)'
	assert [ ! -e tries.install ]
}

@test "any other error of apt-get is printed and not retried" {
	fake apt-get 'echo >>tries; echo "E: Could not open lock file /lock - open (13: Permission denied)" >&2; exit 100'
	run -100 "$packages" bats
	assert_line --partial 'Permission denied'
	assert_equal "$(wc -l <tries)" 1
}

# shellcheck disable=SC2016 # the fake apt-get expands it
@test "apt's output appears only if the installation fails, with that of the update" {
	fake apt-get 'echo "progress of $1"; echo "warning of $1" >&2; [[ $* != *broken ]]'
	run -0 "$packages" bats
	assert_output 'packages: installing bats'
	run -1 "$packages" broken
	assert_output - <<-'OUT'
		packages: installing broken
		progress of update
		warning of update
		progress of install
		warning of install
	OUT
}

@test "who may not install is told what to install" {
	fake id 'echo 1000'
	fake sudo 'exit 1'
	run "$packages" jq ssh-server mqtt-server </dev/null
	assert_failure 1
	assert_output 'packages: not root, and no sudo; please install: ssh-server mqtt-server'
}

# shellcheck disable=SC2016 # the fake compiler expands it
@test "a user other than root needs no package for a library in a private prefix" {
	fake id 'echo 1000'
	fake sudo 'touch asked; exit 1'
	fake cc '! grep -q yaml.h || [[ $* == *-Iprefix/include*-Lprefix/lib* ]]'
	run -0 env CC=cc CPPFLAGS=-Iprefix/include LDFLAGS=-Lprefix/lib "$packages" gcc libsodium-dev libyaml-dev
	assert [ ! -e asked ]
	run -1 env CC=cc "$packages" gcc libsodium-dev libyaml-dev </dev/null
	assert_output 'packages: not root, and no sudo; please install: libyaml-dev'
}

# without_apt PROGRAM...: makes `bare` a PATH with these programs and those that the script needs, and a compiler that knows the
# headers in the file `headers`.
# shellcheck disable=SC2016 # the fake compiler expands it
without_apt() {
	local program
	mkdir bare
	for program in cat grep mktemp rm "$@"; do ln -s "$(command -v "$program")" bare; done
	printf '%s\n' std setjmp.h sodium.h >headers
	fake cc '! grep "^#include" | grep -vFf headers >/dev/null'
	mv bin/cc bare
	unset CC
}

@test "without apt, libraries and programs that are present are enough" {
	without_apt jq xmllint
	mkdir -p libraries/bats-assert && touch libraries/bats-assert/load.bash
	run -0 env PATH="$PWD/bare" BATS_LIB_PATH="/nowhere:$PWD/libraries" "$packages" gcc libc6-dev libsodium-dev jq libxml2-utils bats-assert
	assert_output ''
}

@test "without apt, a missing compiler does not hide the libraries that are present" {
	without_apt
	run -1 env PATH="$PWD/bare" CC=clang-22 "$packages" clang-22 libsodium-dev
	assert_output - <<-'OUT'
		packages: this system has no apt; please install:
		    GCC 16 or Clang 22 (Debian package clang-22)
	OUT
}

@test "without apt, each missing library and program is named" {
	without_apt jq
	run -1 env PATH="$PWD/bare" BATS_LIB_PATH=/nowhere "$packages" libsodium-dev libuv1-dev jq groff-base bats-assert
	assert_output - <<-'OUT'
		packages: this system has no apt; please install:
		    libuv with uv.h (Debian package libuv1-dev)
		    the program groff (Debian package groff-base)
		    bats-assert in BATS_LIB_PATH (Debian package bats-assert)
	OUT
}

@test "the check without apt finds everything that make demo, check and html need on this machine" {
	local directory path=''
	IFS=: read -ra directories <<<"${PATH#*:}"
	for directory in "${directories[@]}"; do
		[ ! -e "$directory/apt-get" ] || directory=$PWD/bare
		path+=${path:+:}$directory
	done
	mkdir bare
	ln -s /usr/bin/* bare
	rm -f bare/apt-get
	run -0 env -u MAKEFLAGS PATH="$path" make -s -C "${packages%/*}/../.." BUILD="$PWD/build" check-deps
	assert_output ''
}

# planned [VARIABLE=VALUE]: prints the tools and units that make would build, and its errors.
# shellcheck disable=SC2016 # make expands them
planned() {
	env -u MAKEFLAGS make -s -C "${packages%/*}/../.." BUILD="$PWD/build" --eval 'planned: ; @echo $(TOOLS) $(UNITS)' planned "$@" 2>&1
}

@test "before the compiler is installed, make prints no error and plans the same tests" {
	assert_equal "$(planned CC=no-such-compiler)" "$(planned)"
}

@test "make deps needs only the files that the Containerfile has copied before it" {
	local top=${packages%/tests/*} file directory
	while read -r _ file directory; do
		install -D -t "source/$directory" "$top/$file"
	done < <(sed -n '/make deps/q; /^COPY /p' "$top/lib/share/container/Containerfile")
	run -0 env -u MAKEFLAGS make -C source --dry-run deps
	assert_output --partial libsodium-dev
}
