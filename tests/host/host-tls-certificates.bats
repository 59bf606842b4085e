#!/usr/bin/env bats
# shellcheck disable=SC2154  # host.bash sets the ports and `started`
# The certificates that each TLS port accepts, and the features of TLS that it offers. All tests share one host.
# A sanitized kv-redis cannot isolate itself, so tests/long/tls-threads.bats runs this suite with only netfault sanitized.
# bats file_tags=tool:faultline-host,tool:netfault,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/host/tls_probe.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host-redis.bash

# sign HOLDER AUTHORITY NAME EXTENSION [OPTION...]: writes HOLDER.pem, for the key ec.key or $key.key.
sign() {
	: >index
	cp "${key:-ec}.key" "$1.key"
	echo "$4" >extensions
	openssl ca -batch -config ca -cert "$2.pem" -keyfile "$2.key" -in "${key:-ec}.csr" -subj "/CN=$3" -extfile extensions \
		-days 90 -notext -out "$1.crt" "${@:5}"
	cat "$1.key" "$1.crt" >"$1.pem"
}

# sign_all ROLE NAME OTHER_ROLE: each of these certificates differs from ROLE-valid in one respect.
sign_all() {
	local both=extendedKeyUsage=serverAuth,clientAuth
	sign "$1-valid" "cluster/$1" "$2" $both
	key=rsa sign "$1-rsa" "cluster/$1" "$2" $both
	sign "$1-expired" "cluster/$1" "$2" $both -startdate 20200101000000Z -enddate 20200102000000Z
	sign "$1-future" "cluster/$1" "$2" $both -startdate 21000101000000Z -enddate 21000102000000Z
	sign "$1-foreign" "foreign/$1" "$2" $both
	sign "$1-other-role" "cluster/$3" "$2" $both
	sign "$1-server-only" "cluster/$1" "$2" extendedKeyUsage=serverAuth
	sign "$1-misnamed" "cluster/$1" "$2 x" $both
	key=rsa sign "$1-intermediate" "cluster/$1" intermediate basicConstraints=CA:TRUE
	sign "$1-unchained" "$1-intermediate" "$2" $both
	cat "$1-unchained.pem" "$1-intermediate.crt" >"$1-chained.pem"
}

make_certificates() {
	printf '%s\n' '[ca]' default_ca=a '[a]' database=index new_certs_dir=. rand_serial=yes default_md=sha256 policy=p \
		'[p]' commonName=supplied >ca
	openssl req -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ec.key -subj /CN=x -out ec.csr
	openssl req -config /dev/null -newkey rsa:2048 -nodes -keyout rsa.key -subj /CN=x -out rsa.csr
	faultline-certs -d foreign host "n2=$(address_of n2)"
	sign_all clients alice hosts
	sign_all hosts n2 clients
	sign hosts-client-only cluster/hosts n2 extendedKeyUsage=clientAuth
	sign hosts-dns cluster/hosts 'Second host' subjectAltName=DNS:other,DNS:n2
	sign hosts-address cluster/hosts n3 "subjectAltName=IP:$(address_of n2)"
	sign hosts-own hosts-intermediate n1 subjectAltName=DNS:n1
	cat hosts-intermediate.crt >>hosts-own.pem
	faultline-certs client bob carol
	cp cluster/clients/bob/certs/own.pem clients-revoked.pem
	cp cluster/clients/carol/certs/own.pem clients-former-key.pem
	faultline-certs revoke bob carol
	faultline-certs client carol
	cp cluster/clients/carol/certs/own.pem clients-new-key.pem
}

# The clients trust only the root, so each accepted connection shows that n1 has sent its whole chain.
setup_file() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	export subnet=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1)) BATS_NO_PARALLELIZE_WITHIN_FILE=true
	cd "$BATS_FILE_TMPDIR" || return
	make_redis_cluster n1
	make_certificates
	cp hosts-own.pem n1/certs/own.pem
	printf 'allow %s write big\n' alice bob carol >>n1/host
	start_redis_host n1
}

