#!/usr/bin/env bats
# netfault --hosts: the mode, its options, the kill fault, and what a failing seed leaves.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: kvload lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

hosts() {
	timeout 300 netfault --hosts --seed 1 "$@"
}

# plan 'AT TYPE FIELDS'...: writes the file `plan`.
plan() {
	local at type fields
	for line; do
		read -r at type fields <<<"$line"
		echo "{\"at\":\"$at\",\"type\":\"$type\"${fields:+,$fields}}"
	done >plan
}

# Removes the notice of a system that forbids namespaces.
messages() {
	grep -v -i 'namespace' <<<"$stderr" || true
}

# ---- the mode ----

@test "hosts get no init, and an open stdin does not delay the run" {
	mkfifo open
	run -0 --separate-stderr hosts -n 2 --client 'c1=sleep 1' --look-cost 20us --trace t -- sleep 9 0<>open
	assert_equal "$(messages)" ""
	assert_equal "$(jq -r '.event // empty' t | xargs)" "start start end"
	run -0 timeout 300 netfault --hosts -n 1 --client c1=true --seeds 1-2 -- sleep 9 0<>open
}

@test "hosts start and restart at different instants within 1 ms, in the order of the command line" {
	plan '1s crash "node":"*","for":"1s"'
	run -0 hosts -n 3 --plan plan --client 'c1=date +client=%s%N >&2; sleep 3' -- sh -c 'date +node=%s%N >&2; exec sleep 9'
	assert_equal "$(grep -oE 'node=170000000[02]000[0-9]{6}$' <<<"$output" | sort -u | wc -l)" 6
	run -0 hosts -n 3 --client 'c1=sh -c "date +at=%N >&2"' -- sh -c 'date +at=%N >&2; exec sleep 9'
	assert_equal "$(grep at= <<<"$output" | sort -t= -k2 | cut -d: -f1 | xargs)" 'n1 n2 n3 c1'
}

# bats test_tags=long
@test "hosts that listen first can connect to each other at their start, also without a delay" {
	cat >mesh.c <<-'.'
		#include <arpa/inet.h>
		#include <unistd.h>
		int main(int count, char **peer)
		{
			struct sockaddr_in at = { AF_INET, htons(80) };
			int listener = socket(AF_INET, SOCK_STREAM, 0);
			if (bind(listener, (void *)&at, sizeof(at)) || listen(listener, 9))
				return 1;
			while (--count && inet_pton(AF_INET, peer[count], &at.sin_addr))
				if (connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&at, sizeof(at)))
					return 1;
			return pause();
		}
	.
	cc -o mesh mesh.c
	local mesh=(--until 1s -n 3 -- "$PWD/mesh" 10.0.0.{1,2,3})
	plan '0s link "link":"*<>*","delay":"20us"'
	for delay in --delay={0,20us,200us} '--link=*<>*:delay=20us' --plan=plan; do
		run -0 netfault --hosts --seeds 1-10 "$delay" "${mesh[@]}"
	done
	hosts --delay 0 --trace trace "${mesh[@]}"
	netfault --hosts --replay trace --trace again "${mesh[@]}"
	assert_equal "$(tail -n +2 again)" "$(tail -n +2 trace)"
}

@test "options for JSON nodes or real time are refused with --hosts" {
	for option in '--drain 1s' '--requests 1' '--fault-chain 2' --maelstrom '--service lin-kv' \
		'--workload echo' '--listen unix:x' '--peer p=unix:x' '--tcp 0=unix:x' --supervise; do
		# shellcheck disable=SC2086
		run -2 hosts -n 1 --client c1=true --nemesis crash $option -- true
		assert_line --index 0 --regexp "^netfault: (--hosts and ${option%% *}|${option%% *} and --hosts) do not go"
	done
	run -2 hosts
	assert_line --partial "--hosts needs nodes"
	run -2 netfault --hosts -n 1 --seeds 1-2 -- true
	assert_line --partial "needs --client or --until"
}

@test "--disk needs --lose-unsynced and a known model" {
	run -2 hosts -n 1 --disk ext4 -- true
	assert_line "netfault: --disk needs --lose-unsynced"
	run -2 hosts -n 1 --lose-unsynced --disk ext3 -- true
	assert_line --partial "did you mean 'ext4'?"
}

