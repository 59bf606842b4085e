#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2154  # what looks like a command stays text; `run` sets stderr
# faultline-certs and faultline-host on one machine: what is wrong is told before anything starts, and nothing is left behind.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv netfault paxos-node raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# wrong REASON LINE...: settings that check refuses.
wrong() {
	local reason=$1
	shift
	printf '%s\n' "$@" >settings
	run --separate-stderr faultline-host -f settings check
	assert_equal "$status: $stderr" "2: faultline-host: settings$reason"
	run faultline-host -f settings run
	assert_failure 2
}

@test "a setting that is wrong is told with file, line and reason, and nothing starts" {
	wrong ":2: unknown setting 'nmae'" '# a comment' 'nmae n1'
	wrong ":1: name 'n/1': a name must start with a letter or digit, and may also contain . _ and -" 'name n/1'
	wrong ":2: host 'n2': '10.0.0' is not an address such as 10.0.0.1, [2001:db8::1] or one.example.org" 'name n1' 'host n2 10.0.0'
	wrong ":2: host 'n1' has another address above" 'host n1 10.0.0.1' 'host n1 10.0.0.2'
	wrong ":1: clients-port '70000': must be a number from 1 to 65535" 'clients-port 70000'
	wrong ": run: the socket's path '/$(printf %099d 0)/control' is longer than 107 bytes" 'name n1' 'host n1 10.0.0.1' "run /$(printf %099d 0)"
	wrong ":1: network 'open': must be 'trusted', or left out" 'network open'
	wrong ": no host is listed: add a line such as 'host n1 10.0.0.1' for each host" 'name n1'
	wrong ": this host has no name: add a line such as 'name n1', or set FAULTLINE_SETTING_NAME" 'host n1 10.0.0.1'
	wrong ": this host has no address: add a line 'host n2 ADDRESS'" 'name n2' 'host n1 10.0.0.1'
	wrong ": option: raft-node: unknown option '--bogus'" 'name n1' 'host n1 10.0.0.1' 'option --bogus'
	wrong ": option: raft-node: --snapshot-every '\$(touch ran) \`touch ran\`': must be a size from 1 to 1024T" 'name n1' 'host n1 10.0.0.1' \
		'option --snapshot-every=$(touch ran) `touch ran`'
	[ ! -e ran ] || fail "a setting was run"
}

@test "settings that an editor of Windows has saved are read as they are meant" {
	printf '\xef\xbb\xbfname n1\r\nhost n1 10.0.0.1\r\n' >settings
	faultline-host -f settings check
	printf 'name n1\r\nhost n1 10.0.0.1\r\n' | iconv -t UTF-16 >settings
	faultline-host -f settings check
}

# bats test_tags=long
@test "settings may be aligned with spaces and tabs, and a comment may follow a value that cannot contain one" {
	printf '%b\n' '  name\t\tn1  # this host' 'host   n1 \t 10.0.0.1\t# rack 1' 'host\tn10\t[::1]  ' 'join  # later' \
		'keep   7 #days' 'option  --snapshot-every   64M' 'option\t--machine' 'option\tcat  -u' >settings
	run faultline-host -f settings check
	assert_success
	assert_output ''
	wrong ":1: host 'n1': the address is missing" 'host n1  # 10.0.0.1'
}

@test "check warns of a comment that becomes part of an option" {
	printf '%s\n' 'name n1' 'host n1 10.0.0.1' "data $PWD/a#b" 'option --metrics' "option $PWD/big	# the large disk" >settings
	run -0 faultline-host -f settings check
	assert_output --partial "settings:5: option '$PWD/big	# the large disk': the text from '#' on is part of the value"
}

