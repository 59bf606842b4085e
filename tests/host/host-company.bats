#!/usr/bin/env bats
# Running hosts with a company's certificates: roles, names, revocation lists and renewals.
# bats file_tags=tool:faultline-host,tool:netfault,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/host/pool.py
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load company.bash

# serves PORT COUNT CLIENT...: each client is served on so many of one connection.
serves() {
	local client
	for client in "${@:3}"; do assert_equal "$client $(pool open "$client$1" "$client" "$1" 1)" "$client $2"; done
}

has_logged() { eventually grep -Eq "$2" "$1.log"; }

is_connected() { [ "$(kv -s "unix:$1/run/control" net nodes | grep -c down)" = 0 ]; }

@test "each port refuses the other role and a sibling authority, and a shared root is reported" {
	make_company n1
	printf '%s\n' "host n2 $(address_of n2)" "redis-port $redis_port" 'allow n2 read *' >>n1/host
	issue sibling-ca root /CN=sibling-ca "$is_authority"
	add_client host hosts-ca /CN=N2 "$(for_host other)"
	add_client client clients-ca /CN=n2 "$(for_host n2)"
	add_client plain clients-ca /CN=n2
	add_client sibling sibling-ca /CN=n2 "$(for_host n2)"
	start_host n1
	start_pool
	serves "$peers_port" 1 host
	serves "$peers_port" 0 client plain sibling
	for port in "$clients_port" "$redis_port"; do
		serves "$port" 1 client plain
		serves "$port" 0 host sibling
	done
	eventually shows n1 /metrics '^faultline_shared_authority\{id="n1"\} 0'
	cp pki/root.crt n1/tls/ca.crt
	reload n1
	has_logged n1 'a client can act as a host'
	eventually shows n1 /metrics '^faultline_shared_authority\{id="n1"\} 1'
	serves "$peers_port" 0 plain
}

@test "the mark of openssl x509 -addreject excludes an intermediate under a trusted root" {
	make_company n1
	add_client shop clients-ca /CN=shop
	add_client host hosts-ca /CN=shop
	openssl x509 -in pki/hosts-ca.crt -addreject clientAuth | cat pki/root.crt - >n1/clients.crt
	start_host n1
	start_pool
	serves "$clients_port" 1 shop
	serves "$clients_port" 0 host
}

# bats test_tags=long
@test "a DNS or URI name identifies a client without a common name, for rules and revocations" {
	local long spiffe=spiffe://example.org/ns/production/sa/shop-with-a-name-that-is-rather-long
	long=$(printf 'label%s.' {1..12})example
	make_company n1
	printf '%s\n' "redis-port $redis_port" "allow $spiffe write uri/" 'allow Shop.example write dns/' "allow $long write long/" \
		'allow urn:shop write repeated/' >>n1/host
	named() { add_client "$1" clients-ca "${3:-/O=company}" "$for_client;subjectAltName=$2"; }
	named uri "URI:$spiffe"
	named dns DNS:shop.EXAMPLE,IP:10.0.0.1
	named long "DNS:${long^^}"
	named other "URI:${spiffe}er"
	named common "URI:$spiffe" /CN=nobody
	named repeated URI:urn:shop "/CN=urn:shop"
	named unconfirmed URI:urn:other "/CN=urn:shop"
	named two "DNS:shop.example,URI:$spiffe"
	named uri-as-dns "DNS:$spiffe"
	named dns-as-uri URI:Shop.example
	named wildcard 'DNS:*.example'
	start_host n1
	start_pool
	for client in uri dns long repeated; do as_client $client put $client/a 1; done
	for client in dns other common; do
		run ! as_client $client get uri/a
		assert_output --partial 'may not'
	done
	run -0 send "OPENSSL:$(address_of n1):$redis_port,cert=uri/certs/own.pem,cafile=pki/root.crt,commonname=n1" 'SET uri/b 1' 'GET dns/a'
	assert_output --regexp $'^\\+OK\n-'
	serves "$clients_port" 0 unconfirmed two uri-as-dns dns-as-uri wildcard
	serves "$clients_port" 1 uri dns long other common
	printf 'revoked %s\n' "$spiffe" SHOP.example "$long" | cat - pki/clients-ca.crt >n1/clients.crt
	reload n1
	for client in uri dns long common; do assert_pool 0 served "$client$clients_port"; done
	assert_pool 1 served "other$clients_port"
}

