#!/usr/bin/env bats
# The compose file under podman-compose.  container-docker-compose.bats sets COMPOSER to run these tests with Docker Compose.
# shellcheck disable=SC2016,SC2154 # containers expand their own variables, and suite.bash sets ours
# bats file_tags=tool:faultline-host,tier:long,unsanitized
# inputs: all

load container/suite.bash

setup_file() {
	suite_start ${COMPOSER:+"$COMPOSER"}
	export composer=podman-compose
	[ -z "$obstacle" ] && [ -n "${COMPOSER:-}" ] || return 0
	composer=$conda/$COMPOSER
	inside podman system service --time 0 "$DOCKER_HOST" &>service.log 3>&- &
	eventually test -S "${DOCKER_HOST#unix://}"
}

compose() { docker compose -p faultline "$@" </dev/null; }

container() { podman ps --all --quiet --filter "label=com.docker.compose.service=$1"; }

on() { podman exec "$(container "$1")" "${@:2}"; }

redis() { redis_tls shop "$(container "$1")" "${@:2}"; }

addresses() { for host in n1 n2 n3; do address_of "$(container $host)"; done; }

certificates() { for host in n1 n2 n3; do on $host sh -c 'sha256sum /etc/faultline/certs/*'; done; }

assert_all_hosts_have_the_writes() {
	for host in n1 n2 n3; do
		on $host kv -t 1m wait caught-up
		eventually redis $host ping
		assert_equal "$(redis $host mget first second)" $'one\ntwo'
	done
}

@test "the first start creates the certificates, and redis-cli writes over mutual TLS" {
	documented 'mkdir deployment'
	documented 'compose-certs client'
	assert_equal "$(redis n1 set first one)" OK
	certificates >issued
}

@test "a client without a certificate is refused" {
	redis n1 ping
	run ! redis-cli -e -h "$(address_of "$(container n1)")" --tls --cacert shop/certs/hosts.pem ping
	run ! redis-cli -e -h "$(address_of "$(container n1)")" ping
}

@test "each host is ready, has a read-only root, publishes no port, and mounts no key but its own" {
	for host in n1 n2 n3; do
		eventually http_get "$(container $host)" 7002/readyz
		assert_equal "$(on $host id -u)" "${FAULTLINE_USER:-10001}"
		run ! on $host touch /work/file
		assert_equal "$(podman port "$(container $host)")" ''
		run -0 podman inspect --format '{{.Mounts}}' "$(container $host)"
		refute_output --partial authority
		run -0 on $host grep -rl 'PRIVATE KEY' /etc/faultline /var/lib/faultline /var/backups/faultline
		assert_output /etc/faultline/certs/own.pem
	done
}

@test "kv in another container connects with the client's directory" {
	run -0 podman run --rm --user 0 --network faultline_default -v "$PWD/shop:/etc/faultline:ro" faultline \
		faultline-host connect kv -t 1m get first
	assert_output one
}

@test "writes continue after the leader's container is killed" {
	leader=$(on n1 kv --to n1 --json status | jq -er .leader)
	if [ "$leader" = n1 ]; then survivor=n2; else survivor=n1; fi
	podman kill "$(container "$leader")"
	eventually redis $survivor set second two
	compose up -d
	assert_all_hosts_have_the_writes
}

@test "a host with a new container, volume and address copies the data" {
	before=$(address_of "$(container n2)")
	podman rm --force "$(container n2)"
	podman volume rm faultline_n2-data
	compose up -d
	assert_all_hosts_have_the_writes
	assert_equal "$(on n2 kv --to n2 get --stale first)" one
	[ "$(address_of "$(container n2)")" != "$before" ]
}

@test "all hosts stop on SIGTERM, and start at other addresses with their data" {
	addresses >before
	compose stop
	for host in n1 n2 n3; do assert_equal "$(podman wait "$(container $host)")" 143; done
	compose start
	assert_all_hosts_have_the_writes
	run -1 grep -xFf before <(addresses)
}

@test "a restored backup undoes a later write" {
	documented 'n1 faultline-host backup'
	redis n1 set first changed
	documented '--no-deps'
	assert_all_hosts_have_the_writes
}

@test "a second file publishes a port, and down and up keep the data and the certificates" {
	run ! redis-cli -e ping
	assert_output --partial 'Connection refused'
	documented ports.yaml >output
	assert_equal "$(tail -n 1 output)" PONG
	assert_all_hosts_have_the_writes
	certificates | diff issued -
}

@test "a revoked client is refused after down and up" {
	for verb in revoke shut-out; do
		podman run --rm --user 0 -v faultline_authority:/authority faultline faultline-certs -d /authority $verb shop
		mv shop $verb
		documented 'compose-certs client'
		compose down
		compose up -d
		assert_all_hosts_have_the_writes
		run ! redis_tls $verb "$(container n1)" ping
	done
}

@test "the loss of the authority's volume is reported, and replaces no certificate" {
	run -2 podman run --rm --user 0 -v empty:/authority -v faultline_n1-certs:/hosts/n1 faultline compose-certs hosts
	assert_output --partial 'restore that volume'
}
