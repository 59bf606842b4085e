#!/usr/bin/env bats
# faultline-bats(7): the proxy helpers in front of an HTTP server on loopback, run by a bats of their own.
# shellcheck disable=SC2154 # suites.bash sets them
# bats file_tags=tool:faultline,tier:quick,unsanitized
# inputs: faultline kv netfault raft-node

load suites.bash

setup() {
	suites_setup
	echo 'Here I am.' >page
	python3 -u -m http.server --bind 127.0.0.1 0 >server.log 2>&1 3>&- &
	children+=("$!")
	eventually grep -q 'port [0-9]* ' server.log
	port=$(sed -n 's/.* port \([0-9]*\) .*/\1/p' server.log)
}

teardown() {
	suites_teardown
}

@test "proxy_start, proxy_net and proxy_stop put faults in front of a server, also beside a cluster" {
	suite web <<-'.'
	setup() {
		set -u
		cd "$BATS_TEST_TMPDIR"
	}
	get() {
		printf 'GET /page HTTP/1.0\r\n\r\n' | socat -t 30 - "$1" | tail -n 1
	}
	@ test "faults" {
		proxy_start web "localhost:$PORT"
		proxy_net link 'web>client' limit=8
		[ "$(get "TCP:127.0.0.1:$proxy_port")" = HTTP/1.0 ]
		proxy_start other "127.0.0.1:$PORT"
		[ "$(get "TCP:$proxy_address")" = 'Here I am.' ]
		proxy_net heal
		[ "$(get "TCP:127.0.0.1:${proxy_ports[web]}")" = 'Here I am.' ]
		proxy_stop web
		[ "${!proxy_ports[*]} $(proxy_net nodes)" = 'other other' ]
		mkdir elsewhere && cd elsewhere
		proxy_start file "localhost:$PORT" unix:door
		[ "$(get UNIX:door)" = 'Here I am.' ]
		proxy_stop
		[ ! -e door ]
		proxy_start web "localhost:$PORT"
	}
	@ test "a cluster" {
		cluster_start 1 raft-node --volatile
		proxy_start store "$FAULTLINE_SERVER"
		proxy_net link 'client<>store' chunk=1
		client -s "$proxy_address" put x 1
		[ "$(client get x) $(net nodes)" = '1 n1' ]
	}
	.
	suites "PORT=$port" web
	assert_all_passed
}

@test "a failed test prints the proxies and their faults, and leaves no process" {
	suite wrong <<-'.'
	setup() {
		cd "$BATS_TEST_TMPDIR"
	}
	@ test "fails" {
		proxy_start web "localhost:$PORT"
		proxy_net crash web
		false
	}
	@ test "misuse" {
		proxy_net heal || run proxy_start web "localhost:$PORT"
		echo "$output"
		proxy_start web || proxy_start web localhost
	}
	.
	suites "PORT=$port" FAULTLINE_SEED=7 wrong
	assert_failure
	assert_line '# faultline: the proxies (FAULTLINE_SEED=7), their active faults, and their log:'
	assert_line '#   {"type":"crash","id":1,"node":"web"}'
	assert_line '# faultline: proxy_net: there is no proxy: call proxy_start first'
	assert_line --partial 'proxy_start must be called by the test itself'
	assert_line '# faultline: usage: proxy_start NAME SERVER [LISTEN]'
	assert_line --partial "kv: cannot proxy: 'localhost': must be HOST:PORT"
	assert_nothing_left
}
