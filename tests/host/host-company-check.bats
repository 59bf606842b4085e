#!/usr/bin/env bats
# faultline-host check with a company's certificates, and the modes of key files.
# bats file_tags=tool:faultline-host,tool:netfault,tier:rest
# inputs: faultline-certs faultline-host kv netfault raft-node
# shellcheck disable=SC2154  # company.bash sets the extensions

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load company.bash

# check_files [WRAPPER...]: the trial start of the node is left out.
check_files() {
	"$@" netfault --certificate-name n1 --certificate n1/tls/tls.crt --certificate-key n1/tls/tls.key \
		--hosts-authority n1/tls/ca.crt --clients-authority n1/clients.crt
}

# checked STATUS [PATTERN]: without a pattern, the check must print nothing.
checked() {
	run "-$1" check_files
	if [ -n "${2-}" ]; then assert_output --regexp "$2"; else assert_output ''; fi
}

# with_certificate EXTENSIONS [OPTION...]
with_certificate() {
	issue n1 hosts-ca /O=company "$@"
	mount n1 n1
}

@test "check accepts separate intermediate authorities, and needs the clients' authority to be named" {
	make_company n1
	run -0 check_host
	assert_output ''
	sed -i /clients-authority/d n1/host
	run -2 check_host
	assert_output --partial "host:2: 'certificate' also needs the settings hosts-authority and clients-authority"
}

@test "check fails for a certificate that other hosts refuse, but the host starts with a warning" {
	make_company n1
	with_certificate 'extendedKeyUsage=serverAuth;subjectAltName=DNS:n1'
	run -2 check_host
	assert_output --partial 'exclude a client'
	start_host n1
	on_host n1 put a 1
	assert_equal "$(grep -c 'exclude a client' n1.log)" 1
	reload n1
}

@test "the check covers purposes, names and the dates of the whole chain" {
	make_company n1
	with_certificate "$for_client;subjectAltName=DNS:n1"
	checked 1 'exclude a server'
	with_certificate "$(for_host N1)"
	checked 0
	with_certificate "$(for_host n2)"
	checked 2 "it was not issued to 'n1'"
	with_certificate "$(for_host '*.db.example')"
	run -1 netfault --certificate-name n1.db.example --certificate n1/tls/tls.crt --certificate-key n1/tls/tls.key \
		--hosts-authority n1/tls/ca.crt --clients-authority n1/clients.crt
	assert_output --partial 'a wildcard'
	issue hosts-ca root /CN=hosts-ca "$is_authority;extendedKeyUsage=serverAuth"
	with_certificate "$(for_host n1)"
	checked 1 'exclude a client'
	issue hosts-ca root /CN=hosts-ca "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	mount n1 n1
	checked 1 'an authority in its chain has expired \(on 2020-01-02'
	issue hosts-ca root /CN=hosts-ca "$is_authority"
	cat pki/hosts-ca.crt >>n1/tls/ca.crt
	checked 0 "^[^:]*: the authority '/CN=hosts-ca' in 'n1/tls/tls.crt' has expired"
	issue clients-ca root /CN=clients-ca "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	cp pki/clients-ca.crt n1/clients.crt
	checked 0 "the clients' authority has expired"
	cat pki/root.crt >>n1/clients.crt
	checked 0 "the authority '/CN=clients-ca' in 'n1/clients.crt' has expired"
}

@test "the check warns if no authority can vouch for a client" {
	make_company n1
	issue servers root /CN=servers "$is_authority;extendedKeyUsage=serverAuth"
	revoke clients-ca
	list_of root | cat pki/{n1,servers,clients-ca}.crt - >n1/clients.crt
	checked 0 'no client can connect'
	openssl x509 -in pki/root.crt -addreject clientAuth >n1/clients.crt
	checked 0 'no client can connect'
	openssl x509 -in pki/servers.crt -addtrust clientAuth >n1/clients.crt
	checked 0
}

@test "the check fails for a key that TLS cannot use" {
	make_company n1
	openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:secp256k1 -out pki/n1.key
	with_certificate "$(for_host n1)"
	checked 1 'a handshake with it fails'
}

@test "the root's dates count if the file has the root" {
	make_company n1
	issue old root /CN=old "$is_authority" -startdate 20200101000000Z -enddate 20200102000000Z
	issue hosts-ca old /CN=hosts-ca "$is_authority"
	mount n1 n1
	checked 0
	cat pki/old.crt >>n1/tls/ca.crt
	checked 1 'an authority in its chain has expired'
}

@test "a certificate that only the system's roots vouch for is a defect, and one that nobody vouches for is an error" {
	make_company n1
	new_root other
	cp pki/other.crt n1/tls/ca.crt
	checked 2 "it was not signed by the authority in 'n1/tls/ca.crt'"
	SSL_CERT_FILE=pki/root.crt checked 1 "do not trust the system's roots"
}

