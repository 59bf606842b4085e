# shellcheck shell=bash disable=SC1091,SC2154  # host.bash sets the ports
# company: hosts and clients with the certificates of a company, whose root has the intermediates hosts-ca and clients-ca.
# Each certificate NAME is in pki/NAME.crt, with its key in pki/NAME.key.

. "${BASH_SOURCE[0]%/*}/pool.bash"

is_authority='basicConstraints=critical,CA:TRUE;keyUsage=critical,keyCertSign,cRLSign'
for_client=extendedKeyUsage=clientAuth

# for_host NAME
for_host() { echo "extendedKeyUsage=serverAuth,clientAuth;subjectAltName=DNS:$1"; }

# as_authority NAME OPTION...: runs `openssl ca`.  The serial numbers of all authorities start at 1.
as_authority() {
	[ -e "pki/$1.index" ] || { : >"pki/$1.index" && echo 01 >"pki/$1.serial"; }
	printf '%s\n' '[ca]' default_ca=a '[a]' "database=pki/$1.index" "serial=pki/$1.serial" new_certs_dir=pki default_md=sha256 \
		policy=p unique_subject=no default_days=90 default_crl_days=7 '[p]' commonName=optional organizationName=optional >pki/config
	openssl ca -batch -config pki/config -cert "pki/$1.crt" -keyfile "pki/$1.key" "${@:2}" 2>pki/errors || { cat pki/errors >&2; false; }
}

# issue NAME ISSUER SUBJECT EXTENSIONS [OPTION...]: an existing key is kept.  Semicolons separate the extensions, and | stands for one within them.
issue() {
	[ -e "pki/$1.key" ] || openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "pki/$1.key"
	openssl req -new -config /dev/null -key "pki/$1.key" -subj "$3" -out pki/request
	tr ';|' '\n;' <<<"$4" >pki/extensions
	as_authority "$2" -in pki/request -preserveDN -extfile pki/extensions -notext -out "pki/$1.crt" "${@:5}"
	echo "$2" >"pki/$1.issuer"
}

# new_root NAME [COMMON_NAME]
new_root() {
	openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "pki/$1.key" -out "pki/$1.crt" \
		-subj "/CN=${2:-$1}" -days 3650 -addext basicConstraints=critical,CA:TRUE 2>/dev/null
}

# in_seconds N: prints a date for the options of `openssl ca`.
in_seconds() { date -u -d "@$((EPOCHSECONDS + $1))" +%Y%m%d%H%M%SZ; }

chain_of() { cat "pki/$1.crt" "pki/$(<"pki/$1.issuer").crt"; }

# revoke NAME, list_of AUTHORITY [OPTION...]
revoke() { as_authority "$(<"pki/$1.issuer")" -revoke "pki/$1.crt"; }
list_of() { as_authority "$1" -gencrl "${@:2}"; }

# mount HOST CERTIFICATE: replaces the files in HOST/tls by swapping one link, as Kubernetes updates a Secret.
mount() {
	local version file
	mkdir -p "$1/tls"
	version=$(mktemp -d "$1/tls/..XXXXXX")
	chain_of "$2" >"$version/tls.crt"
	cp "pki/$2.key" "$version/tls.key"
	cp pki/hosts-ca.crt "$version/ca.crt"
	ln -s "${version##*/}" "$1/tls/..next"
	mv -T "$1/tls/..next" "$1/tls/..data"
	for file in tls.crt tls.key ca.crt; do [ -L "$1/tls/$file" ] || ln -s "..data/$file" "$1/tls/$file"; done
}

# make_company HOST...
make_company() {
	local name other
	mkdir pki
	new_root root
	for name in hosts-ca clients-ca; do issue $name root /CN=$name "$is_authority" -days 365; done
	for name; do
		issue "$name" hosts-ca /O=company "$(for_host "$name")"
		mount "$name" "$name"
		cp pki/clients-ca.crt "$name/clients.crt"
		printf '%s\n' "name $name" 'certificate tls/tls.crt' 'certificate-key tls/tls.key' 'hosts-authority tls/ca.crt' \
			'clients-authority clients.crt' "data $PWD/$name/data" "run $PWD/$name/run" "clients-port $clients_port" \
			"peers-port $peers_port" "http-port $http_port" 'option --metrics-every=100ms' >"$name/host"
		for other; do echo "host $other $(address_of "$other")" >>"$name/host"; done
	done
}

# add_client NAME ISSUER SUBJECT [EXTENSIONS]: creates the directory NAME, for as_client and the pool.
add_client() {
	issue "$1" "$2" "$3" "${4:-$for_client}"
	mkdir -p "$1/certs"
	chain_of "$1" | cat "pki/$1.key" - >"$1/certs/own.pem"
	cp pki/root.crt "$1/certs/hosts.pem"
	cp pki/root.crt "$1/certs/clients.pem"
	printf '%s\n' "host n1 $(address_of n1)" "clients-port $clients_port" >"$1/host"
}

check_host() { faultline-host -f "${1:-n1}/host" check; }

# served_serial HOST: prints the serial number that the port for clients presents.
served_serial() {
	openssl s_client -connect "$(address_of "$1"):$clients_port" </dev/null 2>/dev/null | openssl x509 -noout -serial
}

# presents HOST CERTIFICATE
presents() { [ "$(served_serial "$1")" = "$(openssl x509 -noout -serial -in "pki/$2.crt")" ]; }

end_of() { date -d "$(openssl x509 -noout -enddate -in "pki/$1.crt" | cut -d = -f 2)" +%s; }
