#!/usr/bin/env bats
# hashring: the lists of servers for carbon and mcrouter, whose configurations it does not read.
# bats file_tags=tool:hashring,tier:quick
# inputs: hashring

load ../lib/setup

@test "mcrouter's configuration gets its own error, on one line, on several and with comments" {
	pools='"pools" : {"main": {"servers": ["a:1", "b:1"]}}'
	for text in "{$pools}" "{\n$pools\n}" "// the pools\n{\n/* one */ $pools,\n}"; do
		printf '%b\n' "$text" >config.json
		run -3 hashring --like mcrouter -f config.json key
		assert_output --regexp "^hashring: config.json: hashring does not read mcrouter's JSON configuration"
	done
}

@test "only damaged JSON is reported as invalid" {
	echo '{"name": "route"' >nodes
	run -3 hashring --like mcrouter -f nodes key
	assert_output --partial 'nodes:1: invalid JSON'
	echo '}' >>nodes
	run -3 hashring --like dalli -f nodes key
	assert_output --partial 'the file is a JSON document'
}

@test "carbon.conf gets the advice to pass its destinations" {
	printf '%s\n' '[relay]' 'DESTINATIONS = a:2004:a, b:2004:b' >carbon.conf
	run -3 hashring --like carbon_ch -f carbon.conf key
	assert_output --partial 'pass the value of DESTINATIONS to --nodes'
	run -0 hashring -a carbon_ch -n 'a:2004:a, b:2004:b' key
}

@test "carbon refuses malformed destinations, weights and a repeated instance of a host" {
	for nodes in a:1,a:2 a:1:x,a:2:x a:x a: :1 '[::1' '[::1]x' "a'b:1" a:1=2; do
		run -2 hashring -a carbon_ch -n "$nodes" key
		assert_output --partial 'HOST[:PORT[:INSTANCE]]'
	done
}

@test "carbon stores one replica per host, unless the nodes have zones" {
	run -0 hashring -a carbon_ch -n g:1:a,g:2:b -r 2 key
	assert_line --partial 'each key gets only 1: carbon stores one replica per host'
	assert_line --regexp $'^key\tg:.:.$'
	printf '%s\n' 'g:1:a 1 a' 'g:2:b 1 b' >nodes
	run -0 hashring -a carbon_ch -f nodes -r 2 key
	assert_output --regexp $'^key\tg:.:.,g:.:.$'
}

@test "--bound limits the load if carbon has fewer hosts than replicas" {
	run -0 hashring -a carbon_ch -n g:1:a,g:2:b -r 2 --bound 1.02 --stats {1..100}
	assert_line --partial '"max_over_mean":1.0200,'
	refute_output --partial 'raise --bound'
}
