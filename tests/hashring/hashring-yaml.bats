#!/usr/bin/env bats
# hashring's YAML parser: the syntax of twemproxy's file, and the limits of both YAML readers.
# bats file_tags=tool:hashring,tier:quick,sanitized-only
# inputs: hashring

# shellcheck disable=SC2154 # bats sets stderr

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	seq -f 'key:%g' 300 >keys
}

# refused WHY: both readers refuse the file `conf`.
refused() {
	for program in twemproxy envoy-ring; do
		run hashring --like "$program" -f conf k
		assert_failure 3
		assert_output --regexp "^hashring: conf$1"
	done
}

repeat() {
	awk -v n="$1" -v text="$2" 'BEGIN { while (n--) printf text, n }'
}

@test "twemproxy: a pool is read in every YAML style, and so is a list of servers" {
	hashring -a twemproxy -n a:1=2,b:1 <keys >want
	while IFS= read -r text; do
		printf '%b\n' "$text" >conf
		run --separate-stderr hashring --like twemproxy -f conf <keys
		[ "$output" = "$(<want)" ] || fail "$text: $stderr"
	done <<-'END'
		p:\n  servers:\n  - a:1:2\n  - 'b:1:1'\t# comment
		"p" :\n  "hash":\n    "fnv1a\\x5f64"\n  servers:\n  -\n    a:1:2\n  - >-\n    b:1:1
		---\np: {servers: ["a:1:2", "b:1:1"]}\n...
		{"\\ud83d\\ude00": {"servers": ["a:1:2", "b:1:1"]}}
		p:\r\n\tservers: # caf\351\r\n\t\t- a:1:2\r\n\t\t- b:1:1\r
		  hash: fnv1a_64\n  servers:\n  - a:1:2\n  - b:1:1
		p:1:\n  servers: [a:1:2, b:1:1]
		servers:\n- a:1:2\n- b:1:1
		# list\na:1:2\n  - "b:1:1"
	END
}

@test "twemproxy: hash_tag may be {} without quotes, and an unknown setting causes a warning" {
	printf 'p:\n  hash_tag: {}\n  hash_tags: x\n  servers: [a:1:1, b:1:1]\n' >conf
	run --separate-stderr hashring --like twemproxy -f conf < <(sed 's/.*/x{&}/' keys)
	assert_regex "$stderr" "conf:3: 'hash_tags' is not a setting of twemproxy"
	assert_equal "$(cut -f 2 <<<"$output")" "$(hashring -a twemproxy -n a:1,b:1 <keys | cut -f 2)"
}

@test "twemproxy: a pool that is not valid YAML is read line by line, with a warning" {
	printf 'p:\n  hash: md5\n  servers: [a:1:2, b:1:1]\n' >conf
	hashring --like twemproxy -f conf <keys >want
	for line in '  redis_auth: ****' '  redis_auth: *x' '  listen: {{ ip }}:22121' '  listen: [::1]:22121' $'\ttimeout: 1' '   timeout: 1'; do
		printf 'q:\n  servers:\n  - c:1:1\np:\n  hash: "md5"\n%s\n  servers:\n  - a:1:2\n  - "b:1:1"\nr:\n  hash: crc16\n' "$line" >conf
		run -0 --separate-stderr hashring --like twemproxy -f conf --section p <keys
		assert_output "$(<want)"
		assert_regex "$stderr" 'conf:6: invalid YAML.*twemproxy would refuse this file.*pool p, hash md5: 2 servers'
	done
}

@test "twemproxy: servers that YAML would join into one are read line by line, with a warning" {
	for servers in '- a:1:2 x\n   - b:1:1 y' 'a:1:2 x\n  b:1:1 y'; do
		printf 'p:\n servers:\n  %b\n' "$servers" >conf
		run -0 --separate-stderr hashring --like twemproxy -f conf <keys
		assert_output "$(hashring -a twemproxy -n x=2,y <keys)"
		assert_regex "$stderr" 'conf:3: invalid server .*twemproxy would refuse'
	done
}

@test "a syntax error is reported with its line" {
	printf 'p:\n  servers:\n  - a:1:1\n q:\n' >conf
	refused ':4: invalid YAML in column 2: '
	printf 'p:\n  a: &x [*x]\n' >conf
	refused ":2: invalid YAML: the alias '\\*x'"
	printf 'p:\n  a: \377\n' >conf
	refused ':2: invalid YAML: .*UTF-8'
}

@test "YAML beyond the limits is refused" {
	{ echo 'p:'; repeat 100000 ' ['; } >conf
	refused ':2: the YAML is nested more than 64 levels deep'
	{ echo 'a0: &a0 [x]'; for i in {1..70}; do echo "a$i: &a$i [*a$((i - 1))]"; done; } >conf
	refused ':64: the YAML is nested more than 64 levels deep'
	{ echo 'a0: &a0 [x]'; for i in {1..40}; do echo "a$i: &a$i [*a$((i - 1)), *a$((i - 1))]"; done; } >conf
	refused ':19: the YAML has more than 1500000 keys and values'
	{ echo 'a: ['; head -c 2600000 /dev/zero | tr '\0' ,; } >conf
	refused ': the YAML has more than 1500000 keys and values'
	{ echo "a: &a $(repeat 10000 xxxxxxxxxx)"; echo "b: [$(repeat 400 '*a,')]"; } >conf
	refused ':2: the YAML has more than 32 MiB of text'
	repeat 100 '%%TAG !t%d! x\n' >conf
	refused ': the YAML has more than 64 %TAG directives'
	echo "{lb_policy: MAGLEV, a: &a {lb_endpoints: [$(repeat 1000 '{},')]}, load_assignment: {endpoints: [$(repeat 101 '*a,')]}}" >conf
	run -3 hashring --like envoy-maglev -f conf k
	assert_output --partial 'more than 100000 endpoints'
}
