#!/usr/bin/env bats
# hashring --like haproxy and nginx: warnings about directives that change the owners, silence about the others, and
# limits. tests/hashring/hashring-like-peers.bats checks the same tables of rules against the running programs.
# bats file_tags=tool:hashring,tier:rest,sanitized-long
# inputs: hashring tests/fixtures/data/haproxy.rules tests/fixtures/data/nginx.rules

# shellcheck disable=SC2016,SC2154 # configurations have dollars of their own; bats sets stderr

bats_require_minimum_version 1.5.0
load hashring
load like

data=$BATS_TEST_DIRNAME/../fixtures/data

# warns_at PROGRAM LINES [OPTION...]: hashring accepts the file "conf", and warns of exactly these lines.
warns_at() {
	hashring --like "$1" -f conf "${@:3}" 192.0.2.1 >out 2>err || fail "$(cat err conf)"
	[ "$(sed -n 's/^hashring: conf:\([0-9]*\): .*/\1/p' err | sort -n | paste -sd ' ')" = "$2" ] ||
		fail "expected warnings at '$2': $(cat err && cat -n conf)"
}

# refuses PROGRAM MESSAGE
refuses() {
	run -3 hashring --like "$1" -f conf 192.0.2.1
	assert_output --partial "hashring: conf:$2"
}

# check_rules PROGRAM GENERATOR: reads lines VERDICT|HASHED|RULE.
check_rules() {
	while IFS='|' read -r verdict hashed rule; do
		"$2" b "$hashed" "$rule" >conf
		if [ "$verdict" = warns ]; then warns_at "$1" 2; else warns_at "$1" ''; fi
	done
}

@test "haproxy: a rule gets a warning if and only if it changes the owners" {
	check_rules haproxy haproxy_backend <"$data/haproxy.rules"
	haproxy_backend b uri 'http-request set-path /v1%[path]' >conf
	warns_at haproxy 2
	assert_equal "$(head -n 1 err)" "hashring: conf:2: 'http-request set-path' changes the value that 'balance uri' hashes, and \
hashring does not apply it: pass the changed values as keys"
}

@test "haproxy: Lua, old keywords, load limits and run-time weights get a warning" {
	check_rules haproxy haproxy_backend <<-'END'
		warns|uri|http-request lua.route
		quiet|source|http-request lua.route
		warns|uri|http-request set-header Host origin
		warns|uri|reqrep ^([^\ :]*)\ /static/(.*) \1\ /\2
		quiet|hdr(x)|reqrep ^([^\ :]*)\ /static/(.*) \1\ /\2
		warns|hdr(host)|reqirep ^Host:\ www Host:\ origin
		quiet|uri|reqirep ^Accept:\ a Accept:\ b
		warns|hash req.cook(id)|http-request del-header Cookie
		warns|hdr(x-id)|unique-id-header X-ID
		warns|source|persist rdp-cookie
		warns|uri|hash-balance-factor 150
		quiet|uri|hash-balance-factor 0
		warns|uri|hash-preserve-affinity maxconn
		quiet|uri|hash-preserve-affinity always
		warns|uri|load-server-state-from-file global
		warns|uri|server a 10.0.0.1:80 agent-check agent-port 1
		warns|uri|server-template web 3 web.example:80 resolvers dns
		quiet|uri|server-template web 3 10.0.0.1:80
		warns|uri|future-keyword on
		warns|uri|server a 10.0.0.1:80 future-parameter 5 weight 2
	END
	printf 'balance uri\nhash-type consistent\ncookie S insert\nserver a h:1\n' >conf
	warns_at haproxy ''
	haproxy_backend b uri '' | sed '/^mode/d' >conf
	warns_at haproxy 3
	haproxy_backend b 'hash var(txn.a)' 'http-request set-var(txn.a) src' >conf
	refuses haproxy "2: cannot determine that the hashed variable 'txn.a' holds text"
}

@test "haproxy: rules count in the defaults and frontends that a request passes through, and only there" {
	cat >conf <<-'END'
		defaults front
			http-request set-path /2
			default_backend cache
			hash-balance-factor 150
		defaults back
			mode http
			http-request set-path /7
			hash-balance-factor 150
		defaults unused
			http-request set-path /10
		frontend inherits from front
			http-request set-path /12
		frontend overrides from front
			http-request set-path /14
			default_backend other
		listen by-rule from back
			http-request set-path /17
			stick on src
			use_backend cache if TRUE
		frontend by-sample from back
			http-request set-path /21
			use_backend %[req.hdr(x)]
		frontend by-other-prefix from unused
			http-request set-path /24
			use_backend app-%[req.hdr(x)]
		backend other from elsewhere
			http-request set-path /27
			server a h:1
		listen cache from back
			http-request set-path /30
			hash-balance-factor 0
			balance uri
			hash-type consistent
			server a h:1
	END
	warns_at haproxy '2 7 12 17 21 30'
}