@test "the warning of an expiry comes in the last quarter of a certificate's life, and at most 30 days ahead" {
	local hours
	make_company n1
	for hours in '1 23' '19 5 renewed.soon' "$((300 * 24)) $((31 * 24))" "$((300 * 24)) $((29 * 24)) renewed.soon"; do
		read -r age left pattern <<<"$hours"
		with_certificate "$(for_host n1)" -startdate "$(in_seconds $((-age * 3600)))" -enddate "$(in_seconds $((left * 3600)))"
		checked 0 "$pattern"
	done
}

@test "the check warns exactly if one authority can issue for both roles" {
	local shared='a client can act as a host.*separate intermediate authorities' files
	make_company n1
	issue limited root /CN=limited "$is_authority;$for_client"
	for files in 'hosts-ca hosts-ca' 'root root' 'root clients-ca' 'hosts-ca root'; do
		cp "pki/${files% *}.crt" n1/tls/ca.crt
		cp "pki/${files#* }.crt" n1/clients.crt
		checked 0 "$shared"
	done
	cp pki/root.crt n1/tls/ca.crt
	cp pki/limited.crt n1/clients.crt
	checked 0
	issue team hosts-ca /CN=team "$is_authority"
	cp pki/team.crt n1/clients.crt
	checked 0 "$shared"
}

@test "each common mistake in a file gets its cause" {
	make_company n1
	openssl x509 -in pki/hosts-ca.crt -outform der >n1/tls/ca.crt
	checked 2 "'n1/tls/ca.crt': .*DER"
	iconv -t UTF-16 pki/hosts-ca.crt >n1/tls/ca.crt
	checked 2 "'n1/tls/ca.crt': .*UTF-16"
	mount n1 n1
	{ printf %s "$(<pki/n1.crt)" && cat pki/hosts-ca.crt; } >n1/tls/tls.crt
	checked 2 "'n1/tls/tls.crt': a newline is missing"
	cat pki/{hosts-ca,n1}.crt >n1/tls/tls.crt
	checked 2 'put the own certificate first'
	head -n 5 pki/n1.crt >n1/tls/tls.crt
	checked 2 "'n1/tls/tls.crt': a block is damaged or truncated"
	mount n1 n1
	openssl pkey -in pki/n1.key -outform der >n1/tls/tls.key
	checked 2 "'n1/tls/tls.key': .*DER"
	tr '\n' '\r' <pki/n1.key >n1/tls/tls.key
	checked 2 "'n1/tls/tls.key': its lines end in a carriage return"
	for form in '' -traditional; do
		openssl pkey -in pki/n1.key $form -aes256 -passout pass:example >n1/tls/tls.key
		checked 2 "'n1/tls/tls.key': the key is encrypted"
	done
	mount n1 n1
	printf '%s\n' '-----BEGIN X509 CRL-----' AAAA '-----END X509 CRL-----' | tee -a n1/tls/tls.crt >damaged
	checked 0 'no effect'
	cat damaged >>n1/clients.crt
	checked 2 "cannot read a revocation list from 'n1/clients.crt': a block is damaged"
	mount n1 n1
	{ printf '\xef\xbb\xbf' && sed 's/$/\r/' pki/clients-ca.crt; } >n1/clients.crt
	checked 0
}

@test "a revocation list that is expired, missing or without effect gets a warning" {
	make_company n1
	new_root other
	new_root forger clients-ca
	with_lists() { cat pki/clients-ca.crt - >n1/clients.crt; }
	list_of clients-ca | openssl crl -text | with_lists
	checked 0
	list_of clients-ca -crl_lastupdate 20200101000000Z -crl_nextupdate 20200102000000Z | with_lists
	checked 0 "'/CN=clients-ca' in 'n1/clients.crt' has expired"
	list_of clients-ca | cat pki/other.crt - | with_lists
	checked 0 "'/CN=other' in 'n1/clients.crt' is missing"
	list_of other | with_lists
	checked 0 "'/CN=other' in 'n1/clients.crt' may have no effect"
	list_of forger | with_lists
	checked 0 'has no effect: the authority of that name in the file has not signed it'
	list_of clients-ca | sed '1s/^/ /' | with_lists
	checked 0 "a part of 'n1/clients.crt' is ignored"
	: | with_lists
	list_of hosts-ca >>n1/tls/tls.crt
	checked 0 "a revocation list has no effect in 'n1/tls/tls.crt'"
	mount n1 n1
	echo 'revoked n2' >>n1/tls/ca.crt
	checked 0 "a 'revoked' line has no effect in 'n1/tls/ca.crt'"
	mount n1 n1
	echo 'revoked n1' | with_lists
	list_of clients-ca >n1/clients.crl
	run -0 check_host
	assert_line --partial 'has no effect on the host of that name'
	assert_line --partial "the revocation list 'n1/clients.crl' has no effect"
}

