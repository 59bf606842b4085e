#!/usr/bin/env bats
# hashring --like: nodes as other programs' configurations have them.  tests/hashring/hashring.bats asks those programs.
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring tests/fixtures/data/haproxy.answers tests/tools/terminal

# shellcheck disable=SC2016,SC2154 # configurations have dollars and quotes of their own; bats sets stderr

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

# understood FILE SAID OPTION ...: --like with these options gives what hashring gives with the arguments in ${same[@]}.
understood() {
	run --separate-stderr hashring -f "$1" "${@:3}" <keys
	assert_success
	assert_equal "$stderr" "hashring: $1: $2"
	assert_equal "$output" "$(hashring "${same[@]}" <keys 2>/dev/null)"
}

# refuses FILE WHY OPTION ...
refuses() {
	run hashring -f "$1" "${@:3}" k
	assert_failure 3
	assert_output "hashring: $1$2"
}

nginx_conf() {
	cat >nginx.conf <<-'END'
		user www;   # { not a block
		http {
			log_format main '$remote_addr; { "a" }';
			upstream plain { server 10.9.9.9; least_conn; }
			upstream cache {
				hash "${scheme}$request_uri" consistent;
				server 10.0.0.1:80 weight=2
					max_fails=3 fail_timeout=30s;
				server unix:/run/a.sock; server 10.0.0.3:80 down;
				server spare.example.org backup;
				keepalive 16;
			}
			server { listen 80; location / { proxy_pass http://cache; } }
		}
	END
}

@test "nginx: the upstream with a consistent hash is found in a whole nginx.conf; who is down or a backup is left out" {
	nginx_conf
	same=(-a nginx -n '10.0.0.1:80=2,unix:/run/a.sock')
	understood nginx.conf 'upstream cache, hash ${scheme}$request_uri consistent: 4 servers, 2 of them down or backup' --like nginx
}

@test "nginx: lines of servers alone will do" {
	printf 'server 10.0.0.1:80 weight=15 max_fails=0;\nserver 10.0.0.2:80;\n' >servers
	same=(-a nginx -n '10.0.0.1:80=15,10.0.0.2:80')
	understood servers 'nginx: 2 servers' --like nginx
	refuses servers ":1: expected NAME [WEIGHT [ZONE]], but the line starts with 'server'; to read a program's own configuration, use --like nginx" -a nginx
}

@test "nginx: --section says which of several; without it their names are told" {
	nginx_conf
	refuses nginx.conf ":4: upstream 'plain' is not supported: hashring reads only upstreams with \`hash KEY [consistent]\`" --like nginx --section plain
	refuses nginx.conf ": no upstream 'other' with \`hash KEY [consistent]\`" --like nginx --section other
	sed -i 's/least_conn;/hash $uri consistent;/' nginx.conf
	refuses nginx.conf ": more than one upstream with \`hash KEY consistent\` (plain, cache): choose one with --section NAME" --like nginx
	run --separate-stderr hashring --like nginx -f nginx.conf --section plain k
	assert_output 'k	10.9.9.9'
}

@test "nginx: an invalid server line is refused with its line number" {
	nginx_conf
	sed 's/ down/ dwon/' nginx.conf >bad
	refuses bad ":9: unknown server parameter 'dwon': did you mean 'down'?" --like nginx
	sed 's/weight=2/weight=0/' nginx.conf >bad
	refuses bad ":7: the weight '0' is not a whole number from 1 to 1000000" --like nginx
	printf 'server 10.0.0.1:80;\nserver 10.0.0.2:80\n' >bad
	refuses bad ":2: 'server' does not end with ';'" --like nginx
	printf 'server 10.0.0.1:80\nserver 10.0.0.2:80;\n' >bad
	refuses bad ":1: missing ';' before the next 'server'" --like nginx
	printf 'server a%s;\n' "$(printf ' weight=2%.0s' {1..126})" >bad
	refuses bad ":1: 'server' has more than 125 parameters" --like nginx
}

haproxy_cfg() {
	cat >haproxy.cfg <<-'END'
		defaults
			mode http
			balance url_param id
			default-server inter 2s weight 3
		frontend all
			bind :80
			default_backend cache
		backend other
			server x 10.9.9.9:80
		backend cache
			hash-type consistent
			server a 10.0.0.1:80 check cookie backup
			server b 10.0.0.2:80 weight 1
			server c 10.0.0.3:80 disabled
			server d 10.0.0.4:80 backup
	END
}

@test "haproxy: the backend with consistent hashing is found, its defaults too, and who is disabled or a backup keeps its place" {
	haproxy_cfg
	same=(-a haproxy-avalanche -n 'a=3,b,c=0,d=0')
	said='backend cache, balance url_param, hash-type consistent'
	understood haproxy.cfg "$said: 4 servers, 2 of them down or backup" --like haproxy
	sed -i 's/hash-type consistent/& sdbm/' haproxy.cfg
	same=(-a haproxy -n 'a=3,b,c=0,d=0')
	understood haproxy.cfg "$said sdbm: 4 servers, 2 of them down or backup" --like haproxy
}

# Answers of HAProxy 2.6 and, with hash-key, 3.4.
@test "haproxy: ids, hash keys and functions decide as they do there" {
	while IFS='|' read -r type servers owners; do
		printf 'backend b\n balance hdr(x)\n hash-type consistent%s\n%b\n' "$type" "$servers" >haproxy.cfg
		run --separate-stderr hashring --like haproxy -f haproxy.cfg k1 k2 k3 k4 k5 k6 k7 k8
		assert_equal "$(cut -f2 <<<"$output" | paste -sd ' ')" "$owners"
	done <"$BATS_TEST_DIRNAME/../fixtures/data/haproxy.answers"
}

@test "haproxy: defaults of any name, default-server from where it stands, and refusal of invalid lines" {
	cat >haproxy.cfg <<-'END'
		defaults base
			mode http
			balance url_param id
			default-server weight 30
		defaults two from base
			timeout client 5s
		frontend f
			bind :80
		backend b from base
			hash-type consistent
			server a 10.0.0.1:80
			default-server weight 2
			server c 10.0.0.2:80
	END
	same=(-a haproxy-avalanche -n 'a=30,c=2')
	understood haproxy.cfg 'backend b, balance url_param, hash-type consistent: 2 servers' --like haproxy
	while IFS='|' read -r from to why; do
		sed "s/$from/$to/" haproxy.cfg >bad
		refuses bad "$why" --like haproxy
	done <<-'END'
		server c|srever c|:13: unknown keyword 'srever': did you mean 'server'?
		10.0.0.2:80|& wieght 3|:13: unknown server parameter 'wieght': did you mean 'weight'?
		10.0.0.2:80|& weight "$W"|:13: weight '$W' is not a whole number from 0 to 256: replace the variable with its value
		default-server weight 2|.if 0|:12: '.if' has no matching '.endif'
		server c|server "c-$N"|:13: the server name c-$N contains a variable or quotes: replace it with the plain name
		from base$|from none|:9: backend 'b' inherits the defaults 'none', which are not defined above it: concatenate all configuration files
		hash-type consistent|option redispatch|:9: backend 'b' is not supported: hashring reads only backends with `hash-type consistent` and a hashing `balance` algorithm
	END
}

@test "haproxy: balance source takes addresses alone, and balance uri a key up to its question mark" {
	printf 'balance source\nhash-type consistent\nserver a 10.0.0.1:80\nserver b 10.0.0.2:80\n' >servers
	run --separate-stderr hashring --like haproxy -f servers 192.0.2.1 2001:db8::1
	assert_success
	run hashring --like haproxy -f servers 192.0.2.1 www
	assert_failure 3
	assert_line 'hashring: operand:2: the key is not an IP address, but this configuration hashes IP addresses'
	run hashring --like haproxy -f servers --explain www
	assert_failure 3
	printf 'balance uri\nhash-type consistent\nserver a 10.0.0.1:80\nserver b 10.0.0.2:80\n' >servers
	for i in {1..9}; do
		owners=$(hashring --like haproxy -f servers "/$i" "/$i?a" "/$i?b" 2>/dev/null | cut -f2 | uniq | wc -l)
		assert_equal "$owners" 1
	done
}

# owners_of LIKE BALANCE KEY ...: the owners by a backend with that line, or by an upstream with that key.
owners_of() {
	if [ "$1" = nginx ]; then
		printf 'upstream u { hash %s consistent;\n' "$2" >servers
		printf 'server 10.0.0.%d:80;\n' {1..9} >>servers
		echo '}' >>servers
	else
		printf 'backend b\nmode http\nbalance %s\nhash-type consistent\n' "$2" >servers
		printf 'server s%d 10.0.0.%d:80\n' {1..9}{,} >>servers
	fi
	hashring --like "$1" -f servers "${@:3}" 2>/dev/null | cut -f2 | paste -sd ' '
}

@test "haproxy: of a header it hashes a value, of a URI what balance says" {
	while IFS='|' read -r balance given hashed; do
		assert_equal "$(owners_of haproxy "$balance" "$given")" "$(owners_of haproxy 'url_param k' "$hashed")"
	done <<-'END'
		hdr(User-Agent)|Mozilla/5.0 (X11, like Gecko) Firefox|Mozilla/5.0 (X11
		hdr(x)| "a,b" , c|"a,b"
		hash hdr(x)|a, b ,"c,d"|"c,d"
		hash req.fhdr(x)|a,b|a,b
		uri|/a/b/c?d|/a/b/c
		uri whole|/a/b/c?d|/a/b/c?d
		uri depth 2|/a/b/c?d|/a/b
		uri len 4|/a/b/c?d|/a/b
		uri path-only|http://example.org/a?b|/a
	END
	refute [ "$(owners_of haproxy 'hash src' 192.0.2.{1..9})" = "$(owners_of haproxy 'url_param k' 192.0.2.{1..9})" ]
	for balance in 'hash var(txn.x)' 'hash hdr(x),crc32' 'hdr(host) use_domain_only' 'uri deep 2'; do
		assert_equal "$(owners_of haproxy "$balance" k)" ''
	done
}

@test "haproxy: a backup that is enabled is a backup; a comment begins anywhere" {
	printf 'hash-type consistent#x\nserver a h:1 backup enabled\nserver b h:2 disabled no-backup\nserver c h:3 weight 2#0\nserver d h:4\n' >servers
	same=(-a haproxy-avalanche -n 'a=0,b=0,c=2,d')
	understood servers 'haproxy-avalanche: 4 servers, 2 of them down or backup' --like haproxy
}

@test "nginx: of an address it may hash the bytes; of a server that is there twice the greater weight counts" {
	servers=$(printf '10.0.0.%d:80,' {1..9})
	owner=$(printf '\xc0\x01\x02\x03\n' | hashring -a nginx -n "${servers%,}" | cut -f2)
	assert_equal "$(owners_of nginx '$binary_remote_addr' 192.1.2.3)" "$owner"
	assert_equal "$(owners_of nginx '$binary_remote_addr' www)" ''
	assert_equal "$(owners_of nginx '$binary_remote_addr$uri' 192.1.2.3)" ''
	printf 'server a;\nserver b;\nserver a weight=5 down;\nserver b backup weight=3;\n' >servers
	same=(-a nginx -n 'a=5,b')
	understood servers 'nginx: 2 servers' --like nginx
}

@test "nginx: a backslash before a quote is one of the text, and two are not" {
	nginx_conf
	printf 'map $uri $r { default "C:\\\\www\\\\"; "a\\"b}" 1; }\n' | cat - nginx.conf >whole.conf
	same=(-a nginx -n '10.0.0.1:80=2,unix:/run/a.sock')
	understood whole.conf 'upstream cache, hash ${scheme}$request_uri consistent: 4 servers, 2 of them down or backup' --like nginx
}

@test "haproxy: --bound is its hash-balance-factor: a full server hands on to the next on the circle" {
	printf 'hash-type consistent\nhash-balance-factor 125\nserver a 10.0.0.1:80\nserver b 10.0.0.2:80 weight 2\n' >servers
	hashring --like haproxy -f servers --bound 1.25 <keys 2>said >bound
	assert_regex "$(cat said)" "^hashring: servers:2: 'hash-balance-factor' .* --bound 1.25 "
	# Of the first n keys no server ever has more than its places.
	awk -F '\t' '{ n[$2]++; all = int((NR * 125 + 99) / 100)
		if (n["a"] > all / 3 + 1 || n["b"] > all * 2 / 3 + 1) exit 1 }' bound
	assert_equal "$(wc -l <bound)" 300
}

@test "haproxy: on a terminal -a says which line of the configuration it is" {
	run "$BATS_TEST_DIRNAME/../tools/terminal" --columns 200 'hashring -a haproxy -n a,b k'
	assert_line --partial 'hashring: use -a haproxy for `hash-type consistent sdbm` and -a haproxy-avalanche for `hash-type consistent`'
	run hashring -a haproxy -n a,b k
	refute_output --partial 'hash-type'
}

twemproxy_yml() {
	cat >nutcracker.yml <<-'END'
		alpha:
		  listen: 127.0.0.1:22121
		  hash: md5
		  hash_tag: "{}"
		  servers:
		   - 10.0.0.1:11211:1
		   - 10.0.0.2:11212:2 cache:11211   # a name of its own
		beta:
		  listen: 127.0.0.1:22122
		  distribution: modula
		  servers:
		  - 10.0.0.1:6379:1
		  - 10.0.0.2:6379:1
	END
}

@test "twemproxy: a pool is found in its YAML, with hash, hash_tag and distribution" {
	twemproxy_yml
	run hashring --like twemproxy -f nutcracker.yml k
	assert_failure 3
	assert_output 'hashring: nutcracker.yml: more than one pool (alpha, beta): choose one with --section NAME'
	run hashring --like twemproxy -f nutcracker.yml --section alpha 'a{user:1}' 'user:1' '{user:1}b'
	assert_line --index 0 'hashring: nutcracker.yml: pool alpha, hash md5, hash_tag {}: 2 servers'
	assert_equal "$(cut -f2 <<<"${output#*$'\n'}" | uniq | wc -l)" 1
	same=(-a twemproxy-modula -n '10.0.0.1:6379,10.0.0.2:6379')
	understood nutcracker.yml 'pool beta, distribution modula: 2 servers' --like twemproxy --section beta
	sed 's/modula/random/' nutcracker.yml >random
	refuses random ":10: distribution 'random' sends each request to a random server, so keys have no owner" --like twemproxy --section beta
	sed 's/md5/md6/' nutcracker.yml >bad
	refuses bad ":3: unknown hash 'md6': twemproxy has one_at_a_time, md5, crc16, crc32, crc32a, fnv1_64, fnv1a_64, fnv1_32, fnv1a_32, hsieh, murmur and jenkins" --like twemproxy --section alpha
}

@test "twemproxy: port 11211 is dropped from an address, and not from a server's own name" {
	printf 'p:\n  hash: md5\n  servers:\n  - x:11211:1\n  - y:80:1\n' >addresses
	assert_equal "$(hashring --like twemproxy -f addresses <keys)" "$(hashring -a libmemcached -n x:11211,y:80 <keys)"
	printf 'p:\n  hash: md5\n  servers:\n  - 10.0.0.1:80:1 x:11211\n  - 10.0.0.2:80:1 y:80\n' >names
	assert_equal "$(hashring --like twemproxy -f names <keys)" "$(hashring -a ketama -n x:11211,y:80 <keys)"
	refute [ "$(hashring --like twemproxy -f names <keys)" = "$(hashring --like twemproxy -f addresses <keys)" ]
}

@test "host:port:weight is read by --like, and refused where it would pass for a name" {
	for layout in libmemcached twemproxy dalli nginx ketama spymemcached gomemcache envoy-ring; do
		same=(-a "$layout" -n '10.0.0.1:80=2,10.0.0.2:80,[::1]:80=3')
		run --separate-stderr hashring --like "$layout" -n '10.0.0.1:80:2,10.0.0.2:80:1,[::1]:80:3' <keys
		assert_success
		assert_equal "$output" "$(hashring "${same[@]}" <keys)"
		run hashring -a "$layout" -n 10.0.0.1:80:2 k
		assert_failure 2
		assert_output "hashring: --nodes: '10.0.0.1:80:2' ends with a weight; use --like $layout to read that form"
	done
	run hashring -a uhashring -n 10.0.0.1:80:2 k
	assert_output 'k	10.0.0.1:80:2'
}

@test "what is not a valid server for a layout is refused, and no other server in its place" {
	for server in udp:a:11211 a: a:x a:011211 a:0 a:99999 unix:/run/a memcached://10.0.0.1:11211 '["a"'; do
		run hashring -a libmemcached -n "$server" k
		assert_failure 2
		assert_output "hashring: --nodes: '$server' is not a valid server for libmemcached; expected HOST, HOST:PORT or the path of a socket"
	done
	assert_equal "$(hashring --like libmemcached -n '10.0.0.1:80/?2,10.0.0.2:80/?1' <keys)" \
		"$(hashring -a libmemcached -n '10.0.0.1:80=2,10.0.0.2:80' <keys)"
	assert_equal "$(hashring --like dalli -n /run/a:2,/run/b <keys)" "$(hashring -a dalli -n /run/a=2,/run/b <keys)"
	run hashring -a spymemcached -n cache1:11211,10.0.0.1:11211 k
	assert_line --index 0 "hashring: spymemcached hashes a server as HOST/ADDRESS:PORT; write 'cache1:11211' in that form to get its owners"
}

# Dalli 3.0.6 sends a key of 251 bytes as its first 212 and an MD5, and places that.
@test "dalli: a key that is too long for memcached goes where dalli's shortened one goes" {
	run --separate-stderr hashring -a dalli -n a,b:11211,c:11212 "$(printf 'a%.0s' {1..251})"
	assert_equal "${output##*$'\t'}" a
	# Characters are counted, not bytes.
	run --separate-stderr hashring -a dalli -n a,b,c,d,e,f,g "é$(printf 'k%.0s' {1..251})"
	assert_equal "${output##*$'\t'}" c
	run --separate-stderr hashring -a dalli -n a,b,c,d,e,f,g "$(printf 'é%.0s' {1..200})"
	assert_equal "${output##*$'\t'}" e
}

@test "weight 0 drains with -a, said once where the program itself does not; --like takes it as the program" {
	run --separate-stderr hashring -a libmemcached -n a,b,c=0 <keys
	assert_equal "$stderr" 'hashring: a node of weight 0 gets no keys here, but libmemcached itself treats it as 1; use --like libmemcached to do the same'
	refute_line --partial $'\tc'
	for layout in libmemcached node-hashring; do
		run --separate-stderr hashring --like $layout -n a,b=2,c=0 <keys
		assert_equal "$output" "$(hashring -a $layout -n a,b=2,c <keys)"
	done
	for layout in nginx twemproxy ketama; do
		run hashring --like $layout -n a,b=0 k
		assert_failure 2
		assert_output "hashring: --nodes: 'b' has weight 0, which $layout refuses"
	done
	# One server more: the others get more points.
	run --separate-stderr hashring --like uhashring -n a,b=2,c=0 <keys
	refute [ "$output" = "$(hashring -a uhashring -n a,b=2,c=0 <keys 2>/dev/null)" ]
	for layout in haproxy redis uhashring-default; do
		run --separate-stderr hashring -a $layout -n a,b,c=0 k
		assert_equal "$stderr" ''
	done
}

@test "sockets and IPv6 addresses are hashed as the clients do" {
	assert_equal "$(hashring -a libmemcached -n '[2001:db8::1]:11212,[::2]' <keys | sed 's/[][]//g')" \
		"$(hashring -a libmemcached -n 2001:db8::1:11212,::2:11211 <keys | sed 's/:11211$//')"
	# libmemcached: port 0 behind the path
	assert_equal "$(hashring -a libmemcached -n /run/a,/run/b <keys)" \
		"$(hashring -a node-hashring -n /run/a:0,/run/b:0 <keys | sed 's/:0$//')"
}

# What `nodetool ring` prints: two data centres, the second token of each node in another place.
ring_txt() {
	cat >ring.txt <<-'END'

		Datacenter: dc1
		==========
		Address   Rack  Status State   Load       Owns    Token
		                                                  9000000000000000000
		10.0.0.1  r1    Up     Normal  103.5 KiB  50.00%  -9000000000000000000
		10.0.0.2  r1    Up     Normal  ?          50.00%  -3000000000000000000
		10.0.0.1  r1    Up     Normal  103.5 KiB  50.00%  3000000000000000000
		10.0.0.3  r2    Down   Normal  103.5 KiB  50.00%  9000000000000000000
		10.0.0.9  r2    Up     Joining 103.5 KiB  50.00%  4

		Datacenter: dc2
		==========
		Address   Rack  Status State   Load       Owns    Token
		                                                  0
		10.0.1.1  r1    Up     Normal  103.5 KiB  100.00% 0
		  Warning: "nodetool ring" is used to output all the tokens of a node.
	END
}

@test "cassandra: nodetool ring gives nodes and tokens; replicas by SimpleStrategy and by data centres" {
	ring_txt
	# The token of 123 is -7468325962851647638.
	run --separate-stderr hashring --like cassandra -f ring.txt 123
	assert_output '123	10.0.0.2'
	assert_equal "$stderr" 'hashring: ring.txt: nodetool ring, 2 data centres, 5 tokens: 4 servers'
	run --separate-stderr hashring --like cassandra -f ring.txt -r 3 123
	assert_output '123	10.0.0.2,10.0.1.1,10.0.0.1'
	for map in dc1:2,dc2:3 "{'class': 'NetworkTopologyStrategy', 'dc1': '2', 'dc2': '3'}"; do
		run --separate-stderr hashring --like cassandra -f ring.txt --replication "$map" 123
		assert_output '123	10.0.0.2,10.0.1.1,10.0.0.3'
	done
	run --separate-stderr hashring --like cassandra -f ring.txt --replication "{'class': 'SimpleStrategy', 'replication_factor': 2}" 123
	assert_output '123	10.0.0.2,10.0.1.1'
	run --separate-stderr hashring --like cassandra -f ring.txt --replication dc2:1 123
	assert_output '123	10.0.1.1'
	run hashring --like cassandra -f ring.txt --replication dc3:1 123
	assert_failure 2
	assert_line --index 1 "hashring: --replication: no node is in the data centre 'dc3'"
}

@test "cassandra: racks and data centres have names of any kind, and a text that was cut off is refused" {
	ring_txt
	sed -i 's/dc1/DC 1/; s/r2    Down/rack, datacenter-3Down/; s/  r1    Up     Normal  ?/  #1 Up Up     Normal  ?/' ring.txt
	run --separate-stderr hashring --like cassandra -f ring.txt --replication "{'class': 'NetworkTopologyStrategy', 'DC 1': 3}" 123
	assert_output '123	10.0.0.2,10.0.0.1,10.0.0.3'
	run --separate-stderr hashring --like cassandra -f ring.txt --explain 123
	assert_line 'node       10.0.0.2 (weight 1, zone DC_1/#1_Up)'
	head -n 8 ring.txt >cut.txt
	refuses cut.txt ":8: data centre 'DC 1' ends before its last token: the output of \`nodetool ring\` is truncated" --like cassandra
	printf 'Datacenter: a\n|/ State=Normal\n' >status.txt
	refuses status.txt ":2: this is the output of \`nodetool status\`, which has no tokens: use \`nodetool ring\`" --like cassandra
}

@test "cassandra: a ring of another partitioner is refused with that cause" {
	for token in 85070591730234615865843651857942052864 6a6b ff00 0040 'Token(bytes[00])'; do
		printf '%s\n' 'Datacenter: dc1' "$token" '10.0.0.1 r1 Up Normal 1 KiB 50% 0' "10.0.0.2 r1 Up Normal 1 KiB 50% $token" >ring.txt
		run -3 hashring --like cassandra -f ring.txt key
		assert_output --regexp '^hashring: ring.txt:4: the token .* only Murmur3Partitioner is supported$'
	done
}

@test "cassandra: a keyspace with tablets gets a warning" {
	ring_txt
	statement="CREATE KEYSPACE tablets WITH replication = {'class': 'NetworkTopologyStrategy', 'dc2': '1'}"
	for option in "tablets = {'enabled': true}" "TABLETS={'initial':8}" "tablets = { 'initial': 0, 'enabled': 'true' }"; do
		run -0 hashring --like cassandra -f ring.txt --replication "DESCRIBE tablets; $statement AND $option;" 123
		assert_line --partial 'the keyspace has tablets'
	done
	for option in 'durable_writes = true' "tablets = {'enabled': false}" $'tablets = {\r\n enabled:FALSE\r\n}' \
		'durable_writes = true; CREATE TABLE t WITH tablets = {}'; do
		run -0 hashring --like cassandra -f ring.txt --replication "$statement AND $option;" 123
		refute_output --partial tablets
	done
	run -0 hashring --like cassandra -f ring.txt --replication "WITH tablets = {'enabled': false} AND replication = {'dc2': 1}" 123
	assert_line '123	10.0.1.1'
}

@test "cassandra: a strategy that is neither is refused, and the whole statement is taken" {
	ring_txt
	run --separate-stderr hashring --like cassandra -f ring.txt \
		--replication "CREATE KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'dc2': '1'} AND durable_writes = true;" 123
	assert_output '123	10.0.1.1'
	while IFS='|' read -r map why; do
		run hashring --like cassandra -f ring.txt --replication "$map" 123
		assert_failure 2
		assert_line --index 1 --partial "--replication: $why"
	done <<-'END'
		{'class': 'LocalStrategy'}|the class in '{'class': 'LocalStrategy'}' is not supported
		{'class': 'SimpleStrategy', 'dc1': 1}|SimpleStrategy takes only 'replication_factor', and not 'dc1'
		dc1:x|the replication factor 'x' is not a whole number from 0 to 255
		dc1|the replication factor 'dc1' is not a whole number from 0 to 255
		dc1:0|the replication factors in 'dc1:0' must add up to between 1 and 255
	END
}

@test "cassandra: a name may tell 16 tokens, or 256; --explain prints tokens with their sign" {
	for count in 16 256; do
		nodes=
		for node in 1 2 3; do
			tokens=
			for ((i = 0; i < count; i++)); do
				tokens+=+$(((i * 3 + node) * (9223372036854775807 / (3 * count)) * 2 - 9223372036854775807))
			done
			nodes+=,n$node@${tokens#+}
		done
		run hashring -a cassandra -n "${nodes#,}" <keys
		assert_success
		assert_equal "$(cut -f2 <<<"$output" | sort -u | xargs)" 'n1 n2 n3'
	done
	run hashring -a cassandra -n 'a@-100,b@0,c@100' --explain 123
	assert_line 'hash       0x985b2d1b0d667f6a (-7468325962851647638, 64 bits)'
	assert_line 'point      0xffffffffffffff9c (-100)'
}

@test "--diff --like compares two configurations" {
	nginx_conf
	sed 's/10.0.0.3:80 down/10.0.0.3:80/' nginx.conf >new.conf
	run --separate-stderr hashring --like nginx --diff --summary nginx.conf new.conf <keys
	assert_success
	assert_line --partial '"to":"10.0.0.3:80"'
	assert_line --partial '"excess":0'
}

@test "--diff --like sees another hash, tag or distribution" {
	printf 'p:\n  hash: md5\n  servers:\n  - a:1:1\n  - b:1:1\n' >old.yml
	for new in 's/md5/crc16/' 's/hash: md5/&\n  distribution: modula/'; do
		sed "$new" old.yml >new.yml
		moved=$(paste <(hashring --like twemproxy -f old.yml <keys) <(hashring --like twemproxy -f new.yml <keys) | awk '$2 != $4' | wc -l)
		[ "$moved" -gt 50 ]
		run --separate-stderr hashring --like twemproxy --diff old.yml new.yml <keys
		assert_equal "${#lines[@]}" "$moved"
	done
	# The hash of pymemcache holds the owner.
	seq 300 | hashring -a pymemcache --diff a:1,b:1 a:1,b:1,c:1 >moves
	assert_equal "$(cut -f 3 moves | sort -u)" c:1
}

@test "options of --like that have no use are usage errors" {
	while IFS='|' read -r why options; do
		eval "run hashring $options k"
		assert_failure 2
		assert_line --index 0 "hashring: $why"
	done <<-'END'
		--like and --algorithm exclude each other|--like nginx -a nginx -n a
		--like and --state exclude each other|--like nginx --state s -n a
		--like 'ring': --like reads other programs' nodes; select this algorithm with -a|--like ring -n a
		--section requires --file and --like with nginx, haproxy, twemproxy or Envoy|--section x -n a
		--section requires --file and --like with nginx, haproxy, twemproxy or Envoy|--like libmemcached --section x -n a
		--replication requires -a cassandra or --like cassandra; for several owners per key, use --replicas R|--replication 3 -n a
		--replication and --replicas exclude each other|-a cassandra --replication 3 -r 2 -n a
	END
}
