#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`; `run` sets stderr
# faultline-host with TLS, on loopback: reloads, revocations, access and backups.
# bats file_tags=tool:faultline-host,tier:peers,slow
# inputs: faultline-certs faultline-host kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# tls_address CERTS PORT: prints the socat address of n1's port.
tls_address() { echo "OPENSSL:$(address_of n1):$2,commonname=n1,cafile=$1/hosts.pem,cert=$1/own.pem"; }

# request TYPE ID
request() { echo "{\"src\":\"c\",\"dest\":\"n1\",\"body\":{\"type\":\"$1\",\"msg_id\":$2}}"; }

# hold ADDRESS: opens a connection that reads descriptor 5 and writes the file `replies`. Sets $held.
hold() {
	mkfifo requests
	socat - "$1" <requests >replies 3>&- &
	held=$!
	started+=("$held")
	exec 5>requests
}

has_reply() { request status "$1" >&5 && eventually grep -q "\"in_reply_to\":$1" replies; }

has_all_peers() { [ "$(kv -s "unix:$1/run/control" net nodes | sort | xargs)" = 'n1 n2 n3' ]; }

are_connected() { on_host n1 -t 2s --to n2 status && on_host n2 -t 2s --to n1 status; }

has_exited() { ! kill -0 "$1" 2>/dev/null; }

# list_socats PID: prints the socat processes among the descendants of that process.
list_socats() {
	local parents=$1
	while [ -n "$parents" ]; do
		pgrep -x -P "$parents" socat || true
		parents=$(pgrep -d , -P "$parents" || true)
	done
}

count_socats() { list_socats "$1" | wc -l; }

has_socats() { [ "$(count_socats "$(cat "$1/run/pid")")" = "$2" ]; }

served_serial() {
	openssl s_client -connect "$(address_of n1):$1" -cert alice/certs/own.pem </dev/null 2>/dev/null | openssl x509 -noout -serial
}

# bats test_tags=long
@test "a reload, also with a renewed certificate, closes no connection of a client or peer" {
	local losses name
	make_cluster n1 n2 n3
	start_host n1 n2 n3
	on_host n1 wait caught-up
	for name in n1 n2 n3; do eventually has_all_peers $name; done
	as_client alice put a 1
	hold "$(tls_address alice/certs "$clients_port")"
	has_reply 1
	losses=$(cat n?.log | grep -c 'is lost' || true)
	faultline-host -f n1/host reload
	has_reply 2
	faultline-certs host "n1=$(address_of n1)"
	cp -r cluster/hosts/n1/certs n1
	faultline-host -f n1/host reload
	has_reply 3
	assert_equal "$(served_serial "$clients_port")" "$(openssl x509 -noout -serial -in n1/certs/own.pem)"
	assert_equal "$(served_serial "$peers_port")" "$(openssl x509 -noout -serial -in n1/certs/own.pem)"
	assert_equal "$(cat n?.log | grep -c 'is lost' || true)" "$losses"
	stop_host n1
	eventually has_exited "$held"
}

# bats test_tags=long
@test "a reload with broken certificates or changed ports leaves the host as it is" {
	make_cluster n1 n2
	start_host n1 n2
	as_client alice put a 1
	cp n1/certs/own.pem good
	head -n 8 good >n1/certs/own.pem
	run faultline-host -f n1/host reload
	assert_failure 2
	expire_certificate n1
	run faultline-host -f n1/host reload
	assert_failure 2
	assert_output --regexp 'nothing was reloaded: .*certificate has expired'
	cp good n1/certs/own.pem
	echo 'peers-port 24509' >>n1/host
	run faultline-host -f n1/host reload
	assert_success
	assert_output --partial 'the other changes take effect at the next restart'
	assert_equal "$(kv -s unix:n1/run/control net nodes)" $'n1\nn2'
	as_client alice --to n1 put a 2
}