@test "haproxy: track gets a warning only if the tracked server may be disabled" {
	printf '%s\n' 'backend checks' 'server up h:1' 'server off h:2 disabled' 'backend b' 'balance source' \
		'hash-type consistent' 'server a h:1 track checks/up' 'server b h:2 track checks/off' >conf
	warns_at haproxy 8
}

@test "haproxy: a condition is refused only if it encloses a line that affects the owners" {
	cat >conf <<-'END'
		global
		.if defined(THREADS)
			nbthread 2
		.endif
		.if feature(OPENSSL)
		backend b
			balance source
			hash-type consistent
		.if streq("$TLS",1)
			default-server ssl verify none
			timeout server 5s
		.endif
		.if 0
			server never h:1
		.elif 1
			server a h:1
		.else
			server never h:1
		.endif
			server b h:2
		.endif
		backend other
		.if defined(X)
			server x h:1
		.endif
	END
	warns_at haproxy ''
	assert_regex "$(<err)" ': 2 servers$'
	cp conf good
	sed 's/verify none/weight 2/' good >conf
	refuses haproxy "10: 'default-server' affects the owners but depends on the condition on line 9"
	sed 's/if 0/if defined(A)/' good >conf
	refuses haproxy "14: 'server' affects the owners but depends on the condition on line 13"
	printf '%s\n' 'backend b' 'balance source' 'hash-type consistent' 'server a h:1' '.if defined(A)' 'backend c' .endif \
		'server b h:2' >conf
	refuses haproxy '8: a condition decides which section this line belongs to'
}

@test "haproxy: quotes and backslashes inside a word hide no parameter" {
	local same
	same=$(seq 200 | hashring -a haproxy-avalanche -n a=9,b)
	while read -r server; do
		printf '%s\n' "server a $server weight 9 # it's" 'server b h:2' >conf
		warns_at haproxy ''
		assert_equal "$(seq 200 | hashring --like haproxy -f conf 2>/dev/null)" "$same"
	done <<-'END'
		"${HOST}":80
		h:1 cookie a\#b
		h:1 sni str("a #b")
		h:1 agent-send a\ backup
		h:1 agent-send "a\" backup"
		h:1 agent-send 'a\'
	END
	printf '%s\n' 'hash-type consistent sdbm "$MODIFIER"' 'server a h:1' >conf
	warns_at haproxy 1
}

