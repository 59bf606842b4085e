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
faultline_proxy_log=
declare -p proxy_ports &>/dev/null || declare -gA proxy_ports=()

# proxy_start NAME SERVER [LISTEN]
proxy_start() {
	local _listen _port=''
	faultline_may_spawn proxy_start || return 1
	[[ $# == [23] ]] || faultline_fail 'usage: proxy_start NAME SERVER [LISTEN]' || return 1
	[ -n "$faultline_proxy_pid" ] || faultline_proxy_spawn || return 1
	_listen=$(faultline_proxy_net proxy "$1=$(faultline_proxy_path "${3:-0}")=$(faultline_proxy_path "$2")") || return 1
	[[ $_listen != tcp:* ]] || _port=${_listen##*:}
	faultline_publish proxy_address "${_listen#tcp:}"
	faultline_publish proxy_port "$_port"
	! faultline_has_proxy_ports || proxy_ports[$1]=$_port
}

# Fails if the suite uses the name proxy_ports for a variable of another type.
faultline_has_proxy_ports() {
	[[ $(declare -p proxy_ports 2>/dev/null) == 'declare -A '* ]]
}

# proxy_net WORD...: `kv net` for the proxies.
faultline_proxy_net() {
	[ -n "$faultline_proxy_pid" ] || faultline_fail 'proxy_net: there is no proxy: call proxy_start first' || return 1
	! faultline_gone "$faultline_proxy_pid" ||
		faultline_fail 'proxy_net: netfault has exited:' "$(<"$faultline_proxy_log")" || return 1
	faultline_client -s "$faultline_proxy_control" net "$@"
}

# proxy_stop [NAME]: removes one proxy, or stops them all.
# shellcheck disable=SC2120 # suites pass the name
faultline_proxy_stop() {
	faultline_here proxy_stop || return 1
	if [ $# -gt 0 ]; then
		faultline_proxy_net unproxy "$@" || return 1
		! faultline_has_proxy_ports || unset 'proxy_ports[$1]'
		return 0
	fi
	[ -n "$faultline_proxy_pid" ] || return 0
	faultline_end "$faultline_proxy_pid"
	faultline_proxy_pid=
	! faultline_has_proxy_ports || proxy_ports=()
	# Ctrl-C reaches netfault too.
	[[ $faultline_status == 143 || $faultline_status == 130 ]] ||
		faultline_fail "the netfault of the proxies exited with status $faultline_status:" "$(<"$faultline_proxy_log")"
}

faultline_proxy_spawn() {
	faultline_guard
	faultline_proxy_log=$BATS_TEST_TMPDIR/proxies.log faultline_proxy_dir=$PWD
	faultline_proxy_seed=${FAULTLINE_SEED:-${faultline_seed:-$((RANDOM << 15 | RANDOM))}}
	faultline_publish proxy_seed "$faultline_proxy_seed"
	: >"$faultline_proxy_log"
	faultline_nodes_dir=$PWD faultline_spawn /dev/null "$faultline_proxy_log" "${faultline_tools}netfault" --proxies \
		--seed "$faultline_proxy_seed" --listen-control tcp:127.0.0.1:0
	faultline_proxy_pid=$!
	faultline_eventually faultline_proxy_listens && [ -n "$faultline_proxy_control" ] ||
		faultline_fail 'proxy_start: netfault did not start:' "$(<"$faultline_proxy_log")" || return 1
}

# Succeeds once netfault listens or has exited.
faultline_proxy_listens() {
	faultline_proxy_control=$(command sed -n "s/^netfault: listening at '\(.*\)'\$/\1/p" "$faultline_proxy_log")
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

# faultline_proxy_teardown STATUS: stops the proxies.  After a failure, it first prints their state, and adds it to the evidence.
faultline_proxy_teardown() {
	if [[ -n $faultline_proxy_log && ($1 != 0 || -z ${BATS_TEST_COMPLETED:-}) ]]; then
		[ -n "$faultline_dir$faultline_has_kept" ] || { faultline_seed=$faultline_proxy_seed && faultline_new_directory; } || true
		faultline_proxy_state | command tee "${faultline_dir:-$BATS_TEST_TMPDIR}/proxies" >&2
		[ -z "$faultline_dir" ] || command cp "$faultline_proxy_log" "$faultline_dir"
	fi
	[ -n "$faultline_proxy_pid" ] || return 0
	# shellcheck disable=SC2119 # all proxies
	faultline_proxy_stop || return 1
}

faultline_proxy_state() {
	echo "faultline: the proxies (FAULTLINE_SEED=$faultline_proxy_seed), their active faults, and their log:"
	{
		[ -z "$faultline_proxy_pid" ] || faultline_gone "$faultline_proxy_pid" || { faultline_proxy_net proxies && faultline_proxy_net faults; }
		command tail -n 5 "$faultline_proxy_log"
	} | command sed 's/^/  /'
}