@test "check warns of two hosts at one address, in any spelling" {
	local pair pairs=('10.0.0.2 [::FFFF:a00:2]' '10.0.0.2 10.0.0.2' 'Two.example two.EXAMPLE' 'localhost 127.0.0.1'
		'[2001:db8::2] [2001:0DB8:0:0:0:0:0:2]' '[::1] [0::0:01]' '[1::] [1:0:0:0:0:0:0::]' '[::ffff:10.0.0.2] 10.0.0.2')
	for pair in "${pairs[@]:0:$(scaled 8 1)}"; do
		printf '%s\n' 'name n1' 'host n1 10.0.0.1' "host n2 ${pair% *}" "host n3 ${pair#* }" >settings
		run -0 faultline-host -f settings check
		assert_output --partial "faultline-host: settings: hosts 'n2' and 'n3' have the same address, ${pair#* }: "
	done
	printf '%s\n' 'name n1' 'host n1 10.0.0.1' 'host n1 10.0.0.1' 'host n2 10.0.0.10' 'host n3 [::10.0.0.1]' 'host n4 [1::2]' \
		'host n5 [1:2::]' 'host n6 [::1:2]' 'host n7 [10::2]' 'host n8 1e1' 'host n9 1e01' >settings
	run -0 faultline-host -f settings check
	assert_output ''
}

# bats test_tags=long
@test "check refuses a 65th host, and a file larger than 1 MiB" {
	{ echo 'name n1'; seq 64 | sed 's/.*/host n& 10.0.0.&/'; } >settings
	run -0 faultline-host -f settings check
	assert_output ''
	wrong ":66: host 'n65': a cluster has at most 64 hosts" "$(cat settings)" 'host n65 10.0.0.65'
	truncate -s $((1024 * 1024 + 1)) settings
	run -2 faultline-host -f settings check
	assert_output 'faultline-host: settings: the file is larger than 1 MiB, which is the limit for settings'
}

@test "a certificate that is missing, another's, another cluster's or expired is told" {
	local own=cluster/hosts/n1/certs/own.pem why="the certificate in 'cluster/hosts/n1/certs/own.pem' is not valid here"
	refused() {
		run faultline-host -f cluster/hosts/n1/host check
		assert_failure 2
		assert_output "faultline-host: $1"
	}
	faultline-certs host n1=10.0.0.1 n2=10.0.0.2
	faultline-certs client alice
	faultline-certs -d other host n1=10.0.0.1
	faultline-host -f cluster/hosts/n1/host check
	cp cluster/hosts/n2/certs/own.pem $own
	refused "$why: it was not issued to 'n1'"
	cp cluster/clients/alice/certs/own.pem $own
	refused "$why: it was not signed by the authority in 'cluster/hosts/n1/certs/hosts.pem'"
	cp other/hosts/n1/certs/own.pem $own
	refused "$why: it was not signed by the authority in 'cluster/hosts/n1/certs/hosts.pem'"
	faultline-certs host n1=10.0.0.1
	openssl x509 -in $own >certificate
	openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | cat - certificate >$own
	refused "'$own' does not contain the private key of its certificate"
	faultline-certs host n1=10.0.0.1
	: >cluster/hosts/n1/certs/clients.pem
	refused "'cluster/hosts/n1/certs/clients.pem' does not contain a certificate"
	faultline-certs host n1=10.0.0.1
	expire_certificate n1
	refused "$why: certificate has expired (on 2020-01-02 00:00:00 UTC)"
	rm $own cluster/hosts/n1/certs/hosts.pem
	echo 'network trusted' >>cluster/hosts/n1/host
	faultline-host -f cluster/hosts/n1/host check
}

@test "faultline-certs keeps every key, lets nobody else read one, and refuses an authority that is not whole" {
	local key
	faultline-certs host n1=10.0.0.1
	key=$(openssl pkey -in cluster/hosts/n1/certs/own.pem)
	faultline-certs --days 7 host n1=10.0.0.1
	assert_equal "$(openssl pkey -in cluster/hosts/n1/certs/own.pem)" "$key"
	assert_equal "$(find cluster -type f -perm /077)" ''
	faultline-certs -d other host n1=10.0.0.1
	cp other/hosts.pem cluster
	run faultline-certs host n2=10.0.0.2
	assert_failure 2
	assert_output "faultline-certs: cannot sign for the hosts: 'cluster/hosts.key' is not the key of 'cluster/hosts.pem'"
	rm cluster/hosts.key
	run faultline-certs host n2=10.0.0.2
	assert_failure 2
	assert_output "faultline-certs: cannot sign for the hosts: 'cluster/hosts.key' is missing"
}

