#!/usr/bin/env bats
# hashring --like against running programs: HAProxy and nginx choose other servers exactly for the rules that hashring
# warns of, and a Redis Cluster has the owners that hashring reads from it.
# bats file_tags=tool:hashring,tier:peers
# inputs: hashring tests/fixtures/data/haproxy.rules tests/fixtures/data/nginx.rules

# shellcheck disable=SC2016,SC2030,SC2031 # configurations have dollars of their own; each test has its own pids

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually
load like

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH:/usr/sbin" LC_ALL=C
	data=$BATS_TEST_DIRNAME/../fixtures/data
	pids=()
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	((${#pids[@]})) || return 0
	kill "${pids[@]}" 2>/dev/null || true
	wait "${pids[@]}" || true
}

# live_owners SOCKET BACKEND: sends 30 requests, and prints the X-Server header of each response.
live_owners() {
	printf 'url = "http://h%d/d%d/./e?z=1&k=v%d"\nheader = "X-Key: h%d"\nheader = "Client: 10.0.%d.1"\nOPTIONS\n' {1..30}{,,,,} |
		sed "s/^OPTIONS/unix-socket = $1\nheader = \"Backend: $2\"\ncookie = SERVER=c1\npath-as-is\ninclude\nnoproxy = *\nnext/" |
		sed '$d' | curl -sS -K - | tr -d '\r' | sed -n 's/^x-server: //Ip'
}

# keys_of HASHED: prints that part of the 30 requests, as the client sends it.
keys_of() {
	case $1 in
	uri* | '$request_uri') printf '/d%d/./e?z=1&k=v%d\n' {1..30}{,} ;;
	'hash path') printf '/d%d/./e\n' {1..30} ;;
	'$uri' | '${uri}') printf '/d%d/e\n' {1..30} ;;
	'$args') printf 'z=1&k=v%d\n' {1..30} ;;
	url_param* | '$arg_k') printf 'v%d\n' {1..30} ;;
	source | 'hash src') printf '10.0.%d.1\n' {1..30} ;;
	'$remote_addr') printf 'unix:\n%.0s' {1..30} ;;
	*) printf 'h%d\n' {1..30} ;;
	esac
}

# agrees VERDICT RULE: the files "live" and "ours" differ if and only if the verdict is "warns".
agrees() {
	local found=warns
	assert_equal "$(grep -c 's[1-5]$' live) $(wc -l <ours): $2" "30 30: $2"
	if cmp -s live ours; then found=quiet; fi
	assert_equal "$found: $2" "$1: $2"
}

# bats test_tags=long
@test "haproxy: the owners differ exactly for the rules that hashring warns of" {
	local n=0
	cat >live.cfg <<-'END'
		global
			expose-experimental-directives
			maxconn 100
		defaults
			mode http
			timeout connect 60s
			timeout client 60s
			timeout server 60s
		frontend origin
			bind unix@origin.sock
			http-request return status 200
		frontend proxy
			bind unix@proxy.sock
			tcp-request inspect-delay 60s
			tcp-request content set-src req.hdr(client) if HTTP
			http-response set-header x-server %s
			use_backend %[req.hdr(backend)]
	END
	while IFS='|' read -r _ balance rule; do
		n=$((n + 1))
		haproxy_backend "b$n" "$balance" "$rule" | tee "b$n.cfg"
	done <"$data/haproxy.rules" >>live.cfg
	haproxy -db -f live.cfg >log 2>&1 3>&- &
	pids+=($!)
	eventually curl -so /dev/null --noproxy '*' --unix-socket proxy.sock http://h/ || fail "$(cat log)"
	n=0
	while IFS='|' read -r verdict balance rule; do
		live_owners proxy.sock "b$((++n))" >live
		keys_of "$balance" | hashring --like haproxy -f "b$n.cfg" 2>/dev/null | cut -f2 >ours
		agrees "$verdict" "$balance, $rule"
	done <"$data/haproxy.rules"
}

# start_nginx SOCKET: runs the file "sites". No server listens, so each response names the one that nginx tried.
start_nginx() {
	{
		echo 'daemon off; master_process off; pid pid; events { } http { access_log off; root none;'
		echo 'proxy_next_upstream off; add_header x-server $upstream_addr always;'
		printf '%s_temp_path temp;\n' client_body proxy fastcgi uwsgi scgi
		echo 'include sites; }'
	} >nginx.conf
	nginx -p "$PWD" -e log -c nginx.conf 3>&- &
	pids+=($!)
	eventually curl -so /dev/null --noproxy '*' --unix-socket "$1" http://h/ || fail "$(cat log)"
}

# bats test_tags=long
@test "nginx: the owners differ exactly for the directives that hashring warns of" {
	local n=0
	while IFS='|' read -r _ key rule; do
		nginx_site "u$((++n))" "$key" "$rule"
	done <"$data/nginx.rules" >sites
	start_nginx u1.sock
	n=0
	while IFS='|' read -r verdict key rule; do
		live_owners "u$((++n)).sock" none >live
		keys_of "$key" | hashring --like nginx -f sites --section "u$n" 2>/dev/null | cut -f2 >ours
		agrees "$verdict" "$key, $rule"
	done <"$data/nginx.rules"
}