@test "an invalid host name, an unknown host and a missing program are named in the error" {
	for name in a:b localhost 10.0.0.1 .a DB "$(printf 'a%.0s' {1..64})"; do
		run -2 netfault -n "$name=true" --hosts
		assert_line --index 0 --partial "netfault: -n '$name=true': a host name has"
	done
	run -2 hosts -n 2 --link 'n1>n9:loss=1' -- true
	assert_line "netfault: --link 'n1>n9:loss=1': there is no node 'n9'"
	echo '{"at":"1s","type":"partition","groups":[["n1","c1"],["n9"]]}' >plan
	run -2 --separate-stderr hosts -n 2 --client c1=true --plan plan -- true
	assert_equal "$(messages)" "netfault: plan:1: there is no node 'n9'"
	run -2 --separate-stderr hosts -n 2 -- no-such-server
	assert_equal "$(messages)" "netfault: cannot start node 'n1': 'no-such-server': No such file or directory"
}

@test "a node that exits by itself fails the run, after its last log lines" {
	run -1 --separate-stderr hosts -n 'n1=sleep 1; echo disk full; exit 3' --client 'c1=sleep 2'
	assert_equal "$(messages)" "n1: disk full
netfault: node 'n1' ended with status 3"
}

@test "a client that has not finished at --until fails the run, even if the judge passes" {
	run -1 --separate-stderr hosts -n 1 --client 'c1=sleep 5' --until 2s --judge 'echo judged' -- sleep 9
	assert_equal "$(messages)" "netfault: client 'c1' has not finished at --until 2s
judged"
	run -0 hosts -n 1 --client 'c1=sleep 1' --until 2s -- sleep 9
}

@test "--nemesis all includes kill only with --hosts" {
	hosts -n 1 --nemesis all --every 100ms --until 5s --trace with -- sleep 9
	netfault --virtual --seed 1 -n 1 --nemesis all --every 100ms --until 5s --trace without -- sleep 9 </dev/null
	grep -q '"type":"kill"' with
	grep -q '"type":"crash"' without
	run ! grep -q '"type":"kill"' without
}

# ---- kill ----

# lengths OPTION...: prints the sizes that an unflushed file of 4000 bytes has after `plan`, over some seeds.
lengths() {
	for seed in 1 2 3 4 5 6; do
		netfault "$@" --seed $seed --scratch --lose-unsynced --plan plan --until 4s </dev/null 2>&1 -n \
			'n1=if [ -e f ]; then tr -d "\0" <f | wc -c >&2; else : >f; sync; printf %4000s >>f; fi; sleep 9' |
			sed -n 's/^n1: //p' | tail -1
	done | sort -u | xargs
}

@test "a kill loses no unflushed data, with and without --hosts, but a crash after it does" {
	for mode in $(scaled '--hosts --virtual' --hosts); do
		plan '1s kill "node":"n1","for":"1s"'
		assert_equal "$(lengths "$mode")" 4000
		plan '1s kill "node":"n1"' '2s crash "node":"n1","for":"1s"'
		assert_not_equal "$(lengths "$mode")" 4000
	done
}

@test "kill works as a request to net, in --nemesis and in chains" {
	run -0 netfault --lockstep --seed 1 --scratch -n 1 -- raft-node --quiet \
		<<<'{"src":"c","dest":"net","body":{"type":"kill","node":"n1","msg_id":1}}'
	assert_line --partial '"type":"kill_ok"'
	for chain in 0 2; do
		netfault --lockstep --seed 1 --scratch -n 3 --nemesis kill --every 200ms --fault-chain $chain --until 2s \
			--trace t -- raft-node --quiet </dev/null
		assert_equal "$(jq -r '.fault.type // empty' t | grep -v -e restart -e heal | sort -u)" kill
	done
}

# ---- diagrams ----