# with_long_list COUNT: the entries have short serial numbers and a reason, which need the most memory for their size.
with_long_list() {
	seq "$1" | awk '{ printf "R\t300101000000Z\t260101000000Z,keyCompromise\t%06X\tunknown\t/CN=x\n", $1 + 65536 }' >pki/clients-ca.index
	list_of clients-ca | cat pki/clients-ca.crt - >n1/clients.crt
}

@test "a long revocation list loads within 11 times its size in memory" {
	local without_list
	[ -z "${SAN-}" ] || skip 'the sanitizers need more memory'
	[ -x /usr/bin/time ] || skip 'needs GNU time'
	make_company n1
	peak_kib() { check_files /usr/bin/time -f %M 2>&1; }
	without_list=$(peak_kib)
	with_long_list "$(scaled 1000000 30000)"
	checked 0
	assert [ $(($(peak_kib) - without_list)) -le $((11 * $(stat -c %s n1/clients.crt) / 1024)) ]
}

@test "a file of more than 64 MiB is refused before it is parsed" {
	make_company n1
	truncate -s $((64 * 1024 * 1024 + 1)) n1/clients.crt
	checked 2 "'n1/clients.crt': .* 64 MiB"
}

# with_der_list FILE
with_der_list() {
	{ cat pki/clients-ca.crt && echo '-----BEGIN X509 CRL-----' && base64 -w 64 "$1" && echo '-----END X509 CRL-----'; } >n1/clients.crt
}

@test "a revocation list is verified with each type of key, and a changed bit is reported" {
	local key size offset
	make_company n1
	add_client bob clients-ca /CN=bob
	as_authority clients-ca -revoke pki/bob.crt -crl_reason keyCompromise
	for key in ED25519 RSA-PSS RSA; do
		openssl genpkey -quiet -algorithm $key -out pki/clients-ca.key
		issue clients-ca root /CN=clients-ca "$is_authority"
		list_of clients-ca | openssl crl -outform der >list
		with_der_list list
		checked 0
	done
	# The steps skip the unsigned copy of the algorithm, whose parameters OpenSSL ignores.
	size=$(stat -c %s list)
	for ((offset = 0; offset < size; offset += offset < 100 ? 2 : 50)); do
		perl -0777 -pe "substr(\$_, $offset, 1) ^= chr(1 << $offset / 2 % 8)" list >changed
		with_der_list changed
		run check_files
		assert_regex "$offset: $status $output" ': (0 .*no effect|2 .*a block is damaged)'
	done
}

@test "the service widens the mode of no file with a private key" {
	make_company n1
	cp -r n1 etc
	cp pki/n1.key etc/own.pem.bak
	openssl pkey -in pki/n1.key -outform der >etc/key.der
	iconv -t UTF-16 pki/n1.key >etc/key.txt
	tar czf etc/all.tgz pki/n1.key
	echo "tls.key: $(base64 -w 0 pki/n1.key)" >etc/secret.yaml
	mkdir etc/ca
	cp pki/root.key etc/ca/tls.key
	: >etc/next.key
	: >etc/own-n2.pem
	cp pki/root.key etc/owner.pem.key
	python3 -c 'import zipfile; z = zipfile.ZipFile("etc/all.zip", "w"); z.write("pki/n1.crt"); z.write("pki/n1.key"); z.close()'
	iconv -t UTF-16 n1/host >etc/host
	mkdir etc/certs
	for file in linked.pem shared.key; do cp pki/n1.key etc/$file; done
	ln -s ../linked.pem etc/certs/own.pem
	chmod -R go= etc
	chmod 400 etc/linked.pem
	chmod 640 etc/own.pem.bak etc/shared.key
	sed -E "s|/etc/faultline|$PWD/etc|g; /chgrp/s/ faultline / $(id -g) /; s/chown -h faultline/echo/" \
		"$(dirname "$(command -v faultline-host)")/../share/faultline/host-permissions.sh" >permissions
	run -0 sh permissions
	assert_equal "$(printf '%s\n' "${lines[@]##*/}" | sort | paste -s -d ' ')" 'linked.pem own.pem.bak tls.key'
	assert_equal "$(find etc -type f -perm /044 -printf '%f\n' | sort | paste -s -d ' ')" 'ca.crt clients.crt host shared.key tls.crt'
	assert_equal "$(stat -c %a etc/linked.pem)" 400
}