@test "without rules, a certificate with several names is served until one of them is revoked" {
	make_company n1
	add_client two clients-ca /O=company "$for_client;subjectAltName=DNS:a.example,DNS:b.example"
	add_client twice clients-ca /CN=b.example/CN=a.example
	add_client common clients-ca /CN=B.example "$for_client;subjectAltName=DNS:b.example"
	start_host n1
	start_pool
	serves "$clients_port" 1 two twice
	sed -i '1i revoked b.example' n1/clients.crt
	eventually pool_is 0 served "two$clients_port"
	serves "$clients_port" 0 two twice
	serves "$clients_port" 1 common
}

# bats test_tags=long
@test "a revocation list closes the connections of the certificates that it names, also once it has expired" {
	make_company n1
	echo "redis-port $redis_port" >>n1/host
	new_root other
	new_root twin clients-ca
	add_client bob clients-ca /CN=bob
	add_client renewed clients-ca /CN=bob
	issue team clients-ca /CN=team "$is_authority"
	add_client member team /CN=member
	for name in other twin; do add_client "of-$name" $name /CN=bob; done
	cat pki/{other,twin}.crt >>n1/clients.crt
	cp n1/clients.crt without-list
	start_host n1
	start_pool
	for port in "$clients_port" "$redis_port"; do serves "$port" 1 bob renewed member of-other of-twin; done
	revoke bob
	revoke team
	list_of clients-ca -crl_lastupdate 20200101000000Z -crl_nextupdate 20200102000000Z >>n1/clients.crt
	has_logged n1 "list of '/CN=clients-ca' .* has expired"
	for port in "$clients_port" "$redis_port"; do
		for client in bob member; do eventually pool_is 0 served "$client$port"; done
		for client in renewed of-other of-twin; do assert_pool 1 served "$client$port"; done
		serves "$port" 0 bob member
		serves "$port" 1 renewed of-other of-twin
	done
	eventually shows n1 /metrics '^faultline_revoked_certificates\{id="n1"\} 2'
	list_of twin | cat without-list - >n1/clients.crt
	has_logged n1 'lacks 2 of its former revocations'
	serves "$clients_port" 0 bob
	reload n1
	has_logged n1 'those certificates are valid again'
	serves "$clients_port" 1 bob
}

# bats test_tags=long
@test "a renewal keeps a list in force while its authority moves into or out of the file" {
	make_company n1
	for name in bob eve; do add_client $name clients-ca /CN=$name; done
	revoke bob
	list_of clients-ca | cat pki/root.crt - >n1/clients.crt
	start_host n1
	start_pool
	serves "$clients_port" 1 eve
	revoke eve
	list_of clients-ca | cat pki/{root,clients-ca}.crt - >n1/clients.crt
	eventually pool_is 0 served "eve$clients_port"
	cp pki/root.crt n1/clients.crt
	has_logged n1 'lacks 3 of its former revocations'
	serves "$clients_port" 0 bob eve
}

# bats test_tags=long
@test "a renewal applies new revocations and keeps the former ones until a reload" {
	make_company n1
	for name in bob eve line; do add_client $name clients-ca /CN=$name; done
	revoke eve
	list_of clients-ca >other-list
	sed -i '/CN=eve/d' pki/clients-ca.index
	revoke bob
	list_of clients-ca | cat <(echo 'revoked line') pki/clients-ca.crt - >n1/clients.crt
	start_host n1
	start_pool
	serves "$clients_port" 1 eve
	cat pki/clients-ca.crt other-list >n1/clients.crt
	has_logged n1 "'n1/clients.crt' lacks 2 of its former revocations: they stay in force until a reload"
	serves "$clients_port" 0 bob eve line
	hash=$(openssl pkey -in pki/line.key -pubout -outform der | sha256sum)
	echo "revoked line ${hash%% *}" | cat - pki/clients-ca.crt >n1/clients.crt
	has_logged n1 'lacks 3 of its former revocations'
	serves "$clients_port" 0 bob eve line
	reload n1
	serves "$clients_port" 1 bob eve line
}

