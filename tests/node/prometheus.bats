#!/usr/bin/env bats
# The nodes' metrics and the shipped alerting rules, with the real promtool, node_exporter and Prometheus.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers
# inputs: kv netfault paxos-node raft-node cmd/faultline-host man/guide/operations.md tests/node/alert_cases.py

# shellcheck disable=SC2013,SC2016,SC2030,SC2031,SC2034,SC2154      # lists of words; literal $; node.bash sets variables

load node.bash
load metrics.bash

setup() {
	node_setup
	rules=$top/cmd/faultline-host/alerts.yml
	export FAULTLINE_METRICS_INCLUDE=$PWD/include
	cat >include <<-END
		# HELP faultline_certificate_expiry_timestamp_seconds Unix time at which the certificate expires.
		# TYPE faultline_certificate_expiry_timestamp_seconds gauge
		faultline_certificate_expiry_timestamp_seconds{id="n1"} $((EPOCHSECONDS + 86400))
		# HELP faultline_backup_timestamp_seconds Unix time of the newest backup.
		# TYPE faultline_backup_timestamp_seconds gauge
		faultline_backup_timestamp_seconds{id="n1"} 0
	END
}

teardown() {
	node_teardown
}

# start_cluster PROTOCOL: starts three nodes in the directory PROTOCOL. Only n1 includes the host's metrics.
start_cluster() {
	mkdir "$1" && cd "$1" || return
	printf '#!/bin/sh\ncase $2 in n1.prom) ;; *) unset FAULTLINE_METRICS_INCLUDE ;; esac\nexec %s "$@"\n' "$1-node" >node
	chmod +x node
	NODE=./node metrics_cluster --metrics-every 200ms --election-timeout 1s
	eventually follower_reported
	cd ..
}

follower_reported() {
	grep -q '^faultline_follower_index' n?.prom
}

# serve LOG COMMAND...: starts a server on a free loopback port, and sets `address`.
serve() {
	"${@:2}" --web.listen-address=127.0.0.1:0 >"$1" 2>&1 3>&- &
	children+=("$!")
	eventually grep -q 'Listening on' "$1" || fail "$(cat "$1")"
	address=$(sed -n 's/.*"Listening on" address=//p' "$1")
}

start_exporter() {
	serve "$1.exporter" prometheus-node-exporter --collector.disable-defaults --web.disable-exporter-metrics \
		--collector.textfile --collector.textfile.directory="$1"
}

# alerts_are ALERT...: succeeds if exactly these are pending or firing. Each is NAME/CLUSTER/NODE.
# A busy machine can cause slow flushes and elections, so those two alerts are ignored.
alerts_are() {
	curl -s --noproxy '*' "http://$address/api/v1/alerts" | tee alerts.json |
		jq -r '.data.alerts[].labels | "\(.alertname[9:])/\(.cluster_id)/\(.id // "")"' |
		grep -v '^SlowDisk\|^FrequentElections' | sort >alerts
	printf '%s\n' "$@" | sort | cmp -s - alerts
}

@test "each alert fires in its cases, and in no other" {
	run -0 promtool check rules "$rules"
	python3 "$top/tests/node/alert_cases.py" "$rules" |
		jq --argjson step "$(scaled 1 4)" '.tests |= [.[range(0; length; $step)]]' >cases.yml
	run env GOGC=400 promtool test rules cases.yml      # fewer garbage collections
	assert_success
}

@test "promtool accepts the files of both protocols, which have every metric and label that the rules use" {
	local name
	for protocol in raft paxos; do
		start_cluster $protocol
		cat $protocol/n?.prom >all
		for name in "$protocol"/n?.prom; do
			run promtool check metrics <"$name"
			assert_success
		done
		# tests/host/host-revoke.bats and host-company.bats check the metrics that only a host with TLS has.
		for name in $(grep -o 'faultline_[a-z_]*' "$rules" | grep -v '_rights_\|_revocation\|_refusing_\|_renewal_\|_shared_' | sort -u); do
			grep -q "^$name{" all || fail "$protocol has no $name"
		done
		# Prometheus adds `instance`.
		for name in $(grep -oP '\b(by|on|ignoring|without|group_left) \(\K[^)]*|\$labels\.\K\w+|"\$1", "\K\w+' "$rules" |
			tr -d , | tr ' ' '\n' | grep -vx instance | sort -u); do
			grep -q "[{,]$name=" all || fail "$protocol has no label $name"
		done
		grep -qF "$(grep -o 'le="[^"]*"' "$rules")" all
		"$protocol-node" "${alone[@]}" --volatile --machine cat --metrics machine.prom </dev/null
		run promtool check metrics <machine.prom
		assert_success
	done
}

# bats test_tags=long
@test "Prometheus tells two clusters with equal node names apart, and reports their partitions" {
	local targets=() ids=() usual=()
	for protocol in raft paxos; do
		start_cluster $protocol
		start_exporter $protocol
		run -0 curl -s --noproxy '*' "http://$address/metrics"
		assert_line 'node_textfile_scrape_error 0'
		assert_equal "$(grep -c '^faultline_request_duration_seconds_count' <<<"$output")" 3
		targets+=("$address")
		ids+=("$(kv --to n1 status | jq .cluster_id)")
		usual+=("CertificateExpiring/${ids[-1]}/n1" "BackupTooOld/${ids[-1]}/")
	done
	jq -n --arg rules "$rules" '{global: {scrape_interval: "500ms", evaluation_interval: "500ms"}, rule_files: [$rules],
		scrape_configs: [{job_name: "node", static_configs: [{targets: $ARGS.positional}]}]}' \
		--args "${targets[@]}" >prometheus.yml
	serve prometheus.log prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb
	eventually alerts_are "${usual[@]}" || fail "$(cat alerts)"
	kv -s unix:raft/socket net partition n1 n2 n3
	kv -s unix:paxos/socket net partition n1,n2 n3
	eventually alerts_are "${usual[@]}" "NoLeader/${ids[0]}/" "MemberDown/${ids[1]}/n3" || fail "$(cat alerts)"
	run -0 jq -r '.data.alerts[].annotations.summary' alerts.json
	assert_line "Cluster ${ids[0]} has no leader"
	assert_line "Member n3 of cluster ${ids[1]} is down"
	kv -s unix:raft/socket net heal
	kv -s unix:paxos/socket net partition n1 n2 n3
	eventually alerts_are "${usual[@]}" "NoLeader/${ids[1]}/" || fail "$(cat alerts)"

	curl -s --noproxy '*' "http://$address/api/v1/rules" >rules.json
	run -0 jq -r '.data.groups[].rules[] | select(.health != "ok") | .name' rules.json
	assert_output ''
	run -0 jq '[.data.groups[].rules[] | select(.labels.severity and .annotations.summary and .annotations.description
		and .annotations.runbook == "man/guide/operations.md#" + (.name | ascii_downcase))] | length' rules.json
	assert_output "$(grep -c '^ *- alert: ' "$rules")"
	assert_equal "$(sed -n 's/^### Faultline/Faultline/p' "$top/man/guide/operations.md")" "$(sed -n 's/^ *- alert: //p' "$rules")"
}
