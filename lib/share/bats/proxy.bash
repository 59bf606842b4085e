# shellcheck shell=bash
# proxy: TCP proxies that inject faults between a test and any server.  Loaded by faultline.bash.
#
#     proxy_start db localhost:5432
#     proxy_net link 'db>client' delay=200ms
#     psql -h 127.0.0.1 -p "$proxy_port" ...
#
# All proxies of a test share one netfault.  It is not the cluster's, so a test can have both.
# shellcheck disable=SC2034,SC2154 # suites read proxy_*; faultline.bash sets faultline_*

faultline_proxy_pid=
declare -gA proxy_ports=()

# proxy_start NAME SERVER [LISTEN]
proxy_start() {
	local listen
	faultline_may_spawn proxy_start || return 1
	[[ $# == [23] ]] || faultline_fail 'usage: proxy_start NAME SERVER [LISTEN]' || return 1
	[ -n "$faultline_proxy_pid" ] || faultline_proxy_spawn || return 1
	listen=$(proxy_net proxy "$1=$(faultline_proxy_path "${3:-0}")=$(faultline_proxy_path "$2")") || return 1
	proxy_address=${listen#tcp:} proxy_port=
	[[ $listen != tcp:* ]] || proxy_port=${listen##*:}
	proxy_ports[$1]=$proxy_port
}

# proxy_net WORD...: `kv net` for the proxies.
proxy_net() {
	[ -n "$faultline_proxy_pid" ] || faultline_fail 'proxy_net: there is no proxy: call proxy_start first' || return 1
	! faultline_gone "$faultline_proxy_pid" ||
		faultline_fail 'proxy_net: netfault has exited:' "$(<"$faultline_proxy_log")" || return 1
	client -s "$faultline_proxy_control" net "$@"
}

# proxy_stop [NAME]: removes one proxy, or stops them all.
# shellcheck disable=SC2120 # suites pass the name
proxy_stop() {
	faultline_here proxy_stop || return 1
	if [ $# -gt 0 ]; then
		proxy_net unproxy "$@" || return 1
		unset 'proxy_ports[$1]'
		return 0
	fi
	[ -n "$faultline_proxy_pid" ] || return 0
	faultline_end "$faultline_proxy_pid"
	faultline_proxy_pid='' proxy_ports=()
	# Ctrl-C reaches netfault too.
	[[ $faultline_status == 143 || $faultline_status == 130 ]] ||
		faultline_fail "the netfault of the proxies exited with status $faultline_status:" "$(<"$faultline_proxy_log")"
}

faultline_proxy_spawn() {
	faultline_guard
	faultline_proxy_log=$BATS_TEST_TMPDIR/proxies.log faultline_proxy_dir=$PWD
	proxy_seed=${FAULTLINE_SEED:-${cluster_seed:-$((RANDOM << 15 | RANDOM))}}
	: >"$faultline_proxy_log"
	cluster_dir=$PWD faultline_spawn /dev/null "$faultline_proxy_log" "${faultline_tools}netfault" --proxies \
		--seed "$proxy_seed" --listen-control tcp:127.0.0.1:0
	faultline_proxy_pid=$!
	eventually faultline_proxy_listens && [ -n "$faultline_proxy_control" ] ||
		faultline_fail 'proxy_start: netfault did not start:' "$(<"$faultline_proxy_log")" || return 1
}

# Succeeds once netfault listens or has exited.
faultline_proxy_listens() {
	faultline_proxy_control=$(sed -n "s/^netfault: listening at '\(.*\)'\$/\1/p" "$faultline_proxy_log")
	[ -n "$faultline_proxy_control" ] || faultline_gone "$faultline_proxy_pid"
}

# Prints an address.  A relative socket path becomes absolute if the test has left netfault's directory.
faultline_proxy_path() {
	if [[ $1 == unix:[!/]* && $PWD != "$faultline_proxy_dir" ]]; then
		printf '%s\n' "unix:$PWD/${1#unix:}"
	else
		printf '%s\n' "$1"
	fi
}

# faultline_proxy_teardown STATUS: stops the proxies.  After a failure, it first prints their state.
faultline_proxy_teardown() {
	[ -n "$faultline_proxy_pid" ] || return 0
	if [[ $1 != 0 || -z ${BATS_TEST_COMPLETED:-} ]] && ! faultline_gone "$faultline_proxy_pid"; then
		echo "faultline: the proxies (FAULTLINE_SEED=$proxy_seed), their active faults, and their log:"
		{ proxy_net proxies && proxy_net faults; tail -n 5 "$faultline_proxy_log"; } | sed 's/^/  /'
	fi >&2
	# shellcheck disable=SC2119 # all proxies
	proxy_stop || return 1
}