# revoke_intermediate NAME...: starts with these authorities and the root's list, which revokes clients-ca.
revoke_intermediate() {
	make_company n1
	add_client bob clients-ca /CN=bob
	revoke clients-ca
	for name; do cat "pki/$name.crt"; done >n1/clients.crt
	list_of root >>n1/clients.crt
	start_host n1
	start_pool
	issue team root /CN=team "$is_authority"
	add_client member team /CN=member
}

has_renewals() { [ "$(grep -c "renewed the clients' authority" n1.log)" = "$1" ]; }

# renew_with COUNT NAME...: replaces the clients' file by these authorities, as renewal number COUNT.
renew_with() {
	for name in "${@:2}"; do cat "pki/$name.crt"; done >n1/clients.crt
	eventually has_renewals "$1"
	serves "$clients_port" 0 bob
	serves "$clients_port" 1 member
}

@test "a revoked intermediate stays revoked when a renewal drops its root" {
	revoke_intermediate root clients-ca
	renew_with 1 clients-ca team
}

# bats test_tags=long
@test "a revoked intermediate stays revoked when a renewal puts it in the place of its root" {
	revoke_intermediate root
	renew_with 1 clients-ca team
}

# bats test_tags=long
@test "a revoked intermediate stays revoked when it is added some renewals after its root has left" {
	revoke_intermediate root
	renew_with 1 team
	renew_with 2 team team
	renew_with 3 clients-ca team
}

# bats test_tags=long
@test "an authority below a revoked intermediate stays revoked as an anchor, until a reload" {
	make_company n1
	issue team root /CN=team "$is_authority"
	add_client member team /CN=member
	cp pki/clients-ca.crt pki/superseded.crt
	issue clients-ca root /CN=clients-ca "$is_authority"
	issue lower clients-ca /CN=lower "$is_authority"
	add_client bob lower /CN=bob
	cat pki/{root,superseded}.crt >n1/clients.crt
	start_host n1
	start_pool
	revoke clients-ca
	list_of root | cat pki/{root,clients-ca}.crt - >n1/clients.crt
	eventually has_renewals 1
	renew_with 2 lower team
	list_of root | cat pki/{root,lower}.crt - >n1/clients.crt
	reload n1
	serves "$clients_port" 1 bob
}

@test "a revoked intermediate does not revoke its serial number under another root of the same name" {
	revoke_intermediate root
	new_root twin root
	for _ in 1 2; do issue team twin /CN=team "$is_authority"; done
	assert_equal "$(openssl x509 -noout -serial -in pki/team.crt)" "$(openssl x509 -noout -serial -in pki/clients-ca.crt)"
	add_client member team /CN=member
	renew_with 1 clients-ca twin
}

# bats test_tags=long
@test "a reload closes the connections whose former anchor is revoked, or lies below a revoked intermediate" {
	make_company n1
	add_client bob clients-ca /CN=bob
	issue middle root /CN=middle "$is_authority"
	issue lower middle /CN=lower "$is_authority"
	add_client eve lower /CN=eve
	sed -i '/^certificate\|-authority/d' n1/host
	mkdir n1/certs
	cat n1/tls/tls.{key,crt} >n1/certs/own.pem
	cp pki/hosts-ca.crt n1/certs/hosts.pem
	cat pki/{clients-ca,lower}.crt >n1/certs/clients.pem
	start_host n1
	start_pool
	assert_pool 1 open early bob "$clients_port" 1
	assert_pool 1 open deep eve "$clients_port" 1
	cat pki/{root,middle}.crt >n1/certs/clients.pem
	reload n1
	assert_pool 1 served deep
	revoke clients-ca
	revoke middle
	list_of root | cat pki/root.crt - >n1/certs/clients.pem
	reload n1
	assert_pool 0 served early
	assert_pool 0 served deep
}

# der TAG HEX...: prints one element of DER in hexadecimal.
der() {
	local body
	body=$(printf %s "${@:2}")
	printf %s82%04x%s "$1" $((${#body} / 2)) "$body"
}

hex() { printf %s "$1" | od -An -v -t x1 | tr -d ' \n'; }
der_name() { der 30 "$(der 31 "$(der 30 0603550403 "$(der 0c "$(hex "$1")")")")"; }

# der_entry SERIAL [ISSUER]
der_entry() {
	der 30 "0201$1" "$date" "${2:+$(der 30 "$(der 30 0603551d1d "$(der 04 "$(der 30 "$(der a4 "$(der_name "$2")")")")")")}"
}

# `openssl ca` cannot write this list.  It needs no valid signature, because its authority is not in the file.
@test "a list revokes neither the entries for another issuer nor the negative of a serial number" {
	local algorithm=300a06082a8648ce3d040302 date entries
	make_company n1
	for name in one two three four; do add_client $name clients-ca /CN=$name; done
	date=170d$(hex 200101000000Z)
	entries=$(der 30 "$(der_entry ff)" "$(der_entry 02 other)" "$(der_entry 03)" "$(der_entry 04 clients-ca)")
	der 30 "$(der 30 020101 $algorithm "$(der_name clients-ca)" "$date" "$entries")" $algorithm 030100 |
		perl -ne 'print pack "H*", $_' | openssl crl -inform der | cat pki/root.crt - >n1/clients.crt
	start_host n1
	start_pool
	has_logged n1 'is an indirect list'
	serves "$clients_port" 1 one two three
	serves "$clients_port" 0 four
}

@test "the root's list revokes the only authority of the clients, also one with a mark of trust" {
	make_company n1
	add_client bob clients-ca /CN=bob
	start_host n1
	start_pool
	serves "$clients_port" 1 bob
	revoke clients-ca
	list_of root >>n1/clients.crt
	eventually pool_is 0 served "bob$clients_port"
	has_logged n1 'no client can connect'
	{ openssl x509 -in pki/clients-ca.crt -addtrust clientAuth && cat pki/root.crt && list_of root; } >n1/clients.crt
	reload n1
	serves "$clients_port" 0 bob
}

@test "a revocation list of the hosts' authority disconnects that host in both directions" {
	make_company n1 n2
	start_host n1 n2
	on_host n1 put a 1
	revoke n2
	list_of hosts-ca >>n1/tls/ca.crt
	has_logged n1 'refused a connection .*: the certificate is revoked'
	has_logged n1 'cannot connect .*: the certificate is revoked'
	issue n2 hosts-ca /O=company "$(for_host n2)"
	mount n2 n2
	eventually is_connected n1
	on_host n1 put a 2
	issue n1 hosts-ca /O=company "$(for_host n1)"
	mount n1 n1
	eventually presents n1 n1
	has_logged n1 "'n1/tls/ca.crt' lacks 1 of its former revocations"
}

# bats test_tags=long
@test "kv health compares revocation lists" {
	make_company n1 n2
	add_client bob clients-ca /CN=bob
	revoke bob
	list_of clients-ca >>n2/clients.crt
	start_host n1 n2
	eventually on_host n1 put a 1
	run -1 on_host n1 health
	assert_output --partial 'a revocation is missing: a revocation list on n1 differs from that on n2'
	sed '1i revoked eve' pki/clients-ca.crt >n1/clients.crt
	names_source() { on_host n1 health | grep -q 'clients.pem on n2 differs from that on n1'; }
	eventually names_source
	sed -i '1i revoked eve' n2/clients.crt
	cp n2/clients.crt n1
	eventually on_host n1 health
	eventually shows n1 /metrics '^faultline_revocation_lists_checksum\{id="n1"\} [1-9]'
}

@test "a host applies a renewal by itself, and keeps its certificate while a renewal is unusable" {
	make_company n1
	add_client shop clients-ca /CN=shop
	issue second hosts-ca /O=company "$(for_host n1)" -days 1
	issue server hosts-ca /O=company 'extendedKeyUsage=serverAuth;subjectAltName=DNS:n1'
	start_host n1
	start_pool
	serves "$clients_port" 1 shop
	chain_of second >n1/tls/tls.crt
	head -n 4 pki/clients-ca.crt >n1/clients.crt
	has_logged n1 'not used.*does not contain the private key'
	has_logged n1 "not used.*'n1/clients.crt': a block is damaged or truncated"
	printf %s -----BEG | cat pki/root.crt - >n1/clients.crt
	has_logged n1 "not used.*'n1/clients.crt' is ignored: its last block is truncated"
	issue old root /CN=old "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	cp pki/old.crt n1/clients.crt
	has_logged n1 "not used.*the clients' authority has expired"
	mount n1 server
	has_logged n1 'not used.*exclude a client'
	presents n1 n1
	mount n1 second
	eventually presents n1 second
	eventually shows n1 /metrics "^faultline_certificate_expiry_timestamp_seconds.* $(end_of second)$"
	shows n1 /metrics "^faultline_certificate_renewal_timestamp_seconds.* $(($(end_of second) - 6 * 3600))$"
	assert_pool 1 served "shop$clients_port"
	serves "$clients_port" 1 shop
	assert_equal "$(grep -c 'not used' n1.log)" 5
}

# The watched file shows when the host has had its chance to read the others.
# bats test_tags=long
@test "the files of faultline-certs change only on a reload, even if the clients' authority has expired" {
	make_company n1
	issue clients-ca root /CN=clients-ca "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	cp pki/clients-ca.crt n1/clients.crt
	issue second hosts-ca /O=company "$(for_host n1)"
	sed -i '/^certificate\|^hosts-authority/d' n1/host
	mkdir n1/certs
	cp pki/hosts-ca.crt n1/certs/hosts.pem
	cat pki/n1.{key,crt} >n1/certs/own.pem
	start_host n1
	eventually shows n1 /readyz '^ok'
	on_host n1 health
	cat pki/second.{key,crt} >n1/certs/own.pem
	sed -i '1i revoked bob' n1/clients.crt
	eventually shows n1 /metrics '^faultline_revocations\{id="n1"\} 1'
	sed -i '1i revoked eve' n1/clients.crt
	eventually shows n1 /metrics '^faultline_revocations\{id="n1"\} 2'
	presents n1 n1
	reload n1
	presents n1 second
}

@test "a host whose intermediate has expired is not ready, and reads even own.pem again" {
	make_company n1
	sed -i '/^certificate\|-authority /d' n1/host
	mkdir n1/certs
	cp pki/root.crt n1/certs/hosts.pem
	new_root other
	cp pki/other.crt n1/certs/clients.pem
	cat pki/n1.{key,crt} pki/hosts-ca.crt >renewed
	issue hosts-ca root /CN=hosts-ca "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	cat pki/n1.{key,crt} pki/hosts-ca.crt >n1/certs/own.pem
	start_host n1
	eventually shows n1 /readyz 'its certificate has expired'
	eventually shows n1 /metrics '^faultline_certificate_expiry_timestamp_seconds\{id="n1"\} 1577923200'
	cp renewed n1/certs/own.pem
	eventually shows n1 /readyz '^ok'
}

# bats test_tags=long
@test "connect ignores the case of a host's name, and refuses another name and a revoked host" {
	make_company n1
	issue n1 hosts-ca /O=company "$(for_host N1)"
	mount n1 n1
	add_client shop clients-ca /CN=shop
	mv shop "a  'shop', \"\$x\""
	ln -s a*shop* shop
	start_host n1
	head -c 3M /dev/urandom | base64 -w 0 >value
	faultline-host -f a*shop*/host connect kv put a --from value 3>&-
	as_client shop get a -o copy
	echo | cat value - | cmp - copy
	sed -i s/n1/n2/ shop/host
	patience=1 run ! as_client shop get a
	assert_output --partial "TLS with 'n2' at 'tls:$(address_of n1):$clients_port' has failed: the certificate was issued to another name"
	sed -i s/n2/n1/ shop/host
	revoke n1
	{ cat pki/hosts-ca.crt && list_of hosts-ca; } >shop/certs/hosts.pem
	patience=1 run ! as_client shop get a
	assert_output --partial 'the certificate is revoked'
}

# bats test_tags=long
@test "connect accepts a host under an IP address or a wildcard of its certificate, and ignores the clients' list" {
	make_company n1
	issue n1 hosts-ca /O=company "$(for_host n1),IP:10.1.2.3,DNS:*.KV"
	mount n1 n1
	add_client shop clients-ca /CN=shop
	list_of clients-ca >>shop/certs/clients.pem
	start_host n1
	for name in 10.1.2.3 kv a_1.kv; do
		FAULTLINE_SETTING_HOST="$name $(address_of n1)" run -0 as_client shop put a 1
		assert_output ''
	done
	for name in 10.1.2.4 akv a.b.kv; do
		FAULTLINE_SETTING_HOST="$name $(address_of n1)" patience=1 run ! as_client shop get a
		assert_output --partial 'issued to another name'
	done
}

@test "connect does not apply name constraints to the common name of a host that has a DNS name" {
	make_company n1
	issue hosts-ca root /CN=hosts-ca "$is_authority;nameConstraints=permitted|DNS:n1"
	issue n1 hosts-ca /CN=db.example "$(for_host n1)"
	mount n1 n1
	add_client shop clients-ca /CN=shop
	start_host n1
	as_client shop put a 1
}

@test "netfault as a client refuses wrong options and missing files, and leaves no socket" {
	client=(netfault --certificate-name client --certificate absent.pem --listen unix:socket)
	run -2 "${client[@]}"
	assert_output --partial 'one --peer NAME=tls:HOST:PORT'
	run -2 "${client[@]}" --peer "n1=tls:$(address_of n1):1" --loss 0.1
	assert_output --partial '--loss do not go together'
	run -2 "${client[@]}" --peer "n1=tls:$(address_of n1):1"
	assert_output --partial "cannot read 'absent.pem'"
	[ ! -e socket ]
}

@test "netfault as a client removes its socket when it stops, but no file that has replaced it" {
	make_company n1
	add_client shop clients-ca /CN=shop
	for name in own replaced; do
		netfault --certificate-name client --certificate shop/certs/own.pem --listen unix:$name --peer "n1=tls:$(address_of n1):1" \
			2>$name.log 3>&- &
		started+=($!)
		eventually socat -u /dev/null UNIX-CONNECT:$name
		eventually grep -q 'cannot reach' $name.log
	done
	rm replaced
	echo mine >replaced
	kill "${started[@]}"
	wait "${started[@]}" || true
	[ ! -e own ]
	assert_equal "$(<replaced)" mine
}

# bats test_tags=long
@test "a running connect applies a renewal, keeps usable files and revocations, and reports no unreachable host" {
	make_company n1
	add_client shop clients-ca /CN=shop
	add_client stranger hosts-ca /CN=shop
	sed -i "1i host absent $(address_of n2)" shop/host
	cp shop/certs/own.pem valid.pem
	start_host n1
	faultline-host -f shop/host connect >variable 2>errors 3>&- &
	started+=($!)
	eventually test -s variable
	servers=$(cut -d "'" -f 2 variable)
	kv -s "$servers" -t "${patience}s" put a 1
	assert_equal "$(stat -c %a "${servers##*:}") $(<errors)" '600 '
	cp stranger/certs/own.pem shop/certs/own.pem
	run ! kv -s "$servers" -t 1s get a
	cp valid.pem shop/certs/own.pem
	kv -s "$servers" -t "${patience}s" get a
	head -c 500 valid.pem >shop/certs/own.pem
	kv -s "$servers" -t "${patience}s" get a
	eventually grep -q 'a changed TLS file is not used' errors
	cp valid.pem shop/certs/own.pem
	revoke n1
	list_of hosts-ca | openssl crl -outform der | cat pki/hosts-ca.crt - >shop/certs/hosts.pem
	kv -s "$servers" -t "${patience}s" get a
	eventually grep -q 'it has binary data' errors
	list_of hosts-ca | cat pki/hosts-ca.crt - >shop/certs/hosts.pem
	run ! kv -s "$servers" -t 1s get a
	cp pki/hosts-ca.crt shop/certs/hosts.pem
	run ! kv -s "$servers" -t 1s get a
}

@test "connect uses the named files, and trusts an intermediate authority alone" {
	make_company n1
	issue sibling-ca root /CN=sibling-ca "$is_authority"
	add_client shop clients-ca /CN=shop
	printf '%s\n' 'certificate ../pki/shop.crt' 'certificate-key ../pki/shop.key' 'hosts-authority ca.crt' \
		'clients-authority ../pki/clients-ca.crt' >>shop/host
	rm -r shop/certs
	start_host n1
	cp pki/hosts-ca.crt shop/ca.crt
	run -0 as_client shop put a 1
	assert_output ''
	cp pki/sibling-ca.crt shop/ca.crt
	patience=1 run ! as_client shop get a
	mkdir -p bare/bin
	cp -L "$(command -v faultline-host)" bare/bin
	ln -s "$(dirname "$(command -v faultline-host)")/../share" bare
	cp pki/root.crt shop/ca.crt
	PATH=/usr/bin:/bin bare/bin/faultline-host -f shop/host connect "$(command -v kv)" -t "${patience}s" get a 3>&-
}
