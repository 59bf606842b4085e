#!/bin/bash
# host-http.sh: serves one HTTP request for faultline-host, on a socket that is its standard input and output.
#
# The port has no authentication.  So a request can only select one of three paths, and the replies are fixed texts or
# the metrics file.  The request's size and time are limited, and this script starts no process until it is complete.
#
# faultline-host sets FAULTLINE_RUN to its sockets' directory, FAULTLINE_NODE to its name, FAULTLINE_METRICS and
# FAULTLINE_HAS_REDIS.  Under a memory limit, FAULTLINE_HTTP_CROWD is slightly below the number of requests that may run.
set -u
LC_ALL=C
request_bytes_max=8192 request_us_max=2000000 node_timeout=2s
crowded_request_us_max=100000
method=GET path=''

# reply STATUS BODY [HEADER]: sends the reply, and exits.
reply() {
	local body=$2$'\n'
	printf 'HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n%s\r\n' \
		"$1" "$content_type" ${#body} "${3:+$3$'\r\n'}"
	[ "$method" = HEAD ] || printf %s "$body"
	# Closing a socket with unread input resets the connection, which could discard the reply.
	! read -r -t 0 || read -r -t 0.2 -N 1048576 _
	exit 0
} 2>/dev/null

# Sets $line to the request's next line.
read_line() {
	local left_us=$((deadline_us - ${EPOCHREALTIME/./})) seconds
	printf -v seconds %d.%06d $((left_us / 1000000)) $((left_us % 1000000))
	if ((left_us <= 0)) || ! IFS= read -r -t "$seconds" -n $((left_bytes + 1)) line 2>/dev/null; then
		# No header changes the reply, so the short deadline only ends the wait for them.
		[[ $path && $request_us_max == "$crowded_request_us_max" ]] || reply '408 Request Timeout' 'the request is incomplete'
		line=''
	fi
	left_bytes=$((left_bytes - ${#line} - 1))
	((left_bytes >= 0)) || reply '431 Request Header Fields Too Large' "a request has at most $request_bytes_max bytes"
	line=${line%$'\r'}
}

# Under a memory limit, only a few requests run concurrently.  Slow clients must not keep the probes waiting.
shorten_deadline_in_crowd() {
	local siblings=()
	[ -n "${FAULTLINE_HTTP_CROWD-}" ] || return 0
	read -r -a siblings 2>/dev/null <"/proc/$PPID/task/$PPID/children"
	((${#siblings[@]} < FAULTLINE_HTTP_CROWD)) || request_us_max=$crowded_request_us_max
}

# Sets $method and $path.
read_request() {
	local deadline_us=$((${EPOCHREALTIME/./} + request_us_max)) left_bytes=$request_bytes_max line
	local request_line='^([A-Z]+) (http://[^/ ]+)?([^? ]+)[^ ]* HTTP/1\.[01]$'
	read_line
	[[ $line =~ $request_line ]] || reply '400 Bad Request' 'this is not an HTTP/1 request'
	method=${BASH_REMATCH[1]} path=${BASH_REMATCH[3]}
	while [ -n "$line" ]; do read_line; done
}

# ask_node ARGUMENT...: runs kv at the host's own node.  --server would split a path at a comma.  Near the memory
# limit, only the control socket may accept another connection.
ask_node() {
	cd "$FAULTLINE_RUN" && [ -S clients ] &&
		kv -s unix:clients,unix:control --to "$FAULTLINE_NODE" -t $node_timeout "$@" </dev/null 2>/dev/null
}

unavailable() { reply '503 Service Unavailable' "$1"; }

live() {
	ask_node status >/dev/null || unavailable 'the node does not respond'
	reply '200 OK' ok
}

# The netfault that carries the read also serves the ports.  The status names what else keeps remote clients out.
ready() {
	local status refusing='"refusing":"([^"]*)"'
	if ! ask_node wait leader >/dev/null || ! status=$(ask_node status); then
		unavailable 'the node cannot serve a linearizable read'
	fi
	[[ ! $status =~ $refusing ]] || unavailable "the host serves no remote clients, because ${BASH_REMATCH[1]}"
	[[ $status != *'"awaiting":'* ]] || unavailable 'the host is new, and has not reached the other hosts yet'
	if [ -n "${FAULTLINE_HAS_REDIS-}" ]; then
		[[ $(cd "$FAULTLINE_RUN" && timeout 1 socat -t 1 - UNIX-CONNECT:redis <<<PING 2>/dev/null) == +PONG* ]] ||
			unavailable 'kv-redis does not respond'
	fi
	reply '200 OK' ok
}

metrics() {
	local text
	{ text=$(<"$FAULTLINE_METRICS"); } 2>/dev/null || unavailable 'the node has not written metrics yet'
	content_type='text/plain; version=0.0.4; charset=utf-8'
	reply '200 OK' "$text"
}

content_type='text/plain; charset=utf-8'
shorten_deadline_in_crowd
read_request
[[ $method == GET || $method == HEAD ]] || reply '405 Method Not Allowed' 'use GET' 'Allow: GET, HEAD'
case $path in
/livez) live ;;
/readyz) ready ;;
/metrics) metrics ;;
*) reply '404 Not Found' 'use /livez, /readyz or /metrics' ;;
esac