teardown_file() {
	kill "${started[@]}" 2>/dev/null || true
	wait "${started[@]}" || true
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
	cp cluster/{hosts,clients}.pem n1/certs
	cp hosts-own.pem n1/certs/own.pem
	net rights
	net peer "n2=tls:$(address_of n2):$peers_port"
}

teardown() {
	tail -n 60 n1.log
	! grep -E 'Sanitizer|runtime error|Assertion' n1.log
}

net() { kv -s unix:n1/run/control -t "${patience}s" net "$@"; }

# probe PORT COMMAND ARGUMENT...
probe() {
	local host=n1 port protocol=json
	case $1 in
	clients) port=$clients_port ;;
	peers) port=$peers_port ;;
	redis) port=$redis_port protocol=redis ;;
	mock) host=n2 port=0 ;;
	esac
	python3 "$BATS_TEST_DIRNAME/tls_probe.py" "$(address_of $host)" "$port" $protocol "${@:2}"
}

# expect VERDICT PORT COMMAND HOLDER...: with both TLS 1.2 and TLS 1.3.
expect() {
	run -0 probe "${@:2}"
	assert_output "$(printf "%s $1\n" "${@:4}")"
}

# at_each_port COMMAND [ARGUMENT]
at_each_port() {
	probe clients "$1" clients-valid "${@:2}"
	probe redis "$1" clients-valid "${@:2}"
	probe peers "$1" hosts-valid "${@:2}"
}

# has_logged PLACE REASON...
has_logged() {
	local reason
	for reason in "${@:2}"; do eventually grep -q "$1': .*$reason" n1.log; done
}

check_client_port() {
	expect refused "$1" call none clients-{expired,future,revoked,former-key,foreign,misnamed,server-only,other-role,unchained}
	expect accepted "$1" call clients-{valid,rsa,chained,new-key}
	has_logged ":$2" 'not return a certificate' expired 'not yet valid' revoked clients.pem 'no valid name' purpose
}

@test "the port for clients accepts only valid client certificates, and logs each reason" {
	check_client_port clients "$clients_port"
}

@test "the Redis port accepts only valid client certificates, and logs each reason" {
	check_client_port redis "$redis_port"
}

@test "the port for peers accepts only valid certificates with another listed host's common name or DNS name" {
	expect refused peers call none hosts-{expired,future,foreign,misnamed,address,own,server-only,client-only,other-role,unchained}
	expect accepted peers call hosts-{valid,rsa,chained,dns}
	has_logged ":$peers_port" 'not return a certificate' expired 'not yet valid' hosts.pem 'no other host' purpose
	net forget n2
	expect refused peers call hosts-valid
}

@test "an outgoing connection names the peer by SNI, and accepts only a valid certificate of that name" {
	expect refused mock serve none hosts-{expired,future,foreign,misnamed,address,own,client-only,other-role,unchained}
	expect accepted mock serve hosts-{valid,rsa,chained,dns}
	has_logged 'cannot connect to .*' expired 'not yet valid' hosts.pem 'another name' purpose
}

@test "an intermediate authority without its root is trusted, and that root is not" {
	cp clients-intermediate.crt n1/certs/clients.pem
	net rights
	expect refused clients call clients-valid
	expect accepted clients call clients-{chained,unchained}
}

@test "a host with an RSA key completes its chain from hosts.pem" {
	key=rsa sign bare hosts-intermediate n1 subjectAltName=DNS:n1
	cp bare.pem n1/certs/own.pem
	cat hosts-intermediate.crt >>n1/certs/hosts.pem
	cat hosts-intermediate.crt >>n1/certs/clients.pem
	net rights
	expect accepted peers call hosts-valid
	expect accepted clients call clients-valid
}

has_sent_intermediate() {
	openssl s_client -connect "$1" -cert hosts-valid.pem -showcerts </dev/null 2>&1 | grep '1 s:CN *= *intermediate'
}