# packets OPTION BODY...: writes a trace of a run with OPTION, in which c1 sends each BODY to n1.
packets() {
	local seq=0
	echo "{\"trace\":1,\"seed\":1,\"nodes\":[\"n1\"],\"options\":[\"$1\"]}"
	for body in "${@:2}"; do
		link="\"src\":\"c1\",\"dest\":\"n1\",\"seq\":$((++seq))"
		echo "{\"at\":${seq}000000,\"event\":\"send\",$link,\"message\":{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{$body}}}"
		echo "{\"at\":${seq}500000,\"event\":\"deliver\",$link}"
	done
}

@test "spacetime labels packets, and hides bare acks and probes only in a trace of hosts" {
	ports='"from":40000,"to":80'
	bodies=("\"type\":\"syn\",$ports" "\"type\":\"ack\",$ports" "\"type\":\"probe\",$ports"
		"\"type\":\"data\",$ports,\"data\":\"GET /%3Ca%0D%0A\"" "\"type\":\"udp\",$ports,\"data\":\"%00%01%FFa%\"")
	packets --hosts "${bodies[@]}" >t
	run -0 spacetime --text t
	assert_equal "$(sed -n 's/.*>-- n1 *//p' <<<"$output" | tr -s ' ')" "syn 40000>80
data 40000>80 GET /<a
udp 40000>80 5 bytes"
	run -0 spacetime t
	assert_output --partial '>:80 GET /&lt;a<'
	assert_output --partial '2 bare acks and probes'
	assert_equal "$(spacetime --text --types '!syn' t | grep -c '>--')" 2
	assert_equal "$(spacetime --text --types '*' t | grep -c '>--')" 5
	assert_equal "$(packets --virtual "${bodies[@]}" | spacetime --text | grep -c '>--')" 5
}

@test "the label of a packet ends with an ellipsis only if its payload is cut" {
	data='"type":"data","from":40000,"to":80,"data":'
	packets --hosts "$data\"abcdefghijklmnopqrstuvwxyz\"" "$data\"abcdefghijklmnopqrstuvwx%0D%0A\"" \
		"$data\"abc$(printf %40s '')d\"" >t
	run -0 spacetime --text t
	assert_equal "$(sed -n 's/.*40000>80 //p' <<<"$output" | xargs)" \
		"abcdefghijklmnopqrstuvwx… abcdefghijklmnopqrstuvwx abc…"
	run -0 spacetime t
	assert_output --regexp '>:80 abcd[a-x]*…<'
}

@test "a short payload is shown as text, unless it is binary or blank" {
	data='"type":"data","from":40000,"to":80,"data":'
	packets --hosts "$data\":1%0D%0A\"" "$data\"N\"" "$data\"ab%00\"" "$data\"%0D%0A\"" >t
	run -0 spacetime --text t
	assert_equal "$(sed -n 's/.*40000>80 //p' <<<"$output" | xargs)" ":1 N 3 bytes 2 bytes"
}

@test "a diagram labels a kill and a crash" {
	plan '1s kill "node":"n1","for":"1s"' '3s crash "node":"n1","for":"1s"'
	netfault --virtual --seed 1 -n 1 --plan plan --until 5s --trace t -- sleep 9 </dev/null
	run -0 spacetime t
	assert_output --regexp '>kill<.*>crash<'
	run -0 spacetime --text t
	assert_line --regexp ' fault +kill n1$'
}

@test "a partition cuts off a client only if it names that client" {
	plan '0s partition "groups":[["n1","c1"],["*"]]'
	ask='for n in n1 n2; do echo "{\"src\":\"{id}\",\"dest\":\"$n\",\"body\":{\"type\":\"x\"}}"; done; sleep 1'
	netfault --virtual --seed 1 -n 2 --plan plan --client "c1=$ask" --client "c2=$ask" --trace t -- sleep 9 </dev/null
	assert_equal "$(jq -r 'select(.event == "drop") | .src, .dest, .why' t | xargs)" "c1 n2 partition"
}

# ---- a failing seed ----

