#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`; `run` sets stderr
# faultline-host with redis-port: the settings, the supervision of kv-redis, and its isolation.
# bats file_tags=tool:faultline-host,tool:kv-redis,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/fixtures/isolation/probe.c

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host-redis.bash

# checked LINE...: runs `check` on the settings of one host with these lines, which start at line 3.
checked() {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "$@" >settings
	run faultline-host -f settings check
}

# refused MESSAGE LINE...
refused() {
	checked "${@:2}"
	assert_failure 2
	assert_output "faultline-host: settings:$1"
}

# Runs the tools from a copy, in which a test can replace kv-redis.
copy_tools() {
	built=$(dirname "$(command -v faultline-host)")
	mkdir -p tools/bin
	ln -s "$built"/* tools/bin
	ln -s "$built/../share" tools/share
	rm tools/bin/faultline-host
	cp "$built/faultline-host" tools/bin
	PATH=$PWD/tools/bin:$PATH
}

# replace_kv_redis COMMAND
replace_kv_redis() {
	rm tools/bin/kv-redis
	printf '%s\n' '#!/bin/sh' "$1" >tools/bin/kv-redis
	chmod +x tools/bin/kv-redis
}

# restart_kv_redis NAME
restart_kv_redis() {
	local pid
	pid=$(redis_pid "$1")
	kill -KILL "$pid"
	eventually has_exited "$pid"
	eventually is_serving "$1"
}

children_of() { xargs <"/proc/$1/task/$1/children"; }

@test "invalid Redis settings are refused with the file, the line and the reason" {
	refused "3: redis-port '': must be a number from 1 to 65535" 'redis-port'
	refused "3: redis-port 'on': must be a number from 1 to 65535" 'redis-port on'
	refused "3: redis-port '7000': must differ from clients-port" 'redis-port 7000' 'network trusted'
	refused "3: redis-port '6379': must differ from peers-port" 'redis-port 6379' 'peers-port 6379' 'network trusted'
	refused "4: redis-scripts 'no': must be on or off" 'redis-port 6379' 'redis-scripts no'
	refused "3: unknown setting 'redis': to run kv-redis, use a line such as 'redis-port 6379'" 'redis on'
}

# bats test_tags=long
@test "check accepts the Redis settings, and warns of those without an effect" {
	checked 'redis-port  6379  # for the shop' 'redis-scripts off' 'network trusted'
	assert_success
	assert_output ''
	checked 'redis-scripts on'
	assert_success
	assert_output --partial 'redis-scripts has no effect'
	checked 'redis-port 6379'
	assert_success
	assert_output --partial "settings:3: redis-port '6379': the port stays closed"
}

@test "a host does not start on a system that cannot isolate kv-redis" {
	local command why='kv-redis: cannot isolate the process: seccomp: Invalid argument'
	make_redis_cluster n1
	copy_tools
	printf '%s\n' '#include <errno.h>' 'int prctl(void) { errno = EINVAL; return -1; }' | cc -shared -fPIC -o old.so -x c -
	replace_kv_redis "LD_PRELOAD='$PWD/old.so' exec '$built/kv-redis' \"\$@\""
	for command in check run; do
		run -2 faultline-host -f n1/host $command
		assert_output --regexp "^faultline-host: n1/host:[0-9]+: redis-port '$redis_port': $why\$"
	done
	run -4 kv-redis --isolate -s unix:clients --listen unix:redis
	assert_output "$why"
}

@test "kv-redis --isolate needs one Unix socket to connect to, and Unix sockets to listen at" {
	run -2 kv-redis --isolate -s unix:a,unix:b --listen unix:redis
	assert_line 'kv-redis: --isolate needs exactly one server, of the form unix:PATH'
	run -2 kv-redis --isolate -s unix:a
	assert_line 'kv-redis: --isolate needs --listen unix:PATH'
	run -2 kv-redis --isolate -s unix:a --listen tcp:127.0.0.1:0
	assert_line "kv-redis: --listen 'tcp:127.0.0.1:0': must be unix:PATH with --isolate"
}

@test "without certificates, kv-redis serves only its socket; on a trusted network, also the port" {
	local port
	port=TCP:$(address_of n1):$redis_port
	make_redis_cluster n1
	rm -r n1/certs
	start_redis_host n1
	assert_equal "$(send UNIX-CONNECT:n1/run/redis 'SET a 1')" +OK
	assert_equal "$(stat -c %a n1/run/redis)" 770
	run ! socat -u /dev/null "$port"
	stop_host n1
	echo 'network trusted' >>n1/host
	start_redis_host n1
	assert_equal "$(send "$port,retry=600,interval=0.1" 'INCR a')" :2
	assert_equal "$(on_host n1 get a)" 2
}

@test "scripts run within their limits in the isolated process, unless redis-scripts is off" {
	make_redis_cluster n1
	start_redis_host n1
	run send UNIX-CONNECT:n1/run/redis 'EVAL "while true do end" 0' \
		"EVAL \"local s = 'x' while true do s = s .. s end\" 0" "EVAL \"return redis.call('incr', 'a')\" 0"
	assert_line -n 0 --partial 'CPU time'
	assert_line -n 1 --partial 'of memory'
	assert_line -n 2 :1
	stop_host n1
	echo 'redis-scripts off' >>n1/host
	start_redis_host n1
	run send UNIX-CONNECT:n1/run/redis 'EVAL "return 1" 0'
	assert_output --partial 'scripts are disabled'
}

# bats test_tags=long
@test "a Redis port that is in use fails the start" {
	make_redis_cluster n1
	socat "TCP-LISTEN:$redis_port,bind=$(address_of n1),fork,reuseaddr" /dev/null 2>other.log 3>&- &
	started+=($!)
	eventually socat -u /dev/null "TCP:$(address_of n1):$redis_port"
	run -2 faultline-host -f n1/host run
	assert_output "faultline-host: cannot listen at $(address_of n1):$redis_port: Address already in use"
}

@test "kv-redis is restarted and that is logged; it exits with the host" {
	local pid connector
	make_redis_cluster n1
	start_redis_host n1
	restart_kv_redis n1
	grep -x 'faultline-host: kv-redis was killed by signal 9: restarting it' n1.log
	pid=$(redis_pid n1)
	connector=$(children_of "$pid")
	stop_host n1
	eventually has_exited "$pid"
	eventually has_exited "$connector"
}

@test "an isolated kv-redis reconnects to its server, and exits if its connector is killed" {
	local pid status=0
	make_redis_cluster n1
	mkdir -p own/run
	kv-redis --isolate -t 1s -s unix:n1/run/clients --listen unix:own/run/redis 2>own.log 3>&- &
	pid=$!
	started+=("$pid")
	eventually grep -q 'cannot connect to unix:n1/run/clients yet: No such file' own.log
	for _ in 1 2; do
		start_host n1
		eventually is_serving own
		stop_host n1
	done
	kill -KILL "$(children_of "$pid")"
	run ! is_serving own
	wait "$pid" || status=$?
	assert_equal "$status $(tail -n 1 own.log)" '4 kv-redis: cannot reach the cluster: the process that connects to it has exited'
}

@test "kv-redis inherits no variable but those on memory, and no descriptor" {
	local pid
	make_redis_cluster n1
	SECRET=1 start_redis_host n1 7<n1/certs/own.pem
	pid=$(redis_pid n1)
	assert_equal "$(tr '\0' ' ' <"/proc/$pid/environ" | sed 's/FAULTLINE_MEMORY_CLAIM=[^ ]* //')" 'FAULTLINE_MEMORY_SHARE=8 '
	assert_equal "$(find "/proc/$pid/fd" -lname '/*' ! -lname '*/memory.*' -printf '%l\n' | sort -u | xargs)" "/dev/null $(pwd -P)/n1.log"
}

