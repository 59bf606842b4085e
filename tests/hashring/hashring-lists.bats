#!/usr/bin/env bats
# hashring: the lists of servers for carbon and mcrouter, whose configurations it does not read.
# bats file_tags=tool:hashring,tier:quick,sanitized-only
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

@test "a list may continue on indented lines, but a line break is not a comma" {
	hashring -a carbon_ch -n a:2004:a,b:2004:b,c:2004:c {1..20} >expected
	hashring -a carbon_ch -n $'#z,\n  a:2004:a,\r\n# d:2004:d,\n  ; e\n\tb:2004:b\n  , c:2004:c\n# y' {1..20} | cmp - expected
	run -0 hashring --diff $'a=2,\n b' $'a=2\n,b\n' {1..20}
	assert_output ''
	run -2 hashring -n $'a,b\nc' key
	assert_output "hashring: --nodes: a line break does not separate nodes; put a comma after 'b'"
}

@test "nodes in the style of carbon-c-relay get a warning that names it" {
	for nodes in a:2003,b:2003 a:2003:x,b:2003 a:2003:x,b:2003:x '[::1]:2003,[::2]:2003' a:2003=1,b:2003=0; do
		run -0 hashring -a fnv1a_ch -n "$nodes" key
		assert_output --partial carbon-c-relay
	done
	run -0 hashring -a fnv1a_ch --diff a:1:x,b:1:y a:1:x,b:1:y,c:1 key
	assert_output --partial "'c:1' has no instance"
	for nodes in fnv1a_ch/a:2003,a:2103 carbon_ch/a:2003=x,b:2003=y 'carbon_ch/[::1]:2003=x' carbon_ch/a.example=x; do
		run -2 hashring -a "${nodes%/*}" -n "${nodes#*/}" key
		assert_output --partial carbon-c-relay
	done
	printf '%s\n' 'cluster main' '  carbon_ch' '    a:2003' '    b:2003' ';' >relay.conf
	run -3 hashring --like carbon_ch -f relay.conf key
	assert_output --partial "carbon-c-relay's configuration"
	printf '%s\n' '# cluster main carbon_ch;' 'a:2004:a # was a:2003=a' 'cluster 1 dc=east' >nodes
	run -0 hashring -a carbon_ch -f nodes key
	refute_output --partial hashring:
	for nodes in fnv1a_ch/{a:2004,'a:2004:100,b:2004:200,c:2004:200=0','[::1]:2004:x,[::2]:2004:y'} carbon_ch/a:2004,b:2004 ring/a:2003=1; do
		run -0 hashring -a "${nodes%/*}" -n "${nodes#*/}" key
		refute_output --partial hashring:
	done
}

@test "carbon-c-relay's names get no advice to use another layout" {
	for name in jump_fnv1a_ch jump_ch carbon-c-relay; do
		run -2 hashring -a $name -n a key
		assert_output --partial 'has no layout here'
		refute_output --partial "use '"
	done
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