# bats test_tags=long
@test "a failing seed is shrunk with its final read, explained, and repeats in another directory" {
	# The store is a file in the shared directory, and each start of the node loses it.
	printf '#!/bin/sh\ncase $1 in read) cat "v$2" || true ;; write) echo "$3" >"v$2" ;; esac 2>/dev/null\n' >op
	chmod +x op
	plan '1s crash "node":"n1","for":"10ms"' '1.2s crash "node":"n1","for":"10ms"' \
		'1.4s crash "node":"n1","for":"10ms"' '4s pause "node":"n1"'
	run -1 timeout 300 netfault --hosts -n 'n1=rm -f v*; echo up; sleep 99' --plan plan --calm 5s --until 30s \
		--client 'c1=kvload --exec ./op --keys 3 --time 6s --history history' --judge 'lincheck history' \
		--seeds 1-5 --shrink 5m --keep found
	assert_line --regexp '^  shrunk in .* to 1 fault, [1-4][.0-9]* s \(from 4 faults, 6'
	assert_line --regexp '^  failure .* at [1-4]\.[0-9]+ s of virtual time'
	assert_line --regexp " --time [0-9.]+m?s --history history' "
	grep -q ' up$' found/node-logs/n1.log
	grep -q "class='spot'" found/picture.svg
	mkdir elsewhere
	cd elsewhere
	run -1 env -i PATH="$bin:/usr/bin:/bin" sh -c "${lines[-1]}"
	assert_output --partial "not linearizable"
}

# script NAME TEXT: writes a shell script.
script() {
	printf '#!/bin/sh\n%s\n' "$2" >"$1"
	chmod +x "$1"
}

# refused PATTERN CLIENT NODE [OPTION...]: the search ends with status 2, one line that matches, and no report.
refused() {
	run -2 --separate-stderr timeout 300 netfault --hosts -n 3 --nemesis all --lose-unsynced --calm 1s --until 40s \
		--seeds 1-100 --client "c1=$2" --judge "${judge:-lincheck history}" "${@:4}" -- "$3"
	assert_output ""
	assert_equal "$(messages | wc -l)" 1
	assert_regex "$(messages)" "^netfault: seed 1: cannot run $1"
	[ ! -e seed-1 ]
}

@test "a search names a missing client, server or judge in one line" {
	script node 'exec sleep 99'
	refused "client 'c1': .*no-such-client: .*not found" no-such-client ./node
	judge=no-such-judge refused "--judge 'no-such-judge': a command is missing" true ./node
	for text in 'exec no-such-server' 'no-such-server & wait' 'no-such-server || exit 1'; do
		script node "echo starting; $text"
		refused "node 'n.': .*no-such-server: .*not found" 'sleep 9' ./node
	done
	refused "node 'n.': .*no-such-server: .*not found" 'sleep 9' ./node --restart
}

@test "a search names a missing or garbled adapter, and a wrong option of kvload, in one line" {
	script node 'exec sleep 99'
	load='kvload --exec ./op --keys 3 --time 1s --history history'
	refused "client 'c1': kvload: cannot run adapter '.*op'" "$load" ./node
	script op 'echo garbage'
	refused "client 'c1': kvload: adapter '.*op' printed 'garbage'" "$load" ./node
	refused "client 'c1': kvload: .*--bogus" "$load --bogus" ./node
	for text in no-such-cli 'no-such-cli || echo fail'; do
		script op "$text"
		refused "client 'c1': .*no-such-cli: .*not found" "$load" ./node
	done
}

@test "a report quotes the log line of a server that is missing in the background" {
	script op 'exit 1'
	run -1 timeout 300 netfault --hosts -n 'n1=no-such-server & exec sleep 99' --seeds 1 --shrink 0s \
		--client 'c1=kvload --exec ./op --time 1s'
	assert_line --regexp '^  logged +n1: .*no-such-server: .*not found$'
}

@test "a report quotes the log line of a name that no host has" {
	unshare -rn true || skip "no network namespace keeps a faulty query from the machine's resolver"
	script op 'getent hosts n7'
	run -1 unshare -rn timeout 300 netfault --hosts -n 'n1=sleep 99' --seeds 1 --shrink 0s \
		--client 'c1=kvload --exec ./op --time 1s'
	assert_line "  logged        c1: simtime: no host has the name 'n7'"
}

@test "the hint about a host that polls suggests no change of its code or of --look-cost" {
	run -0 --separate-stderr hosts --until 3s -n 1 -- /usr/bin/python3 -Sc $'import os\nwhile True: os.sched_yield()'
	assert_regex "$(messages)" "^netfault: node 'n1' polls without waiting, .*: turn off busy polling in its settings$"
}

