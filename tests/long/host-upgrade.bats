#!/usr/bin/env bats
# A cluster with TLS, rules and the Redis port goes from 0.7.0 to this version and back, one host at a time.
# bats file_tags=tool:faultline-host,tier:long,slow,unsanitized
# inputs: build/bin build/share tests/host .git
# shellcheck disable=SC2016,SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../host/pool.bash

# Sets `older` to the directory of 0.7.0.
build_older() {
	local top=$BATS_TEST_DIRNAME/../.. commit=c0feb976
	older=${XDG_CACHE_HOME:-$HOME/.cache}/faultline/host-$commit
	git -C "$top" cat-file -e $commit || skip "the history here lacks $commit: 'git fetch --unshallow' gets it"
	[ ! -e "$older/built" ] || return 0
	mkdir -p "$older"
	git -C "$top" archive $commit | tar -x -C "$older"
	env -u MAKEFLAGS make -s -C "$older" -j "$(nproc)" BUILD=build SAN= WARN=-w CFLAGS='-O0 -pipe'
	touch "$older/built"
}

# install_on HOST BUILD: replaces the host's programs and scripts, as a package does.
install_on() { cp -rL --remove-destination "$2"/{bin,share} "$1"; }

start_installed() { PATH=$PWD/$1/bin:$PATH start_host "$1"; }

# start_older NAME...
start_older() {
	build_older
	current=$(dirname "$(command -v netfault)")/..
	PATH=$older/build/bin:$PATH make_redis_cluster "$@"
	for name; do
		echo 'allow alice write *' >>"$name/host"
		install_on "$name" "$older/build"
		start_installed "$name"
	done
	as_client alice put first 1
}

# roll BUILD
roll() {
	for name in n1 n2 n3; do
		install_on $name "$1"
		stop_host $name
		start_installed $name
		on_host $name wait caught-up
		eventually has_counted $(($(wc -l <counts) + 20))
	done
}

has_counted() { (($(wc -l <counts) >= $1)); }

start_load() {
	touch counts
	faultline-host -f alice/host connect sh -ec 'until [ -e done ]; do kv -t 60s add counter; done' >counts 3>&- &
	counter=$!
	# kvload exits when its host stops.
	faultline-host -f alice/host connect sh -c 'until [ -e done ]; do kvload --clients 8 --rate 500 --time 2s || sleep 0.2; done' \
		&>kvload.log 3>&- &
	started+=("$counter" $!)
}

check_load() {
	touch ./done
	wait "$counter"
	assert_equal "$(cat counts)" "$(seq "$(wc -l <counts)")"
	grep -q ops_per_s kvload.log
	on_host n1 health
}

@test "a cluster of 0.7.0 upgrades and downgrades under load, and no write fails or runs twice" {
	start_older n1 n2 n3
	start_load
	roll "$current"
	roll "$older/build"
	check_load
}

@test "a running host of 0.7.0 serves, reloads and revokes with the new files" {
	start_older n1 n2
	install_on n1 "$current"
	start_pool
	reload n1
	stop_host n2
	start_installed n2
	as_client alice --to n1 put a 1
	assert_pool 2 open json alice "$clients_port" 2
	assert_pool 2 open redis alice "$redis_port" 2
	faultline-certs host "n3=$(address_of n3)"
	deploy n3
	start_host n3
	echo "host n3 $(address_of n3)" >>n1/host
	reload n1
	eventually on_host n1 -t 2s --to n3 status
	faultline-certs revoke alice
	cp cluster/clients.pem n1/certs
	reload n1
	eventually pool_is 0 served json
	eventually pool_is 0 served redis
}
