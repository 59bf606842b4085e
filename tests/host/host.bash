# shellcheck shell=bash disable=SC1091,SC2154  # eventually.bash sets patience
# host: runs faultline-host with TLS on loopback addresses. Host nN has the directory nN and the log nN.log.

. "${BASH_SOURCE[0]%/*}/../lib/eventually.bash"
. "${BASH_SOURCE[0]%/*}/../lib/sample.bash"

clients_port=24500 peers_port=24501

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	# The process id makes the addresses unique among concurrent tests.
	subnet=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))
	started=()
}

teardown() {
	((${#started[@]})) || return 0
	kill "${started[@]}" 2>/dev/null || true
	wait "${started[@]}" 2>/dev/null || true
	tail -n 20 ./*.log
}

address_of() { echo "$subnet.${1#n}"; }

# deploy NAME: copies a host's directory, and keeps its files in the copy.
deploy() {
	cp -r "cluster/hosts/$1" "$1"
	printf '%s\n' "data $PWD/$1/data" "run $PWD/$1/run" "backups $PWD/$1/backups" \
		"clients-port $clients_port" "peers-port $peers_port" >>"$1/host"
}

# issue_certificates NAME...: creates the directory `cluster`. In a quick run, the tests of a suite share their certificates.
# A shared certificate has an earlier test's IP address, so a test whose client verifies the address sets own_certificates.
issue_certificates() {
	local name shared hosts=()
	for name; do hosts+=("$name=$(address_of "$name")"); done
	shared="$BATS_FILE_TMPDIR/certificates of ${hosts[*]//"$subnet"/}"
	if [ -d "$shared" ] && [ -z "${own_certificates-}" ]; then
		cp -a "$shared" cluster
		sed -i -E "s/^(host [^ ]+) 127\.[0-9]+\.[0-9]+/\1 $subnet/" cluster/settings cluster/*/*/host
		return
	fi
	faultline-certs host "${hosts[@]}" >/dev/null
	faultline-certs client alice >/dev/null
	((!CHECK_QUICK)) || [ -d "$shared" ] || cp -a cluster "$shared"
}

# make_cluster NAME...: prepares these hosts and the client alice.
make_cluster() {
	local name
	issue_certificates "$@"
	for name; do deploy "$name"; done
	cp -r cluster/clients/alice alice
	echo "clients-port $clients_port" >>alice/host
}

start_host() {
	local name
	for name; do
		faultline-host -f "$name/host" run >/dev/null 2>>"$name.log" 3>&- &
		started+=($!)
	done
	for name; do eventually test -S "$name/run/clients"; done
}

stop_host() {
	local pid
	pid=$(cat "$1/run/pid")
	kill "$pid"
	wait "$pid" || true
}

# on_host NAME ARGUMENT...: runs kv at the host's socket for clients.
on_host() { kv -s "unix:$1/run/clients" -t "${patience}s" "${@:2}"; }

# as_client DIRECTORY ARGUMENT...: runs kv over TLS.
as_client() { faultline-host -f "$1/host" connect kv -t "${patience}s" "${@:2}" 3>&-; }

# expire_certificate NAME: gives the host a certificate that expired on 2020-01-02.
expire_certificate() {
	local own=cluster/hosts/$1/certs/own.pem
	printf '%s\n' '[ca]' default_ca=a '[a]' database=index new_certs_dir=. rand_serial=yes default_md=sha256 policy=p \
		'[p]' commonName=supplied >ca
	: >index
	openssl req -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj "/CN=$1" -out request
	openssl ca -batch -config ca -cert cluster/hosts.pem -keyfile cluster/hosts.key -in request -out certificate -notext \
		-startdate 20200101000000Z -enddate 20200102000000Z
	cat key certificate >"$own"
	[ ! -d "$1" ] || cp "$own" "$1/certs"
}