@test "a failure after a harmless missing command is still a failing seed" {
	run -1 timeout 300 netfault --hosts -n 'n1=no-such-tool; echo corrupt >&2; exit 1' --client 'c1=sleep 1' \
		--seeds 1-2 --shrink 0s
	assert_line --partial "seed 1 fails: n1: corrupt"
}

# bats test_tags=long
@test "a shrunk run keeps the status and the error of its client" {
	plan '1s crash "node":"n1","for":"10ms"' '2s crash "node":"n1","for":"10ms"' '3s crash "node":"n1","for":"10ms"'
	# One crash causes another failure than two crashes do.
	local others=('echo no write succeeded >&2; exit 1' 'echo no recovery after 2 starts >&2; exit 5')
	for other in "${others[@]:0:$(scaled 2 1)}"; do
		script check "sleep 4; n=\$(wc -l <starts)
			case \$n in 1) ;; 2) $other ;; *) echo no recovery after \$n starts >&2; exit 1 ;; esac"
		run -1 timeout 300 netfault --hosts -n 'n1=echo >>starts; exec sleep 99' --plan plan \
			--client "c1=$PWD/check" --seeds 1 --shrink 5m
		assert_line "seed 1 fails: c1: no recovery after 3 starts; client 'c1' ended with status 1"
		assert_line --regexp '^  shrunk in .* to 2 faults'
	done
}

# bats test_tags=long
@test "shrinking drops the late faults, and moves the calm" {
	local faults=('1s crash "node":"n1","for":"10ms"')
	for late in 0 8; do
		for ((i = 0; i < late; i++)); do
			faults+=("4.${i}s pause \"node\":\"n1\",\"for\":\"10ms\"")
		done
		plan "${faults[@]}"
		run -1 timeout 300 netfault --hosts -n 'n1=echo >>starts; exec sleep 99' --plan plan --calm 5s \
			--client 'c1=kvload --exec true --keys 1 --rate 4 --time 6s' --judge '[ "$(wc -l <starts)" = 1 ]' \
			--seeds 1 --jobs 1 --shrink 5m --keep "found$late"
		assert_line --regexp ' --calm ([0-9]+ms|[0-3][.0-9]*s) '
		assert_equal "$(jq -r .type "found$late/plan")" crash
	done
}

# A server on port 7 that replies to each line with its host's name.
server() {
	cat >server <<'.'
#!/usr/bin/python3 -IS
import os, select, socket
def receive(s):
    try:
        return s.recv(100)
    except ConnectionResetError:  # the client has closed its socket before the reply
        return b""
listener = socket.create_server(("", 7))
links = []
while True:
    for s in select.select([listener, *links], [], [])[0]:
        if s is listener:
            links.append(s.accept()[0])
        elif receive(s):
            s.send(os.uname().nodename.encode())
        else:
            links.remove(s)
.
	# ask AT:HOST...: at each second AT, prints the reply or the error. It keeps a connection until that fails.
	cat >ask <<'.'
#!/usr/bin/python3 -IS
import socket, sys, time
start, links = time.monotonic(), {}
for at, host in (word.split(":") for word in sys.argv[1:]):
    time.sleep(max(0, start + float(at) - time.monotonic()))
    try:
        s = links[host] = links.get(host) or socket.create_connection((host, 7), 0.4)
        s.send(b"who?\r\n")
        print(s.recv(100).decode(), flush=True)
    except OSError as e:
        print(type(e).__name__, flush=True)
        links.pop(host, None)
.
	chmod +x server ask
}

# Prints what a host wrote, on one line.
said() {
	sed -n "s/^$1: //p" <<<"$stderr" | xargs
}

# ---- links ----

# Prints the distinct delays of the delivered packets, in nanoseconds.
delays() {
	jq -s -r '[group_by([.src, .dest, .seq])[] | select(map(.event) == ["send", "deliver"]) | .[1].at - .[0].at] |
		unique | join(" ")' "$1"
}

