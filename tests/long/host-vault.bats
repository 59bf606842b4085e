#!/usr/bin/env bats
# The section "Your own certificate authority" of the operations guide, with a real Vault on loopback.
# bats file_tags=tool:faultline-host,tier:long,slow,unsanitized
# inputs: faultline-host kv kv-redis netfault raft-node tests/host man/guide/operations.md
# shellcheck disable=SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../host/company.bash

# block TEXT: prints the guide's first indented block that contains the text.
block() {
	awk -v RS= -v text="$1" '/^    / && index($0, text) { print; found = 1; exit } END { exit !found }' \
		"$BATS_TEST_DIRNAME/../../man/guide/operations.md"
}

# documented DIRECTORY TEXT
documented() {
	local commands
	commands=$(block "$2") && mkdir -p "$1" && (cd "$1" && name=${1%/tls} sh -ec "$commands" </dev/null)
}

start_vault() {
	local address
	address=$(address_of n9):24590
	export HOME=$PWD VAULT_ADDR=http://$address VAULT_TOKEN=example no_proxy='*'
	vault server -dev -dev-root-token-id=example -dev-listen-address="$address" >vault.out 2>&1 3>&- &
	started+=($!)
	eventually vault secrets enable -max-lease-ttl=87600h pki
	vault write -field=certificate pki/root/generate/internal common_name=company ttl=87600h >root.crt
}

# vault_client NAME FIELD...: creates a directory for both as_client and the pool.
vault_client() {
	mkdir -p "$1/certs"
	vault write -format=json faultline-clients/issue/client "${@:2}" >"$1/issued"
	jq -r '.data | .private_key, .certificate' "$1/issued" >"$1/certs/own.pem"
	cp root.crt "$1/certs/hosts.pem"
	printf '%s\n' 'certificate certs/own.pem' 'hosts-authority ../n1/tls/hosts.crt' 'clients-authority ../n1/tls/clients.crt' \
		"clients-port $clients_port" | cat - hosts >"$1/host"
}

presents_own() { [ "$(served_serial "$1")" = "$(openssl x509 -noout -serial -in "$1/tls/tls.crt")" ]; }

is_healthy() { on_host n1 health; }

@test "three hosts follow the guide, renew their certificates by themselves, and apply Vault's revocation" {
	local host
	command -v vault >/dev/null || skip 'vault is not installed'
	start_vault
	documented . intermediate/set-signed
	for host in n1 n2 n3; do echo "host $host $(address_of $host)"; done >hosts
	for host in n1 n2 n3; do
		documented $host/tls faultline-hosts/issue
		documented $host/tls cert/crl
		block certificate-key | cat - hosts >$host/host
		printf '%s\n' "name $host" "data $PWD/$host/data" "run $PWD/$host/run" "clients-port $clients_port" "peers-port $peers_port" \
			'allow shop write shop/' 'allow spiffe://example.org/billing write billing/' >>$host/host
		run -0 check_host $host
		assert_output ''
	done
	start_host n1 n2 n3
	vault write faultline-clients/roles/client allow_any_name=true server_flag=false require_cn=false allowed_uri_sans='spiffe://*'
	vault_client shop common_name=shop
	vault_client billing uri_sans=spiffe://example.org/billing
	vault_client n4 common_name=n2
	as_client shop put shop/a 1
	as_client billing put billing/a 1
	run ! as_client billing get shop/a
	start_pool
	assert_pool 0 open impostor n4 "$peers_port" 1
	for host in shop billing; do assert_pool 2 open $host $host "$clients_port" 2; done

	vault write faultline-clients/revoke serial_number="$(jq -r .data.serial_number shop/issued)"
	for host in n1 n2 n3; do
		documented $host/tls faultline-hosts/issue
		documented $host/tls cert/crl
	done
	for host in n1 n2 n3; do eventually presents_own $host; done
	eventually pool_is 0 served shop
	assert_pool 2 served billing
	stop_host n2
	start_host n2
	eventually is_healthy
	as_client billing --to n2 get billing/a
	run ! grep -E 'act as a host|renewed soon|revocation list' n?.log
}