@test "the port for peers admits a host's certificate only while the settings list that host" {
	local n2=cluster/hosts/n2/certs address
	make_cluster n1
	faultline-certs host "n2=$(address_of n2)"
	start_host n1
	on_host n1 put a 1
	for certs in $n2 $n2 n1/certs; do
		address=$(tls_address "$certs" "$peers_port"),retry=600,interval=0.1,shut-none
		run --separate-stderr socat -t "$patience" - "$address" <<<"$(request backup 1)"
		assert_output ''
	done
	assert_equal "$(grep -c "refused 'n2' from 127.* the settings list no other host of that name" n1.log)" 1
	echo "host n2 $(address_of n2)" >>n1/host
	faultline-host -f n1/host reload
	hold "$(tls_address $n2 "$peers_port")"
	has_reply 1
	sed -i '/^host n2 /d' n1/host
	faultline-host -f n1/host reload
	eventually has_exited "$held"
}

@test "the port for peers refuses a client's certificate, even with the name of a listed host" {
	local address
	make_cluster n1
	echo "host alice $(address_of n2)" >>n1/host
	start_host n1
	eventually socat -u /dev/null "TCP:$(address_of n1):$peers_port"
	address=$(tls_address alice/certs "$peers_port"),shut-none
	run --separate-stderr socat -t "$patience" - "$address" <<<"$(request status 1)"
	assert_output ''
	eventually grep -q "refused a connection from .*:$peers_port': .*certificate" n1.log
	hold "$(tls_address alice/certs "$clients_port"),retry=600,interval=0.1"
	has_reply 2
}

# bats test_tags=long
@test "a host runs no relay for its peers and clients" {
	make_cluster n1 n2
	start_host n1 n2
	eventually are_connected
	hold "$(tls_address alice/certs "$clients_port")"
	has_reply 1
	has_socats n1 0
}

# bats test_tags=long
@test "moving a host closes both directions" {
	make_cluster n1 n2
	start_host n1 n2
	eventually are_connected
	hold "$(tls_address n2/certs "$peers_port")"
	has_reply 1
	sed -i "s/^host n2 .*/host n2 $(address_of n9)/" n1/host
	faultline-host -f n1/host reload
	eventually has_exited "$held"
	assert_equal "$(kv -s unix:n1/run/control net nodes)" $'n1\nn2\tdown'
}

# bats test_tags=long
@test "a host retries a peer with an expired certificate, and logs the address and the cause once" {
	make_cluster n1 n2
	cp n2/certs/own.pem good
	expire_certificate n2
	start_host n2 n1
	eventually grep -q "$(address_of n2):$peers_port.*certificate has expired" n1.log
	sleep 5 # sleep: time for two more attempts, which log nothing
	assert_equal "$(grep -c "$(address_of n2):$peers_port.*certificate has expired" n1.log)" 1
	cp good n2/certs/own.pem
	faultline-host -f n2/host reload
	eventually are_connected
}

# bats test_tags=long
@test "a node that is composed by hand with socat joins a host" {
	local keys=cafile=n2/certs/hosts.pem,cert=n2/certs/own.pem
	make_cluster n1 n2
	start_host n1
	netfault -n 'n2=raft-node --data n2/data' --peer n1=unix:to-n1 --listen unix:by-hand </dev/null 2>n2.log 3>&- &
	started+=($!)
	socat UNIX-LISTEN:to-n1,fork "$(tls_address n2/certs "$peers_port")" 3>&- &
	started+=($!)
	socat "OPENSSL-LISTEN:$peers_port,bind=$(address_of n2),fork,reuseaddr,$keys" UNIX-CONNECT:by-hand 3>&- &
	started+=($!)
	as_client alice put a 1
	assert_equal "$(kv -s unix:by-hand -t "${patience}s" --to n2 get a)" 1
}

# bats test_tags=long
@test "with certificates, the private socket to-NAME leads to that host while it is reachable" {
	make_cluster n1 n2
	mkdir -p n2/run
	socat -u UNIX-LISTEN:n2/run/to-n1,unlink-close=0 /dev/null 3>&- &
	eventually socat -u /dev/null UNIX-CONNECT:n2/run/to-n1
	wait $!
	start_host n2
	eventually test ! -e n2/run/to-n1
	start_host n1
	eventually test -S n2/run/to-n1
	assert_equal "$(stat -c %a n2/run/to-n1)" 700
	run -0 socat -t "$patience" - UNIX-CONNECT:n2/run/to-n1 <<<"$(request status 1)"
	assert_output --regexp '"src":"n1".*"status_ok"'
	hold UNIX-CONNECT:n2/run/to-n1
	has_reply 2
	stop_host n1
	eventually test ! -e n2/run/to-n1
	eventually has_exited "$held"
	start_host n1
	eventually test -S n2/run/to-n1
	stop_host n2
	[ ! -e n2/run/to-n1 ]
}

