#!/usr/bin/env bats
# netfault's options for TLS, relays and background commands, without faultline-host.
# bats file_tags=tool:netfault,tier:quick,sanitized-only
# inputs: faultline-certs kv netfault raft-node
# shellcheck disable=SC2016  # netfault's shell expands the commands

load ../lib/setup

own=cluster/hosts/n1/certs/own.pem

teardown() { [ -z "${pid-}" ] || { kill "$pid" && wait "$pid"; } || true; }

start() {
	netfault -n n1=raft-node --listen unix:admin "$@" </dev/null 2>log 3>&- &
	pid=$!
	kv -s unix:admin -t 60s wait leader
}

has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

@test "a mistake in an option for TLS or a relay is explained" {
	faultline-certs host n1=127.0.0.1
	while IFS='|' read -r options message; do
		# shellcheck disable=SC2086  # several words
		run -2 netfault -n n1=cat $options </dev/null
		assert_output --partial "$message"
	done <<-.
		--listen-clients tls:127.0.0.1:0|--certificate
		--peer n2=tls:127.0.0.1:1|--certificate
		--certificate $own --listen tls:127.0.0.1:0|TLS needs --listen-clients or --listen-peers
		--certificate $own --listen-control tls:127.0.0.1:0|TLS needs --listen-clients or --listen-peers
		--certificate missing --listen-peers tls:127.0.0.1:0|cannot read 'missing': No such file
		--certificate $own --lockstep|--certificate
		--relay unix:a|must be ADDR=unix:PATH
		--rights /dev/null --relay unix:a=unix:{client}|{client} needs a tls: address
	.
}

@test "kv refuses a tls: address, and names the command that connects" {
	run -2 kv -s tls:127.0.0.1:1 get a
	assert_output --partial 'faultline-host'
}

@test "a relay waits for its server, and passes on the end of each direction" {
	start --relay unix:front=unix:back --background 'until [ -e go ]; do sleep 0.05; done; exec socat -t 60 UNIX-LISTEN:back EXEC:cksum'
	assert_equal "$({ seq 10 && touch go && seq 300000; } | socat -t 60 - UNIX-CONNECT:front)" "$({ seq 10 && seq 300000; } | cksum)"
}

@test "a background command is restarted, and its processes do not outlive it" {
	start --background 'exec 9>lock; flock 9; sleep 600 & echo $$ >>pids; wait'
	eventually has_lines pids 1
	kill -s KILL "$(cat pids)"
	eventually has_lines pids 2
	kill "$pid"
	flock -w 60 lock true
}
