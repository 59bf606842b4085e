#!/usr/bin/env bats
# The commands of man/guide/operations.md, on bare Debian hosts under systemd. tests/long/deb/run sets HOSTS_ROOT.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../../host/hosts.bash
load ../../lib/eventually.bash

setup_file() {
	hosts_prepare
	host_boot admin 10.0.0.254
	for n in 1 2 3; do host_boot "n$n" "10.0.0.$n"; done
	on admin 'apt install ./faultline_*.deb'
}

teardown_file() { hosts_end; }

setup() {
	clients='kv -s unix:/run/faultline/clients -t 60s'
	# shellcheck disable=SC2034  # eventually reads it
	patience=300
}

property() { on "$1" "systemctl show -P $2 faultline"; }

has_failed() { [ "$(property "$1" ActiveState)" = failed ]; }

# query EXPRESSION: prints the number of series that Prometheus returns.
query() { on admin "curl -s --data-urlencode 'query=$1' localhost:9090/api/v1/query | jq '.data.result | length'"; }

has_series() { [ "$(query "$2")" = "$1" ]; }

@test "one command runs a store on one machine, which survives a reboot" {
	as_the_guide_says 'One machine'
	on n1 'faultline-host enable'
	host_reboot n1
	assert_equal "$(on n1 "$clients get greeting")" hello
	assert_equal "$(on n1 'ss -Hltnp | grep -c "socat\|netfault"')" 0
}

@test "a node that cannot start fails the service with the reason, and is not restarted" {
	on n1 'echo node paxos-node >>/etc/faultline/host'
	run ! on n1 'systemctl restart faultline'
	eventually has_failed n1
	assert_equal "$(property n1 NRestarts) $(property n1 ExecMainStatus)" '0 3'
	run on n1 'systemctl status -l faultline'
	assert_output --regexp 'paxos-node: .*raft'
	on n1 'sed -i /paxos/d /etc/faultline/host; systemctl start faultline'
}

@test "the service is restarted if netfault is killed" {
	# shellcheck disable=SC2016  # for the shell on the host
	on n1 'for pid in $(cat /proc/$(cat /run/faultline/pid)/task/*/children); do kill -KILL $pid; done'
	was_restarted() { [ "$(property n1 NRestarts) $(property n1 ActiveState)" = '1 active' ]; }
	eventually was_restarted
	assert_equal "$(on n1 "$clients get greeting")" hello
}

@test "another user reads a metrics file in the state directory, but no data" {
	on n1 'echo option --metrics=/var/lib/faultline/metrics.prom >>/etc/faultline/host; systemctl restart faultline'
	eventually on n1 'runuser -u nobody -- grep -q ^faultline_leader /var/lib/faultline/metrics.prom'
	run ! on n1 'runuser -u nobody -- ls /var/lib/faultline/n1'
	on n1 'apt purge faultline; rm -r /var/lib/faultline /var/backups/faultline'
}

@test "three hosts start, and the group faultline has a client's rights but cannot read the host's key" {
	as_the_page_says 'Set up the cluster'
	as_the_page_says 'Take backups'
	on n1 "useradd -G faultline bob; runuser -u bob -- $clients put a 1"
	run ! on n1 'runuser -u bob -- cat /etc/faultline/certs/own.pem'
	run ! on n1 'runuser -u bob -- kv -s unix:/run/faultline/control net nodes'
	run ! on n1 "runuser -u nobody -- kv -s unix:/run/faultline/clients -t 1s get a"
}

@test "one setting serves Redis clients over TLS, and the group faultline at a socket" {
	as_the_page_says 'Serve Redis clients'
	assert_equal "$(on n1 'runuser -u bob -- redis-cli -s /run/faultline/redis get a')" 1
	run ! on n1 'runuser -u nobody -- redis-cli -s /run/faultline/redis get a'
}

@test "cron runs the job of kv-lock(1) on one host" {
	local line n
	line=$(sed -n 's/\\-/-/g; s/^0 3 \* \* \* kv /kv /p' "$BATS_TEST_DIRNAME/../../../man/man1/kv-lock.1")
	for n in 1 2 3; do
		on n$n "printf '#!/bin/sh\necho ran >>/tmp/runs\n' >/usr/local/bin/nightly; chmod +x /usr/local/bin/nightly; touch /tmp/runs
			echo '* * * * * $line >>/tmp/mail 2>&1; touch /tmp/done' | crontab -"
	done
	for n in 1 2 3; do eventually on n$n 'test -e /tmp/done && crontab -r'; done
	assert_equal "$(for n in 1 2 3; do on n$n 'cat /tmp/runs /tmp/mail'; done)" ran
}

@test "Prometheus gets the metrics through node_exporter, and alerts when a member stops" {
	as_the_guide_says 'Health and logs'
	as_the_guide_says Metrics
	as_the_guide_says Alerts
	as_the_guide_says Runbook
	eventually has_series 3 faultline:node:fresh
	has_series 3 faultline_certificate_expiry_timestamp_seconds
	has_series 1 'faultline_backup_timestamp_seconds > 0'
	eventually has_series 0 ALERTS
	on n3 'systemctl stop faultline'
	eventually has_series 1 'ALERTS{alertname="FaultlineMemberDown", alertstate="firing", id="n3"}'
	run on n1 "$clients health"
	assert_success
	assert_output --partial n3
}

@test "a member with a damaged log rejoins by itself, as the runbook describes" {
	on n3 'systemctl stop faultline; sed -i "2s/./X/20" /var/lib/faultline/n3/*.log'
	on n3 'systemctl start faultline'
	on n1 "$clients wait caught-up n3"
	on n3 'journalctl -u faultline' | grep damaged
	on n3 'kv -s unix:/run/faultline/control scrub'
}
