#!/usr/bin/env bats
# hashring: valid commands and node names that were probably meant as something else get a warning with the remedy.
# shellcheck disable=SC2154,SC2016 # `run` sets stderr; backquotes are Markdown
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
load hashring

# warns TEXT ARGUMENT...
warns() {
	run --separate-stderr hashring "${@:2}"
	assert_success
	[[ $stderr == *"$1"* ]] || fail "hashring ${*:2}: expected '$1', got '$stderr'"
}

is_silent() {
	run --separate-stderr hashring "$@"
	assert_success
	assert_equal "$*: $stderr" "$*: "
}

@test "a repeated option that does not accumulate" {
	echo x | tee one >two
	warns 'join them with a comma' -n a -n b key
	warns '-f <(cat FILE1 FILE2)' -f one -f two key
	warns 'the key is a single field' -n a -k 1 -k 2 $'x\ty'
	is_silent -f one -f one key
}

@test "a count, a file name, a range or spaces in place of a list" {
	printf 'a\nb\n' >nodes.txt
	warns "is one node named '3', not 3 nodes" -n 3 key
	warns 'seq -s, 0 11' --diff 12 16 key
	warns 'use -f nodes.txt' -n nodes.txt key
	warns 'use <nodes.txt' -n a,b nodes.txt
	warns "'node2' is used as a key" -n node1 node2 node3
	warns 'does not expand' -n 'node{1..3}' key
	warns 'does not expand' -n 'web[01-20]' key
	warns 'semicolon' -n 'a;b' key
	warns 'remove the quotes' -n '"a","b"' key
	warns 'write the list as a,b,c' -n '[a,b]' key
	warns 'write the list as a,b,c' -n '{a,b}' key
	for list in 'node{1,2}' 'node[1,2]' 'db[a:f]' 0-11; do
		warns 'does not expand' -n "$list" key
	done
	warns 'not expanded' -n '$NODES' key
	warns 'separates nothing' -n 'a|b' key
	warns 'use -f nodes.txt' -n @nodes.txt key
	warns 'use -f missing.txt' -n missing.txt key
	warns 'use -f -' -n - key
	warns 'not 3 nodes' -n 3 42
	refute_regex "$stderr" 'used as a key'
	is_silent -n 'tcp:[::1]:80,host/[1:2:3:4:5:6:7:8]:80,pod[us-east],shard[0],{a},0-11' key
	is_silent -n 3=1 key
	is_silent -n a,b -- nodes.txt
	is_silent -n 0,1,2 3
	is_silent -n '[::1]:80,[fe80::1],/run/a.sock,http://[::1]:80' key
}

@test "a misspelt file of --diff gets one warning, with remedies that work" {
	printf 'a\nb\n' | tee old >new.txt
	warns "NEW 'nwe.txt' is not an existing file" --diff old nwe.txt key
	assert_regex "$stderr" $'^[^\n]*correct the file.s name, or write nwe.txt=1 if it is a node$'
	is_silent --diff old nwe.txt=1 key
	warns "OLD 'odl' is not an existing file" --diff odl new.txt key
	warns "OLD 'odl.txt' is not an existing file" --diff odl.txt a,b key
	warns "NEW 'nodes.new' is not an existing file" --diff nodes.old nodes.new key
	warns 'omit the @' --diff a,b @new.txt key
	warns 'use <(COMMAND)' --diff a,b - key
	is_silent --diff a,b <(cat old) key
	is_silent --diff a b key
}

@test "a heading, markup or a setting in a file of nodes" {
	for line in '[caches]' '[caches:vars]' servers: '```' '```text' '~~~' --- '[' '<servers>' //old ';old' Host \
		'web[01:20].example' ansible_user=root "'a'" '<!--' '|---|' '|a|' ___ 'servers=(' 'NODES="a' '${HOST}:80' endpoint; do
		printf '%s\n' "$line" cache1 cache2 >nodes
		warns "nodes:1: '$line' is used as a node's name, but" -f nodes key
	done
	printf '%s\n' cache1 '[more]' cache2 '[rest]' >nodes
	warns "nodes:2: '[more]' is used as a node's name, but looks like a heading; remove the line or start it with #" -f nodes key
	assert_regex "$stderr" 'the first of 2 suspect names\)$'
	printf '%s\n' '[::1]' '[2001:db8::1]:80' fe80:: :: /run/a.sock 'redis://[::1]:6379' a_b-c.d é host \
		'[::]' 'amqp://a/?heartbeat=5' >nodes
	is_silent -f nodes key
}