@test "a link takes 1 ms unless a delay is given, also after a heal or a calm, and in a replay" {
	server
	plan '1s link "link":"n1>n1","delay":"5ms"' '2s heal'
	hosts -n 1 --client 'c1=./ask 1:n1 2.5:n1 4:n1' --plan plan --calm 3s --trace t -- ./server
	assert_equal "$(delays t)" 1000000
	hosts -n 1 --client 'c1=./ask 1:n1 4:n1' --delay 3ms --calm 3s --trace given -- ./server
	assert_equal "$(delays given)" "1000000 3000000"
	netfault --hosts -n 1 --client 'c1=./ask 1:n1 2.5:n1 4:n1 5:n1 6:n1' --replay t --trace longer -- ./server
	assert_equal "$(delays longer)" 1000000
}

@test "a client is on the side of a partition that names it, and otherwise reaches every node" {
	server
	plan '1s partition "groups":[["n1","c1"],["*"]],"for":"2s"' '3s isolate "node":"n1","for":"2s"' \
		'5s isolate "node":"c2","for":"1s"'
	run -0 --separate-stderr hosts -n 2 --plan plan --client 'c1=./ask 1.1:n1 2:n2 3.5:n1 5.2:n2' \
		--client 'c2=./ask 1.1:n1 2:n2 3.5:n1 5.2:n2 7:n2' -- ./server
	assert_equal "$(said c1)" "n1 TimeoutError n1 n2"
	assert_equal "$(said c2)" "n1 n2 n1 TimeoutError n2"
}

@test "damaged packets, and packets for a crashed node or an exited client, cause no warning" {
	server
	plan '3s crash "node":"n1"'
	run -0 --separate-stderr hosts -n 1 --corrupt 0.2 --truncate 0.1 --duplicate 0.3 --plan plan --trace t \
		--client 'c1=./ask 1:n1 1:n1 1:n1 1:n1 4:n1 >/dev/null' --client 'c2=./ask 1:n1 >/dev/null' -- ./server
	assert_equal "$(messages)" ""
	grep -q '"event":"corrupt"' t
	grep -q '"why":"down"' t
}

@test "a kill closes and refuses connections, a crash is silence, and a replay repeats both" {
	server
	plan '2s kill "node":"n1","for":"2s"' '6s crash "node":"n1","for":"2s"'
	client=(-n 1 --client 'c1=./ask 1:n1 2.5:n1 2.7:n1 3:n1 5:n1 6.5:n1 7:n1 9:n1')
	run -0 --separate-stderr hosts "${client[@]}" --plan plan --twice --trace t -- ./server
	assert_equal "$(said c1)" "n1 BrokenPipeError ConnectionRefusedError n1 TimeoutError TimeoutError n1"
	assert_equal "$(jq -r 'select(.node).event' t | xargs)" "start death start death start"
	netfault --hosts "${client[@]}" --replay t --trace again -- ./server
	diff <(sed 1d t) <(sed 1d again)
	run -0 spacetime t
	assert_output --regexp '>kill<.*>crash<'
	run -0 spacetime --text t
	assert_line --regexp ' fault +kill n1$'
}

@test "a paused host can be killed, a killed host cannot be paused, and its crash is silence" {
	server
	plan '1s pause "node":"n1"' '2s kill "node":"n1"' '2.5s pause "node":"n1"' '2.6s kill "node":"n1"' \
		'4s crash "node":"n1"' '5s kill "node":"n1"' '6s restart "node":"n1"'
	run -0 --separate-stderr hosts -n 1 --plan plan --client 'c1=./ask 1.1:n1 3:n1 4.1:n1 5.1:n1 7:n1' -- ./server
	assert_equal "$(said c1)" "TimeoutError ConnectionRefusedError TimeoutError TimeoutError n1"
}

@test "a search warns of runs in which the nemesis started no fault" {
	local search=(netfault --hosts --seeds 1-2 --nemesis pause --until 5s -n 'n1=exec sleep 99')
	run -0 "${search[@]}" --every 1h </dev/null
	assert_line '2 seeds, none fails; 2 passed with a warning, first seed 1'
	assert_line --regexp 'warning +the nemesis started no fault'
	run -0 --separate-stderr "${search[@]}" --every 100ms </dev/null
	assert_output '2 seeds, none fails'
}
