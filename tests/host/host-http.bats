#!/usr/bin/env bats
# faultline-host with http-port: the probes, the metrics, and bad requests.
# bats file_tags=tool:faultline-host,tier:peers
# inputs: faultline-certs faultline-host kv netfault raft-node cmd/faultline-host/alerts.yml
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

export FAULTLINE_SETTING_HTTP_PORT=24580

get() { curl -s --noproxy '*' "${@:2}" "http://$(address_of n1):$FAULTLINE_SETTING_HTTP_PORT$1"; }

# replies STATUS PATH [OPTION...]
replies() { [ "$(get "${@:2}" -o /dev/null -w '%{http_code}')" = "$1" ]; }

start_single() {
	make_cluster n1
	printf '%s\n' "$@" >>n1/host
	start_host n1
	eventually replies 200 /readyz
}

@test "a host is live alone, and ready only with a majority" {
	make_cluster n1 n2
	start_host n1
	eventually replies 200 /livez
	replies 503 /readyz
	start_host n2
	eventually replies 200 /readyz
	stop_host n2
	replies 503 /readyz
	eventually replies 200 /livez
}

@test "the listener is started again after a crash, and removes no file of the user" {
	make_cluster n1
	mkdir -p n1/run
	echo mine >n1/run/reloading-http
	start_host n1
	eventually replies 200 /readyz
	helpers=$(pgrep -d , -P "$(pgrep -x netfault -P "$(cat n1/run/pid)")")
	kill -s KILL "$(pgrep -x socat -P "$helpers")"
	eventually replies 200 /readyz
	assert_equal "$(cat n1/run/reloading-http)" mine
}

@test "a host whose node is paused is not live" {
	start_single
	kv -s unix:n1/run/control net pause n1
	replies 503 /livez
	kv -s unix:n1/run/control net resume n1
	eventually replies 200 /livez
}

@test "the probes write no log entry, and show no key or value" {
	start_single
	on_host n1 put '' secret
	before=$(on_host n1 status | jq -e .last_index)
	eventually replies 200 /metrics
	for path in /readyz /livez /metrics '/readyz?verbose'; do get "$path" -f; done >replies
	assert_equal "$(on_host n1 status | jq .last_index)" "$before"
	run -1 grep secret replies
}

# bats test_tags=long
@test "the metrics come from the file of --metrics, if there is one" {
	start_single "option --metrics $PWD/a b.prom"
	eventually replies 200 /metrics
	run get /metrics
	assert_line 'faultline_backup_timestamp_seconds{id="n1"} 0'
	[ -s 'a b.prom' ]
}

@test "other paths, other methods and oversized requests are refused" {
	start_single
	replies 404 /
	replies 404 /metrics/../../host --path-as-is
	replies 405 /livez -d x=1
	replies 200 /livez --head
	replies 431 /livez -H "X: $(printf %020000d 0)"
	replies 400 /livez -X 'a b'
}

# bats test_tags=long
@test "stalled requests time out, and do not block a probe" {
	start_single
	for _ in {1..50}; do
		exec {stalled}<>"/dev/tcp/$(address_of n1)/$FAULTLINE_SETTING_HTTP_PORT"
		printf 'GET /livez HTTP/1.1\r\n' >&"$stalled"
	done
	eventually replies 200 /livez
	run cat <&"$stalled"
	assert_line --partial '408 Request Timeout'
}

@test "the port must differ from the others, and closes with the host" {
	start_single
	FAULTLINE_SETTING_HTTP_PORT=$peers_port run -2 faultline-host -f n1/host check
	assert_output --partial "must differ from the host's other ports"
	stop_host n1
	eventually replies 000 /livez
}

has_series() { curl -s --noproxy '*' "http://$(address_of n9):24590/api/v1/query" --data-urlencode "query=$1" | grep '"metric"'; }

# bats test_tags=long
@test "Prometheus scrapes the port, and evaluates the shipped alerts" {
	start_single
	cat >prometheus.yml <<-.
		global: {scrape_interval: 1s, evaluation_interval: 1s}
		rule_files: [$BATS_TEST_DIRNAME/../../cmd/faultline-host/alerts.yml]
		scrape_configs: [{job_name: faultline, static_configs: [{targets: ['$(address_of n1):$FAULTLINE_SETTING_HTTP_PORT']}]}]
	.
	prometheus --config.file prometheus.yml --storage.tsdb.path tsdb --web.listen-address "$(address_of n9):24590" 2>prometheus.log 3>&- &
	started+=($!)
	eventually has_series 'faultline:node:led{id="n1"}'
	eventually has_series 'ALERTS{alertname="FaultlineBackupTooOld"}'
}
