#!/usr/bin/env bats
# Three hosts on a network of their own, brought up by the commands of faultline-hosts(7) itself.  What is not there is replaced by
# what it does: `apt install` copies the files of the package, and systemctl does what the units say (hosts/apt, hosts/systemctl).
# `tests/long/deb/run hosts` runs the same tests with the real package under systemd.
# bats file_tags=tool:faultline-host,tier:peers,slow
# inputs: build/bin build/share cmd/faultline-host man/man7/faultline-hosts.7 tests/host/hosts

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load hosts

setup_file() {
	local why n
	why=$(hosts_missing)
	[ -z "$why" ] || skip "$why"
	hosts_prepare
	host_boot admin 10.0.0.254
	for n in 1 2 3 4; do host_boot "n$n" "10.0.0.$n"; done
	on admin 'apt install ./faultline_*.deb'
}

teardown_file() {
	hosts_end
}

setup() {
	clients='kv -s unix:/run/faultline/clients' control='kv -s unix:/run/faultline/control'
}

@test "ten commands make three bare hosts a running store, for clients elsewhere, too" {
	as_the_page_says 'Set up the cluster'
	as_the_page_says 'Check the cluster'
}

@test "one setting serves redis-cli and redis-py over TLS" {
	as_the_page_says 'Serve Redis clients'
}

# nothing COMMAND: it gets no line from a port, whatever it says there.
nothing() {
	echo "$1"
	run --separate-stderr on admin "timeout -k 1 5 $1"
	assert_output ''
}

@test "strangers, and friends at the wrong port, get nothing and change nothing" {
	local port request='{"src":"x","dest":"*","body":{"type":"write","msg_id":1,"key":"greeting","value":"stolen"}}'
	on admin 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout self -subj /CN=n2 2>/dev/null >self.crt
		cat self.crt >>self; cp -r cluster/clients/alice/certs/own.pem alice; cp cluster/hosts/n2/certs/own.pem n2'
	for port in 7000 7001; do
		nothing "sh -c 'echo \"\$0\" | socat -t 2 - TCP:10.0.0.1:$port' '$request'"
		nothing "sh -c 'echo \"\$0\" | socat -t 2 - OPENSSL:10.0.0.1:$port,verify=0' '$request'"
		nothing "sh -c 'echo \"\$0\" | socat -t 2 - OPENSSL:10.0.0.1:$port,verify=0,cert=self' '$request'"
		nothing "curl -s -m 2 -d '$request' http://10.0.0.1:$port"
		nothing "curl -s -m 2 -k -d '$request' https://10.0.0.1:$port"
		nothing "kv -s tcp:10.0.0.1:$port -t 1s get greeting"
	done
	nothing "sh -c 'echo \"\$0\" | socat -t 2 - OPENSSL:10.0.0.1:7001,verify=0,cert=alice' '$request'"
	nothing "sh -c 'echo \"\$0\" | socat -t 2 - OPENSSL:10.0.0.1:7000,verify=0,cert=n2' '$request'"
	# The same with the right certificate, so that what is above says something.  An election could fail this write.
	for n in n1 n2 n3; do
		on $n 'echo option --election-timeout=1s >>/etc/faultline/host; systemctl restart faultline'
		on $n "$clients -t 60s wait caught-up"
	done
	run on admin "echo '${request/stolen/hello}' | socat -t 5 - OPENSSL:10.0.0.1:7000,cafile=cluster/hosts.pem,commonname=n1,cert=alice"
	assert_output --partial write_ok
	run on n1 "$clients get greeting"
	assert_output hello
}

# bats test_tags=long
@test "a host that vanishes for 20 s is reached at once when it is back, and the history is linearizable" {
	local back misses=0
	on n1 "$control transfer n2"
	# shellcheck disable=SC2016  # for the sh there
	on alice 'faultline-host -f alice/host connect sh -c "exec kvload -s \${FAULTLINE_SERVER%%,*} --sessions --clients 5 --rate 200 --keys 10 \
		--time 26s --history history -o speed"' >/dev/null &
	on admin 'until [ -s ~alice/history ]; do sleep 0.1; done; ip link set n2 down'
	on n1 "$clients put while away"
	sleep 20        # sleep: the length of the outage, which may be longer
	on admin 'ip link set n2 up'
	back=$SECONDS
	until on n1 "$clients --to n2 -t 500ms get while" 2>/dev/null; do
		# A miss takes half a second. It counts only if the machine is fast enough for n3 to reply in that time.
		! on n1 "$clients --to n3 -t 500ms get while" 2>/dev/null || misses=$((misses + 1))
		((misses < 16 && SECONDS < back + 120)) || fail "n2 is not reached $((SECONDS - back)) s after it was back"
	done
	wait $!
	run on alice 'lincheck history'
	assert_success
	assert_output --partial 'linearizable: '
}

# bats test_tags=long
@test "backups, a renewal, a host replaced, added and removed, an upgrade: the commands of the page" {
	as_the_page_says 'Restrict clients to their keys'
	on admin 'faultline-certs client bob'
	as_the_page_says 'Revoke a client'
	as_the_page_says 'Take backups'
	as_the_page_says 'Renew certificates'
	on n2 'systemctl stop faultline; rm -r /var/lib/faultline/n2'
	as_the_page_says 'Replace a host'
	as_the_page_says 'Add a host'
	run -0 on n1 'kv -s unix:/run/faultline/clients -t 1m health'
	refute_output --regexp 'differ|no remote clients'
	as_the_page_says 'Upgrade'
	as_the_page_says 'Remove a host'
	as_the_page_says 'Restore a backup'
}

@test "two of three hosts are lost: the page makes a new cluster of the third" {
	on n2 'systemctl stop faultline'
	on n3 'systemctl stop faultline'
	as_the_page_says 'Recover from a lost majority'
	run on n2 "$clients get greeting"
	assert_output hello
}