@test "nginx: the last balancing method counts, and nginx -T supplies included servers" {
	mkdir pool
	printf 'server unix:s%d max_fails=0;\n' 1 2 >pool/a.conf
	printf 'server unix:s%d max_fails=0 weight=2;\n' 3 4 >pool/b.conf
	cat >sites <<-'END'
		upstream last { least_conn; hash $uri consistent; hash $arg_k consistent; include pool/*.conf; }
		upstream first { hash $arg_k consistent; least_conn; include pool/*.conf; }
		server { listen unix:last.sock; location / { proxy_pass http://last; } }
		server { listen unix:first.sock; location / { proxy_pass http://first; } }
	END
	start_nginx last.sock
	nginx -p "$PWD" -e log -c nginx.conf -T >dump 2>&1
	keys_of '$arg_k' | hashring --like nginx -f dump | cut -f2 >ours
	live_owners last.sock none >live
	agrees quiet 'hash after least_conn'
	live_owners first.sock none >live
	agrees warns 'least_conn after hash'
	run -3 hashring --like nginx -f dump --section first k
}

@test "nginx: hash without consistent has the same owners with servers that are down or repeated" {
	cat >sites <<-'END'
		upstream u {
			server unix:s6 backup;
			hash $arg_k;
			server unix:s1 max_fails=0 weight=2; server unix:s2 down weight=3; server unix:s3 max_fails=0;
			server unix:s1 max_fails=0; server unix:s3 down; server unix:s4 max_fails=0;
		}
		server { listen unix:u.sock; location / { proxy_pass http://u; } }
	END
	start_nginx u.sock
	keys_of '$arg_k' | hashring --like nginx -f sites | cut -f2 >ours
	live_owners u.sock none >live
	agrees quiet 'hash without consistent'
}

# redis NODE ARGUMENT...
redis() {
	redis-cli -s "$1/sock" "${@:2}"
}

answers_or_exited() {
	redis "$1" ping >/dev/null 2>&1 || ! kill -0 "$2" 2>/dev/null
}

# start_redis NODE: starts a cluster node on random ports, and again on others if one is taken.
start_redis() {
	local port
	mkdir "$1"
	for _ in {1..20}; do
		port=$((20000 + RANDOM % 10000))
		redis-server --dir "$1" --bind 127.0.0.1 --port $port --cluster-enabled yes --cluster-port $((port + 1)) \
			--cluster-node-timeout 600000 --cluster-allow-replica-migration no --unixsocket sock --save '' >"$1/log" 3>&- &
		pids+=($!)
		eventually answers_or_exited "$1" $!
		if redis "$1" ping >/dev/null 2>&1; then
			echo $port >"$1/port"
			return
		fi
		unset 'pids[-1]'
		rm -f "$1/nodes.conf"
	done
	fail "$(cat "$1/log")"
}

knows_all() {
	[ "$(redis "$1" cluster nodes | grep -c 'master.* connected')" = 3 ] && redis "$1" cluster info | grep -q cluster_state:ok
}

# has_slots NODE ID COUNT: in the node's view, the master with that ID has so many slots.
has_slots() {
	redis "$1" cluster nodes | awk -v id="$2" -v want="$3" '
		$1 == id { for (i = 9; i <= NF; i++) count += split($i, range, "-") == 2 ? range[2] - range[1] + 1 : 1 }
		END { exit count != want }'
}

# Node a replies to GET with NULL, or with "MOVED SLOT OWNER".
assert_redis_owners() {
	sed 's/^/get /' keys | redis a --csv |
		sed -E "s/.*MOVED [0-9]+ ([0-9.:]+).*/\\1/; t; s/.*/127.0.0.1:$(<a/port)/" >live
	redis a cluster nodes >table
	redis a cluster saveconfig
	assert_equal "$(hashring --like redis -f table <keys | cut -f2)" "$(<live)"
	assert_equal "$(hashring --like redis -f a/nodes.conf <keys | cut -f2)" "$(<live)"
}

@test "redis: the owners are those of a running cluster, after a reshard and during a migration" {
	local node slot target
	seq -f 'key:%g' 500 >keys
	for node in a b c; do start_redis $node; done
	redis a cluster addslotsrange 0 999 3000 8191
	redis b cluster addslotsrange 1000 2999 8192 16383
	redis a cluster set-config-epoch 1
	redis b cluster set-config-epoch 2
	redis c cluster set-config-epoch 3
	for node in b c; do redis a cluster meet 127.0.0.1 "$(<$node/port)" $(($(<$node/port) + 1)); done
	redis b cluster meet 127.0.0.1 "$(<c/port)" $(($(<c/port) + 1))
	for node in a b c; do eventually knows_all $node; done
	assert_redis_owners
	cp table before

	# Node c has the greatest epoch, so its claim to the slots of the first 50 keys prevails.
	target=$(redis c cluster myid)
	head -n 50 keys | sed 's/^/cluster keyslot /' | redis a | sort -nu >moved
	sed "s/.*/cluster setslot & node $target/" moved | redis c >/dev/null
	eventually has_slots a "$target" "$(wc -l <moved)"
	assert_redis_owners
	assert_equal "$(hashring --like redis --diff --slots before table | cut -f1)" "$(<moved)"

	slot=$(hashring --like redis -f table --slots --only "127.0.0.1:$(<a/port)" | sed -n 1p)
	redis c cluster setslot "$slot" importing "$(redis a cluster myid)"
	redis a cluster setslot "$slot" migrating "$target"
	assert_redis_owners
	run -0 hashring --like redis -f table k
	assert_output --partial "slot $slot is migrating to 127.0.0.1:$(<c/port):"
	redis c cluster nodes >table
	run -0 hashring --like redis -f table k
	assert_output --partial "slot $slot is being imported from 127.0.0.1:$(<a/port):"
}