@test "who is shut out is believed nowhere, and the others of the same role go on with their keys" {
	local key
	faultline-certs host n1=10.0.0.1
	faultline-certs client alice bob
	cp -r cluster/clients/alice .
	key=$(openssl pkey -in cluster/clients/bob/certs/own.pem)
	run faultline-certs shut-out alice
	assert_success
	assert_line '    scp -r cluster/hosts/n1/certs root@10.0.0.1:/etc/faultline/'
	run ! openssl verify -CAfile cluster/hosts/n1/certs/clients.pem alice/certs/own.pem
	run openssl verify -CAfile cluster/hosts/n1/certs/clients.pem cluster/clients/bob/certs/own.pem
	assert_success
	assert_equal "$(openssl pkey -in cluster/clients/bob/certs/own.pem)" "$key"
	run faultline-certs shut-out alice
	assert_failure 2
	assert_output "faultline-certs: there is no 'alice' in 'cluster'"
}

# Whatever has this directory in its command.
running() { pgrep -f "$BATS_TEST_TMPDIR/run"; }
nothing_runs() { ! running; }

@test "however it ends, nothing is left; without certificates it listens on no port" {
	local signal host
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' 'host n2 127.0.0.2' "data $PWD/data" "run $PWD/run" >host
	for signal in TERM KILL; do
		faultline-host -f host run 2>log 3>&- &
		host=$!
		eventually test -S run/clients
		assert_equal "$(ss -Hltnp | grep -F -f <(running | sed 's/.*/pid=&,/'))" ''
		run faultline-host -f host run
		assert_failure 4
		assert_output --partial "this host is already running"
		kill -s $signal $host
		wait $host || true
		eventually nothing_runs
	done
}

# bats test_tags=long
@test "a renewal copies only certificates, and keeps the settings and the order of the hosts" {
	faultline-certs host n1=10.0.0.1 n2=10.0.0.2
	faultline-certs client alice
	echo 'node paxos-node' >>cluster/hosts/n1/host
	run faultline-certs host n1=10.0.0.1
	assert_output --partial "needs the other hosts' 'allow' lines"
	assert_equal "$(grep scp <<<"$output")" '    scp -r cluster/hosts/n1/certs root@10.0.0.1:/etc/faultline/'
	run faultline-certs client alice
	assert_line --partial 'copy cluster/clients/alice/certs over alice/certs'
	assert_equal "$(cat cluster/hosts/n1/host)" $'name n1\nnode paxos-node\nhost n1 10.0.0.1\nhost n2 10.0.0.2'
	run faultline-certs -d "it's here" host n1=10.0.0.1
	assert_line "    scp -r 'it'\\''s here'/hosts/n1/. root@10.0.0.1:/etc/faultline/"
	run -0 faultline-certs -d '-a b' host 'n1=[::1]'
	assert_line "    scp -r ./'-a b'/hosts/n1/. 'root@[::1]:/etc/faultline/'"
}

# bats test_tags=long
@test "after two revocations, the first authority accepts the remaining certificates and the last one no others" {
	local own=cluster/hosts/n1/certs/own.pem
	faultline-certs host n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
	cp -r cluster first
	faultline-certs shut-out n2
	cp -r cluster second
	faultline-certs shut-out n3
	openssl verify -CAfile first/hosts.pem -untrusted $own $own
	openssl verify -CAfile second/hosts.pem -untrusted $own $own
	run ! openssl verify -CAfile cluster/hosts.pem -untrusted $own first/hosts/n2/certs/own.pem
	run ! openssl verify -CAfile cluster/hosts.pem -untrusted $own second/hosts/n3/certs/own.pem
}

@test "a node that cannot start ends the host with status 3 and the reason" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/d1" "run $PWD/run1" >host
	raft-node --id n1 --nodes n1 --data "$(mkdir d1 && echo d1/n1)" </dev/null
	echo 'node paxos-node' | cat host - >other-protocol
	echo 'option --machine=./missing' | sed 's/d1/d2/; s/run1/run2/' host - >no-machine
	sed 's|/d1|/host/d3|; s/run1/run3/' host >no-directory
	local settings pids=() status
	for settings in other-protocol no-machine no-directory; do
		faultline-host -f $settings run 2>$settings.log 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		status=0
		wait "$pid" || status=$?
		assert_equal $status 3
	done
	assert_regex "$(tail -n 5 other-protocol.log)" "n1: paxos-node: .*raft.*node 'n1' cannot start"
	assert_regex "$(tail -n 7 no-machine.log)" 'missing: not found'
	assert_regex "$(cat no-directory.log)" 'Not a directory'
}