@test "code inside kv-redis reaches no file, socket or process of the host, and cannot outlive the host" {
	local pid probed
	make_redis_cluster n1
	copy_tools
	start_redis_host n1
	faultline-host -f n1/host backup
	cc -D_GNU_SOURCE -shared -fPIC -o probe.so "$BATS_TEST_DIRNAME/../fixtures/isolation/probe.c"
	probed="LD_PRELOAD='$PWD/probe.so' PROBE_HOST='$PWD/n1' PROBE_PID=$(cat n1/run/pid) exec '$built/kv-redis'"
	replace_kv_redis "$probed \"\$@\""
	restart_kv_redis n1
	pid=$(redis_pid n1)
	kill -USR1 "$pid"
	eventually grep -qx probed n1.log
	run grep '^probe .*: allowed' n1.log
	assert_output ''
	is_serving n1

	# The same attempts succeed without --isolate.
	mkdir -p open/run
	setpriv --pdeathsig KILL kv-redis -s unix:n1/run/clients --listen unix:open/run/redis 2>open.log 3>&- &
	eventually is_serving open
	kill -USR1 $!
	eventually grep -qx probed open.log
	kill -KILL $!
	assert_equal "$(grep -Ec '^probe (open .*|run/.*|kill): allowed' open.log)" 7

	kill -KILL "$(cat n1/run/pid)"
	eventually has_exited "$pid"
}