@test "nginx: a directive gets a warning if and only if it changes the owners" {
	check_rules nginx nginx_site <"$data/nginx.rules"
	check_rules nginx nginx_site <<-'END'
		warns|$uri|index index.php; location / { } location ~ \.php$ { PASS }
		warns|$http_x_key|location / { more_set_input_headers 'X-Key: a'; PASS }
		quiet|$http_x_key|location / { more_clear_input_headers X-Key-2; PASS }
		warns|$uri|location / { rewrite_by_lua_block { ngx.req.set_uri("/a") } PASS }
		warns|$uri|location / { access_by_lua_file a.lua; PASS }
		warns|$key|location / { set_by_lua_block $key { return "a" } PASS }
		quiet|$uri|location / { access_by_lua_block { ngx.log(ngx.ERR, #ngx.var.uri) } PASS }
		quiet|$uri|location / { rewrite ^ /a break; proxy_pass http://other; }
		warns|$key|location ~ ^/(?<key>\w+) { PASS }
		quiet|$key|location ~ ^/(?P<key>a) { } location ~ ^/(?<keys>b) { PASS }
		quiet|$key|location /a { set $key a; } location / { set $other a; PASS }
	END
	{
		echo 'map $uri $other { default a; rewrite b; }'
		echo 'map $uri $key { default a; }'
		nginx_site b '$host$key' 'location / { PASS }'
	} >conf
	warns_at nginx 2
}

@test "nginx: an upstream's own directives get a warning if they override the hash or the servers" {
	while IFS='|' read -r lines directive; do
		printf 'upstream u { hash $uri consistent;\n%s\nserver a; server b; }\n' "$directive" >conf
		warns_at nginx "$lines"
	done <<-'END'
		2|sticky cookie id;
		2|server c resolve;
		2|server c service=http resolve;
		2|state /var/lib/nginx/u.state;
		2|future_directive on;
		2|server c max_conns=9; server d max_conns=9;
		2|server ${CACHE_HOST}:80;
		|server c max_conns=0; server d max_conns=9 down;
		1|server c weight=8 down;
		|server c.example down; zone u 64k; keepalive 8; check interval=3000;
	END
}

@test "nginx: the last balancing method of an upstream counts" {
	printf 'upstream u { ip_hash; hash $a consistent;\nhash $b consistent;\nserver a; }\n' >conf
	warns_at nginx ''
	assert_regex "$(<err)" 'hash \$b consistent'
	sed -i 's/server a;/least_conn; &/' conf
	refuses nginx "3: 'least_conn' replaces the hash on line 2"
	echo 'upstream v { hash $c consistent; server b; }' >>conf
	warns_at nginx ''
}

@test "nginx: an upstream with the other kind of hash is selected if it is named, or if there is no other" {
	printf 'upstream %s { %s; server 10.0.0.1; server 10.0.0.2; }\n' rr least_conn m 'hash $a' c 'hash $b consistent' >conf
	while read -r selected options; do
		# shellcheck disable=SC2086
		run -0 hashring $options -f conf --explain k --json
		assert_output --partial "\"algorithm\":\"$selected\""
	done <<-END
		nginx --like nginx
		nginx --like nginx-modula --section c
		nginx-modula --like nginx --section m
		nginx-modula --like nginx-modula
	END
	sed -i 3d conf
	warns_at nginx ''
	assert_equal "$(<err)" 'hashring: conf: upstream m, hash $a (modulo): 2 servers'
	echo 'upstream n { hash $b consistent; hash $c; server 10.0.0.1; }' >>conf
	refuses nginx ' more than one upstream with `hash KEY` (m, n)'
}

@test "nginx: without consistent, a server that is down or repeated keeps its entries, and a host name gets a warning" {
	seq 3000 >keys
	printf '%s\n' 'hash $uri;' 'server unix:a weight=2;' 'server [::1];' 'server unix:a;' 'server 10.0.0.1:80;' >all
	hashring -a nginx-modula -n 'unix:a=2,[::1],again,10.0.0.1:80' <keys | sed 's/again/unix:a/' >expected
	hashring --like nginx -f all <keys 2>err | cmp - expected
	assert_equal "$(<err)" 'hashring: all: nginx-modula: 3 servers'
	sed 's/:80;/:80 down;/' all >conf
	assert_equal "$(hashring --like nginx --diff all conf <keys | cut -f1,2)" "$(grep :80 expected)"
	assert_equal "$(hashring --like nginx --diff conf all <keys | cut -f1,3)" "$(grep :80 expected)"
	sed -i 's/ down/ weight=99 down/; s/\[::1]/www/' conf
	warns_at nginx 3
	assert_regex "$(<err)" "'www' is a host name.*'down' have 96% of the weight"
	hashring --like nginx -f conf <keys >out
	refute grep -q :80 out
	printf 'server 10.0.0.%d weight=1000000;\n' {1..17} >conf
	refuses nginx-modula " the upstream's weights add up to more than 16777216"
}

@test "an empty key gets one warning, because nginx and HAProxy use round robin for it" {
	for layout in nginx nginx-modula haproxy haproxy-avalanche; do
		printf 'a\n\n\nb\n' | hashring -a $layout -n a,b >out 2>err
		assert_equal "$(grep -c 'a key is empty: .* uses round robin' err)" 1
	done
	nginx_site b '$arg_k' '' >conf
	run -0 hashring --like nginx -f conf ''
	assert_output --partial 'a key is empty: nginx'
}

@test "nginx: Lua blocks and long statements elsewhere do not disturb the upstream" {
	cat >conf <<-'END'
		init_by_lua_block {
			-- it's a comment with a {
			local t = { "}", '\'{', [==[ ]] { " ]==] } --[[ ' {
			]] if #t > 0 then return { } end
		}
		upstream lua { server 0.0.0.1; balancer_by_lua_block { pick("{") } }
		upstream u { hash $uri consistent; server a;
			sticky route $a; }
	END
	echo "server { server_name $(echo name{1..300}); }" >>conf
	warns_at nginx 8
}

@test "nginx: an upstream's include is read from the output of nginx -T, and is refused otherwise" {
	printf 'upstream u { hash $uri consistent; server a; include pool/*.conf; }\n' >conf
	refuses nginx "1: 'include pool/*.conf' can add servers"
	printf '%s\n' '# configuration file /etc/nginx/nginx.conf:' "$(<conf)" '# configuration file /etc/nginx/pool/b.conf:' \
		'server b;' '# configuration file /etc/nginx/pool/old/c.conf:' 'server c;' >dump
	mv dump conf
	warns_at nginx ''
	assert_regex "$(<err)" ': 2 servers$'
	sed -i '3,$d' conf
	warns_at nginx 2
}

@test "too many servers, nested blocks and warnings are cut short" {
	{
		printf 'backend b\nbalance source\nhash-type consistent\n'
		printf 'server-template s%d- 65535 h:1\n' {1..17}
	} >conf
	refuses haproxy '1: the backend has more than 1048576 servers'
	seq 2097153 >conf
	refuses haproxy '2097153: more than 2097152 directives'
	printf '.if 1\n%.0s' {0..100} >conf
	refuses haproxy "101: '.if' blocks are nested more than 100 deep"
	printf 'a {%.0s' {0..1000} >conf
	refuses nginx '1: blocks are nested more than 1000 deep'
	haproxy_backend b uri "$(printf 'use-server s1 if a%d\n' {1..30})" >conf
	warns_at haproxy "$(echo {2..21})"
	assert_regex "$(<err)" 'more than 20 warnings'
}