@test "a host with an expired certificate starts, takes backups, and shows both times in a readable metrics file" {
	make_cluster n1
	expire_certificate n1
	echo "option --metrics=$PWD/metrics.prom" >>n1/host
	start_host n1
	on_host n1 put a 1
	assert_regex "$(cat n1.log)" 'certificate has expired'
	eventually grep -qx 'faultline_backup_timestamp_seconds{id="n1"} 0' metrics.prom
	grep -qx 'faultline_certificate_expiry_timestamp_seconds{id="n1"} 1577923200' metrics.prom
	assert_equal "$(stat -c %a metrics.prom n1/data/n1)" $'644\n700'
	faultline-host -f n1/host backup
	eventually grep -qx "faultline_backup_timestamp_seconds{id=\"n1\"} $(stat -c %Y n1/backups/n1-*Z)" metrics.prom
}

# bats test_tags=long
@test "a revocation does not prolong the other certificates" {
	faultline-certs host n1=10.0.0.1
	faultline-certs --days 20 client alice bob
	faultline-certs shut-out bob
	openssl verify -CAfile cluster/clients.pem -attime $((EPOCHSECONDS + 19 * 86400)) cluster/clients/alice/certs/own.pem
	run ! openssl x509 -checkend $((22 * 86400)) -in cluster/clients/alice/certs/own.pem
}

@test "connect passes the caller's environment to the command" {
	make_cluster n1
	run env host=a name='b c' key="d'" run=e servers=f faultline-host -f alice/host connect printenv host name key run servers 3>&-
	assert_output $'a\nb c\nd\'\ne\nf'
}

@test "connect replaces a dangling link in the place of its socket" {
	make_cluster n1
	mkdir sockets
	ln -s nowhere sockets/n1
	FAULTLINE_SETTING_RUN=$PWD/sockets faultline-host -f alice/host connect test -S sockets/n1 3>&-
}

# with_new_socat LINE...: puts a socat first in PATH that prints these messages, as socat 1.8 words them, and then runs the real one.
# The copy of faultline-host beside it finds a netfault without OpenSSL.
with_new_socat() {
	mkdir bin
	cp -L "$(command -v faultline-host)" bin
	ln -s "$(dirname "$(command -v faultline-host)")/../share" share
	printf '#!/bin/sh\nexit 4\n' >bin/netfault
	printf '2026/01/02 03:04:05 socat[6] %s\n' "$@" >messages
	printf '#!/bin/sh\ncat "%s" >&2\nexec "%s" "$@"\n' "$PWD/messages" "$(command -v socat)" >bin/socat
	chmod +x bin/socat bin/netfault
	PATH=$PWD/bin:$PATH
}

@test "connect prints neither socat's warnings nor an unreachable host" {
	make_cluster n1
	with_new_socat 'W OpenSSL: Warning: this implementation does not check CRLs' 'W exiting on signal 15' \
		'W connect(5, AF=2 127.0.0.2:7100, 16): Connection refused' 'E OPENSSL:127.0.0.2:7100: Connection refused'
	run -0 faultline-host -f alice/host connect true 3>&-
	assert_output ''
}

@test "connect prints TLS errors, also the one that socat 1.8 calls a warning" {
	make_cluster n1
	with_new_socat 'W SSL_connect(): error:0A000086:SSL routines::certificate verify failed' \
		'E certificate is valid but its commonName does not match hostname "n2"'
	run -0 faultline-host -f alice/host connect true 3>&-
	assert_output "$(cat messages)"
}

@test "faultline-certs writes to the targets of symbolic links, and keeps the links" {
	local file files=(settings hosts/n1/host hosts/n1/certs/own.pem)
	faultline-certs host n1=10.0.0.1
	mkdir kept
	for file in "${files[@]}"; do
		mv "cluster/$file" kept
		ln -sr "kept/${file##*/}" "cluster/$file"
	done
	faultline-certs host n1=10.0.0.9
	assert_equal "$(find cluster -type l | wc -l)" 3
	assert_equal "$(grep -h '^host' kept/settings kept/host)" $'host n1 10.0.0.9\nhost n1 10.0.0.9'
	run -0 openssl x509 -in kept/own.pem -noout -ext subjectAltName
	assert_output --partial 10.0.0.9
}