@test "a mistake is explained even if it leads to an error on a later line" {
	printf '%s\n' '```' cache1 '```' >nodes
	run -3 hashring -f nodes key
	assert_line --index 0 --regexp '^hashring: nodes:1: .* looks like markup'
}

@test "a configuration given without --like suggests --like" {
	printf 'user www-data;\n' | tee nginx.conf >site
	run -3 hashring -a nginx -f site key
	assert_output --regexp '^hashring: site:1: .* use --like nginx$'
	run -3 hashring -f nginx.conf key
	assert_output --regexp ' use --like nginx$'
	run -3 hashring -f site key
	refute_output --partial --like
}

@test "a common name of an algorithm points to its name here" {
	run -2 hashring -n a -a rendezvous key
	assert_output --partial "rendezvous hashing is 'hrw' here"
	run -2 hashring -n a -a Rendezvous key
	assert_output --partial "'hrw'"
	run -2 hashring -n a -a ketama_weighted key
	assert_output --partial "is 'libmemcached'"
	run -2 hashring -n a -a pylibmc key
	assert_output --partial 'hashring-layouts(7)'
	run -2 hashring --like envoy -n a key
	assert_output --partial "'envoy-maglev' for MAGLEV"
}

@test "keys with CR line ends get the conversion as advice, and files of nodes need none" {
	printf 'a\rb\r' >old
	printf 'a\rb\rc\r' >new
	for options in '-n a' '-n a -k 1' '--diff old new' '-n a --line-max 2'; do
		# shellcheck disable=SC2086 # several options
		run hashring $options <new
		assert_output --partial "convert them with tr '\\r' '\\n'"
	done
	assert_equal "$(seq 99 | hashring --diff old new)" "$(seq 99 | hashring --diff a,b a,b,c)"
}

@test "the name of a client or framework as the algorithm points to the table of clients" {
	for name in django Rails laravel franz-go libketama Cache::Memcached::Fast npm-hashring enyim kafka-go; do
		run -2 hashring -n a -a "$name"
		assert_output --partial 'table of clients in hashring-layouts(7)'
	done
}

@test "--like names a Markdown fence or a C comment as the cause of an error, but only if it is the cause" {
	for program in envoy-ring envoy-maglev twemproxy nginx; do
		printf '%s\n' 'Our file:' '```yaml' 'name: web' 'lb_policy: RING_HASH' '```' >conf
		[[ $program != nginx ]] || printf '%s\n' '' '```' 'upstream u { hash k; server a; }' '```' >conf
		run -3 hashring --like $program -f conf key
		assert_line --partial 'conf:2: the line is a Markdown fence'
	done
	for comment in '// the pool' '/* the pool: web */'; do
		printf '%s\n' '{' "$comment" '"name": "web", "lb_policy": "RING_HASH"' '}' >conf
		run -3 hashring --like envoy-ring -f conf key
		assert_line --partial 'conf:2: the line has a comment with // or /*'
	done
	printf '%s\n' 'name: web' 'script: |' '  // text' '  ```' '  ```' 'lb_policy: RING_HASH' ']' >conf
	run -3 hashring --like envoy-ring -f conf key
	assert_line --partial 'conf:7: invalid YAML'
}

@test "markup around a compact or indented Envoy cluster is an error, and is not read as nodes" {
	local cluster='{"name":"web","lb_policy":"RING_HASH","load_assignment":{"endpoints":[{"lb_endpoints":[{"endpoint":'
	cluster+='{"address":{"socket_address":{"address":"10.0.0.1","port_value":80}}}}]}]}}'
	printf '%s\n' '```json' "$cluster" '```' >conf
	run -3 hashring --like envoy-ring -f conf key
	assert_output --partial 'conf:1: the line is a Markdown fence'
	printf '%s\n' '1. Our file:' '' '   ```json' "   $cluster" '   ```' >conf
	run -3 hashring --like envoy-ring -f conf key
	assert_output --partial 'conf:3: the line is a Markdown fence'
	for text in $'//pool\n'"$cluster" "${cluster/80/$'80// http\n'}"; do
		echo "$text" >conf
		run -3 hashring --like envoy-ring -f conf key
		assert_output --partial 'conf:1: the line has a comment'
	done
}