@test "without certificates, hosts reach each other through the sockets to-NAME" {
	make_cluster n1 n2
	rm -r n1/certs n2/certs
	start_host n1 n2
	ln -s "$PWD/n2/run/peers" n1/run/to-n2
	ln -s "$PWD/n1/run/peers" n2/run/to-n1
	on_host n1 put a 1
	assert_equal "$(on_host n2 get a)" 1
}

# bats test_tags=long
@test "join, leave and backup work at the control socket of any host" {
	make_cluster n1 n2
	start_host n1 n2
	on_host n1 put a 1
	kv -s unix:n1/run/control -t "${patience}s" transfer n1
	faultline-certs host "n3=$(address_of n3)"
	deploy n3
	start_host n3
	for name in n1 n2; do
		echo "host n3 $(address_of n3)" >>$name/host
		faultline-host -f $name/host reload
	done
	kv -s unix:n2/run/control -t "${patience}s" join n3
	kv -s unix:n3/run/control -t "${patience}s" --to n1 backup copy
	kv -s unix:n3/run/control -t "${patience}s" leave n2
	assert_equal "$(on_host n1 --to n1 status | jq -c .voters)" '["n1","n3"]'
	[ -s copy ]
}

# bats test_tags=long
@test "a client keeps working at each step of revoking a host or another client" {
	make_cluster n1
	faultline-certs host "n2=$(address_of n2)"
	faultline-certs client bob
	cp -r cluster/clients/bob bob
	cp alice/host bob
	start_host n1
	faultline-certs shut-out n2
	cp -r cluster/hosts/n1/certs n1
	faultline-host -f n1/host reload
	as_client alice put a 1
	cp -r cluster/clients/alice/certs alice
	as_client alice put a 2
	as_client bob put a 3
	faultline-certs shut-out bob
	cp -r cluster/clients/alice/certs alice
	as_client alice put a 4
	cp -r cluster/hosts/n1/certs n1
	stop_host n1
	start_host n1
	as_client alice put a 5
	run ! as_client bob -t 1s put a 6
	assert_equal "$(as_client alice get a)" 5
}

# bats test_tags=long
@test "two hosts can reconnect after each step of revoking a third" {
	local file name
	make_cluster n1 n2
	faultline-certs host "n3=$(address_of n3)"
	start_host n1 n2
	run faultline-certs shut-out n3
	assert_equal "$(grep -o 'hosts/n[^ ]*' <<<"$output" | xargs)" 'hosts/n1/certs/own.pem hosts/n2/certs/own.pem hosts/n1/certs hosts/n2/certs'
	for file in own hosts; do
		for name in n1 n2; do
			cp "cluster/hosts/$name/certs/$file.pem" "$name/certs"
			faultline-host -f "$name/host" reload
			stop_host n2
			start_host n2
			eventually are_connected
		done
	done
}

@test "a port that is in use fails the start" {
	make_cluster n1
	start_host n1
	as_client alice put a 1
	sed 's|/n1/|/other/|' n1/host >n1/other
	run faultline-host -f n1/other run
	assert_failure 2
	assert_output "faultline-host: cannot listen at $(address_of n1):$clients_port: Address already in use"
}

@test "without a majority, backup fails but saves the node's state apart; connect does not report a dead host" {
	make_cluster n1 n2
	start_host n1 n2
	on_host n1 put a 1
	faultline-host -f n2/host backup
	stop_host n1
	run as_client alice --to n2 get --stale a
	assert_output 1
	echo 'keep 1' >>n2/host
	run faultline-host -f n2/host backup
	assert_failure 4
	assert_output --partial 'no backup, because this host reaches no majority'
	assert_regex "$(echo n2/backups/*)" '^n2/backups/n2-[-0-9T:]*Z n2/backups/n2-stale$'
}