@test "a certificate that is not valid yet at the start also gets its chain from hosts.pem" {
	local address pid found=yes
	address=$(address_of n3):$peers_port
	mkdir early
	sign early/own hosts-intermediate n3 subjectAltName=DNS:n3 -startdate 21000101000000Z -enddate 21000102000000Z
	cat cluster/hosts.pem hosts-intermediate.crt | tee early/hosts.pem >early/clients.pem
	netfault --certificate early/own.pem --listen-peers "tls:$address" -n 'n3=raft-node --data early/data' </dev/null 3>&- &
	pid=$!
	eventually has_sent_intermediate "$address" || found=no
	kill "$pid"
	wait "$pid" || true
	assert_equal $found yes
}

@test "a revocation applies in any case and spacing, with a BOM, CRLF or a comment" {
	local text
	for text in '\xef\xbb\xbfrevoked alice\r\n' '\tREVOKED  alice# left\n# revoked carol\n'; do
		printf %b "$text" | cat - cluster/clients.pem >n1/certs/clients.pem
		net rights
		run -0 probe clients call clients-{valid,new-key}
		assert_output $'clients-valid refused\nclients-new-key accepted'
	done
}

@test "a damaged or mistyped revocation is an error that names its line" {
	local text
	for text in 'revoked\xc2\xa0alice\n' '\xe2\x80\x8brevoked alice\n' 'revoked: alice\n' 'revoke alice\n' '"revoked alice"\n' \
		'revokedalice\n' 'alice revoked\n' 'revoked alice dave\n' '# left\rrevoked alice\r' 'r\0e\0v\0' 'revoked ali'; do
		printf %b "$text" | cat cluster/clients.pem - >n1/certs/clients.pem
		run -2 netfault --certificate n1/certs/own.pem
		assert_output --partial "clients.pem:$(($(wc -l <cluster/clients.pem) + 1)): "
	done
	run ! net rights
	expect refused clients call clients-revoked
}

@test "clients.pem with revocations is invalid if it is truncated after any line" {
	local lines_kept
	for lines_kept in $(seq 0 $(($(wc -l <cluster/clients.pem) - 1))); do
		head -n "$lines_kept" cluster/clients.pem >n1/certs/clients.pem
		run -2 netfault --certificate n1/certs/own.pem
	done
}

# bats test_tags=long
@test "faultline-certs reads revocations that were edited by hand as a host does" {
	cp -r cluster edited
	sed -i -e 's/^revoked carol.*/& # new laptop/' -e '1i Revoked alice#left' edited/clients.pem
	run -0 faultline-certs -d edited list
	assert_equal "$(grep alice <<<"$output")" $'client\talice\t-\trevoked'
	faultline-certs -d edited client alice carol
	cp edited/clients.pem n1/certs
	net rights
	expect accepted clients call edited/clients/alice/certs/own clients-new-key
	expect refused clients call alice/certs/own
}

@test "a reload during a handshake applies its revocations and authorities to that handshake" {
	run -0 probe clients interrupt clients-chained true
	assert_output accepted
	run -0 probe redis interrupt clients-valid sed -i '1i revoked alice' n1/certs/clients.pem
	assert_output refused
	run -0 probe clients interrupt clients-new-key cp foreign/clients.pem n1/certs
	assert_output refused
	run -0 probe peers interrupt hosts-valid cp hosts-intermediate.crt n1/certs/hosts.pem
	assert_output refused
}

@test "no port resumes a session" {
	at_each_port resume
}

@test "no port renegotiates" {
	at_each_port renegotiate
}

@test "requests that arrive together with close_notify get their replies" {
	at_each_port close_early
}

@test "a KeyUpdate on a full socket loses no reply" {
	probe redis update_keys clients-valid
}

@test "resets and reloads during bursts of handshakes disturb no other connection" {
	at_each_port churn "$(scaled 500 10)"
}

# This test must be the last.
@test "the host stops during handshakes" {
	probe clients stop clients-valid "$(cat n1/run/pid)"
	eventually test ! -e n1/run/pid
}
