#!/usr/bin/env bats
# hashring --like envoy-ring and envoy-maglev on Envoy's YAML and JSON.  The tables and points that are written out here are
# the results that Envoy's own unit tests expect for the same hosts.
# bats file_tags=tool:hashring,tier:rest,sanitized-long
# inputs: hashring

# shellcheck disable=SC2016,SC2154 # jq programs have dollars; bats sets stderr

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	seq -f 'key:%g' 300 >keys
	ring='lb_policy: RING_HASH'
	maglev='lb_policy: MAGLEV'
	types=type.googleapis.com/envoy.extensions.load_balancing_policies
}

# host PORT [FIELDS [ENDPOINT_FIELDS]]: prints an item of lb_endpoints.
host() {
	printf '{endpoint: {address: {socket_address: {address: "%s", port_value: %s}}, %s}, %s},' \
		"${address:-127.0.0.1}" "$1" "${3-}" "${2-}"
}

hosts() {
	for port; do host "$port"; done
}

# grouped SETTINGS LOCALITIES, cluster SETTINGS HOSTS: write the file `conf`.
grouped() {
	printf '{name: c, %s,\n load_assignment: {endpoints: [%s]}}\n' "$1" "$2" >conf
}

cluster() {
	grouped "$1" "{lb_endpoints: [$2]}"
}

# typed TYPE FIELDS: prints a load_balancing_policy.
typed() {
	printf 'load_balancing_policy: {policies: [{typed_extension_config: {typed_config: {"@type": %s, %s}}}]}' "$types.$1" "$2"
}

# same_as LAYOUT NODES [OPTION ...]: `conf` gives the owners of this list.
same_as() {
	run --separate-stderr hashring --like "$1" -f conf "${@:3}" <keys
	assert_success
	assert_equal "$output" "$(hashring -a "$1" -n "$2" <keys)"
}

# table SIZE: prints the last digit of the port in each entry of the Maglev table.
table() {
	seq 300 | hashring -a envoy-maglev --table "$1" -n "$(seq -s , 100)" >slots
	# With more hosts than entries, the first hosts own one entry each.  One key per host therefore covers the table.
	awk '!seen[$2]++ { print $1 }' slots | while read -r key; do
		hashring --like envoy-maglev -f conf --explain "$key" --json 2>/dev/null
	done | jq -rs 'sort_by(.slot) | map(.nodes[0][-1:]) | join("")'
}

# point KEY: prints the point and the owner of a key.
point() {
	hashring --like envoy-ring -f conf --explain "$1" 2>/dev/null | awk '$1 == "point" { print $3 } $1 == "node" { print $2 }' |
		tr -d '()' | xargs
}

warns() {
	run --separate-stderr hashring --like envoy-ring -f conf k
	assert_success
	assert_regex "$stderr" "$1"
}

refuses() {
	run hashring --like envoy-ring -f conf "${@:2}" k
	assert_failure 3
	assert_output --regexp "$1"
}

@test "a bootstrap is read with weights, anchors and merge keys, and --section selects among its clusters" {
	cat >conf <<-'END'
		!ignore anchors:
		- &socket {address: 192.0.2.1, port_value: 80}
		static_resources:
		  clusters:
		  - {name: admin, connect_timeout: 1s}
		  - name: cache
		    lb_policy: ring_hash
		    load_assignment: &endpoints
		      endpoints:
		      - lb_endpoints:
		        - endpoint:
		            address:
		              socket_address: {<<: *socket, port_value: 0x51}
		          load_balancing_weight: 3
		        - endpoint: {address: {socket_address: *socket}}
		  - {name: table, lb_policy: MAGLEV, load_assignment: *endpoints}
	END
	same_as envoy-ring 192.0.2.1:81=3,192.0.2.1:80
	assert_regex "$stderr" '^hashring: conf: cluster cache, RING_HASH: 2 servers$'
	same_as envoy-maglev 192.0.2.1:81=3,192.0.2.1:80
	run -0 hashring --like envoy-ring -f conf --section table k
	assert_line --partial "conf:16: cluster 'table' has another policy than --like names: it is read as envoy-maglev"
	refuses "conf:5: cluster 'admin' does not use the policy RING_HASH or MAGLEV" --section admin
	refuses "'other'" --section other
	sed -i 's/MAGLEV/RING_HASH/' conf
	refuses 'cache, table.*--section'
	same_as envoy-ring 192.0.2.1:81=3,192.0.2.1:80 --section table
}

@test "JSON in camelCase is read as a cluster, a list, xDS resources and a config_dump" {
	cat >cluster.json <<-'END'
		{"name": "outbound|80||a", "lbPolicy": "RING_HASH", "ringHashLbConfig": {"minimumRingSize": "1024"},
		 "loadAssignment": {"clusterName": "outbound|80||a", "endpoints": [{"lbEndpoints": [
		  {"endpoint": {"address": {"socketAddress": {"address": "2001:DB8:0:0::1", "portValue": "80"}}}, "loadBalancingWeight": 2},
		  {"endpoint": {"address": {"pipe": {"path": "/run/a.sock"}}}}]}]}}
	END
	for form in . '[.]' '{resources: [.]}' '{resources: [{name, resource: .}]}' \
		'{configs: [{bootstrap: {static_resources: {clusters: [.]}}}, {static_clusters: [{cluster: .}]}]}' \
		'{configs: [{dynamic_active_clusters: [{cluster: .}], dynamic_warming_clusters: [{cluster: .}]}]}'; do
		for style in --compact-output --tab; do
			jq "$style" "$form" cluster.json >conf
			same_as envoy-ring '[2001:db8::1]:80=2,/run/a.sock'
		done
	done
}

@test "an EDS cluster takes its endpoints from an appended EDS file or from the config_dump" {
	echo "resources: [{name: c, type: EDS, $ring, eds_cluster_config: {service_name: s}}]" >cds
	echo "resources: [{cluster_name: s, endpoints: [{lb_endpoints: [$(hosts 1 2 1)]}]}, {cluster_name: c}]" >eds
	cp cds conf
	refuses 'by EDS.*include_eds'
	cat cds eds >conf
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2
	cat eds <(echo ---) cds >conf
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2
	cp eds conf
	same_as envoy-maglev 127.0.0.1:1,127.0.0.1:2 --section s
	assert_regex "$stderr" 'endpoints but no cluster'
	cluster "$ring, type: STRICT_DNS" "$(address=cache.example host 1)"
	echo "configs: [{static_clusters: [{cluster: $(<conf)}]}, {static_endpoint_configs: [{endpoint_config:
		{cluster_name: c, endpoints: [{lb_endpoints: [$(hosts 1 2)]}]}}]}]" >dump
	mv dump conf
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2
}

@test "a list of nodes is still read" {
	for list in '# nodes\n[::1]:80 2\nb:80\n' '{"name":"[::1]:80","weight":2}\n{"name":"b:80"}\n' '[::1]:80:2\nb:80:1\n'; do
		printf '%b' "$list" >conf
		same_as envoy-ring '[::1]:80=2,b:80'
		same_as envoy-maglev '[::1]:80=2,b:80'
	done
	refuses 'is a list of nodes' --section c
}

@test "Maglev tables are those of Envoy's tests, with hash keys, host names and locality weights" {
	cluster "$maglev, maglev_lb_config: {table_size: 7}" "$(hosts 9{0..5})"
	assert_equal "$(table 7)" 2401503
	cluster "$(typed maglev.v3.Maglev 'table_size: 7, consistent_hashing_lb_config: {use_hostname_for_hashing: true}')" \
		"$(for port in 9{0..5}; do host "$port" '' "hostname: '$port'"; done)"
	assert_equal "$(table 7)" 2503410
	cluster "$maglev, maglev_lb_config: {table_size: 7}" \
		"$(for port in 9{5..0}; do host "$port" "metadata: {filter_metadata: {envoy.lb: {hash_key: '$port'}}}"; done)"
	assert_equal "$(table 7)" 2503410
	grouped "$maglev, maglev_lb_config: {table_size: 17}, common_lb_config: {locality_weighted_lb_config: {}}" "
		{locality: {zone: A}, load_balancing_weight: 8, lb_endpoints: [$(host 90)]},
		{locality: {zone: C}, load_balancing_weight: 2, lb_endpoints: [$(host 91 'load_balancing_weight: 2')]},
		{locality: {zone: B}, lb_endpoints: [$(host 92 'load_balancing_weight: 3')]}"
	assert_equal "$(table 17)" 10000010010100000
}

@test "ring points are those of Envoy's tests, with ring sizes, MurmurHash2 and host names" {
	cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 12}" "$(hosts 9{0..5})"
	assert_equal "$(point 127.0.0.1:95_0)" '3551244743356806947 127.0.0.1:95'
	cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 12, hash_function: MURMUR_HASH_2}" "$(hosts 8{0..5})"
	assert_equal "$(point a)" '15168472011420622455 127.0.0.1:83'
	cluster "$(typed ring_hash.v3.RingHash 'minimum_ring_size: 12, hash_function: 2')" "$(hosts 8{0..5})"
	assert_equal "$(point a)" '15168472011420622455 127.0.0.1:83'
	cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 12},
		common_lb_config: {consistent_hashing_lb_config: {use_hostname_for_hashing: true}}" \
		"$(for port in 9{0..5}; do host "$port" '' "hostname: '$port'"; done)"
	assert_equal "$(point a)" '15364271037087512980 127.0.0.1:94'
	# Three points for four hosts: the running sums leave the last host without one.
	cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 3, maximum_ring_size: 3}" "$(hosts 1 2 3 4)"
	assert_equal "$(hashring --like envoy-ring -f conf <keys | cut -f 2 | sort -u | xargs)" '127.0.0.1:1 127.0.0.1:2 127.0.0.1:3'
}

@test "unhealthy endpoints and lower priorities own no keys, except in panic mode" {
	down='health_status: UNHEALTHY'
	grouped "$ring" "{lb_endpoints: [$(hosts 1 2 3) $(host 4 "$down") $(host 5 'health_status: DRAINING')]},
		{priority: 1, lb_endpoints: [$(host 6)]}"
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3
	grouped "$ring" "{lb_endpoints: [$(host 1 "$down")]}, {priority: 1, lb_endpoints: [$(hosts 2 3)]}"
	same_as envoy-ring 127.0.0.1:2,127.0.0.1:3
	cluster "$ring" "$(host 1) $(host 2 "$down") $(host 3 "$down")"
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3
	assert_regex "$stderr" 'panic mode'
	cluster "$ring, common_lb_config: {healthy_panic_threshold: {}}" "$(host 1) $(host 2 "$down") $(host 3 "$down")"
	same_as envoy-ring 127.0.0.1:1
}

@test "a half healthy priority keeps the keys whose hash mod 100 is below 70" {
	for layout in ring maglev; do
		grouped "${!layout}" "{lb_endpoints: [$(hosts 1 2) $(host 3 'health_status: TIMEOUT') $(host 4 'health_status: 2')]},
			{priority: 1, lb_endpoints: [$(hosts 5 6)]}"
		hashring --like "envoy-$layout" -f conf <keys >got
		hashring -a "envoy-$layout" -n 127.0.0.1:1,127.0.0.1:2 <keys >first
		hashring -a "envoy-$layout" -n 127.0.0.1:5,127.0.0.1:6 <keys >second
		assert_equal "$(grep -cxFf first got) $(grep -cxFf second got)" '205 95'
		grep -m 3 -xFf second got >spilled
		while read -r key _; do
			hashring --like "envoy-$layout" -f conf --explain "$key" >why
			assert_regex "$(grep ^hash why)" '[7-9][0-9], 64 bits'
			assert_regex "$(grep ^node why)" '127.0.0.1:[56]'
		done <spilled
	done
}

@test "the Redis proxy hashes a key, or its hash tag, with MurmurHash2" {
	cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 12, hash_function: MURMUR_HASH_2}" "$(hosts 8{0..5})"
	printf '%s\n' --- '{stat_prefix: r, settings: {enable_hashtagging: true}, prefix_routes: {catch_all_route: {cluster: c}}}' >>conf
	assert_equal "$(point '{127.0.0.1:85_0}x')" '1358027074129602068 127.0.0.1:85'
}

@test "a cluster that gets a Redis route's reads or mirrored requests is hashed by the Redis proxy too" {
	for policy in 'read_command_policy: {cluster: c}' 'request_mirror_policy: [{cluster: e}, {cluster: c}]'; do
		cluster "$ring, ring_hash_lb_config: {minimum_ring_size: 12, hash_function: MURMUR_HASH_2}" "$(hosts 8{0..5})"
		printf '%s\n' --- "{stat_prefix: r, prefix_routes: {routes: [{cluster: d, $policy}]}}" >>conf
		assert_equal "$(point 127.0.0.1:85_0)" '1358027074129602068 127.0.0.1:85'
	done
}

@test "a hash_key without quotes is a string in YAML, unless it is a boolean or a 32-bit integer" {
	while read -r name written hashed; do
		cluster "$ring" "$(host 1 "metadata: {filter_metadata: {envoy.lb: {$name: $written}}}") $(host 2)"
		hashring -a envoy-ring -n "$hashed,127.0.0.1:2" <keys >want
		assert_equal "$(hashring --like envoy-ring -f conf <keys | grep :2$)" "$(grep :2$ want)"
	done <<-'END'
		hash_key 1.5 1.5
		hash_key 12e4 12e4
		hash_key 089 089
		hash_key -3000000000 -3000000000
		hash_key 0x100000000 4294967296
		hash_key 99999999999999999999 99999999999999999999
		hash_key 0x10 127.0.0.1:1
		hash_key yes 127.0.0.1:1
		"hash_key" 1.5 127.0.0.1:1
	END
}

@test "a setting that hashring cannot follow causes a warning" {
	while IFS='|' read -r warning settings route; do
		cluster "$ring, $settings" "$(hosts 1 2)"
		printf '%s\n' --- "$route" >>conf
		warns "$warning"
	done <<-END
		conf:1: with hash_balance_factor|common_lb_config: {consistent_hashing_lb_config: {hash_balance_factor: 150}}|
		subset_selectors|lb_subset_config: {subset_selectors: [{keys: [v]}]}|
		subset_selectors|$(typed subset.v3.Subset "subset_selectors: [{keys: [v]}], $(typed ring_hash.v3.RingHash '' | sed s/load_balancing_policy:/subset_lb_policy:/)")|
		ring_hash_lb_config is ignored|ring_hash_lb_config: {}, $(typed ring_hash.v3.RingHash '')|
		conf:4: .* has no hash_policy|type: STATIC|route: {cluster: c}
		has Redis settings|typed_extension_protocol_options: {r: {"@type": redis_proxy.v3.RedisProtocolOptions}}|
		has no hash_policy|type: STATIC|{stat_prefix: tcp, cluster: c}
		combines|type: STATIC|route: {weighted_clusters: {clusters: [{name: c}]}, hash_policy: [{header: {}}, {cookie: {}}]}
		regex_rewrite|type: STATIC|route: {cluster: c, hash_policy: [{header: {regex_rewrite: {}}}]}
		^[^[:cntrl:]]*2 servers$|type: STATIC|route: {cluster: c, hash_policy: [{header: {}, terminal: true}, {cookie: {}}]}
	END
	cluster "$ring" "$(host 1 'metadata: {filter_metadata: {envoy.lb: {hash_key: 7}}}') $(host 2)"
	same_as envoy-ring 127.0.0.1:1,127.0.0.1:2
	assert_regex "$stderr" 'ignores hash_key 7'
	cluster "$ring, type: STRICT_DNS, common_lb_config: {consistent_hashing_lb_config: {use_hostname_for_hashing: true}}" \
		"$(address=a host 1) $(address=b host 1)"
	warns 'one address each'
	assert_equal "$(hashring --like envoy-ring -f conf <keys | sed 's/:1$//')" "$(hashring -a envoy-ring -n a,b <keys)"
}

@test "a cluster whose owners cannot be computed is refused" {
	key='metadata: {filter_metadata: {envoy.lb: {hash_key: k}}}'
	while IFS='|' read -r why settings endpoints; do
		cluster "$settings" "${endpoints:-$(hosts 1 2)}"
		refuses "$why"
	done <<-END
		conf:2: Envoy hashes the IP addresses of 'a'|$ring, type: STRICT_DNS|$(address=a host 1)
		'a' is not an IP address|$ring|$(address=a host 1)
		exactly one endpoint|$ring, type: LOGICAL_DNS|
		at run time|$ring, cluster_type: {name: envoy.clusters.aggregate}|
		does not use the policy|$ring, $(typed round_robin.v3.RoundRobin '')|
		both hashed as 'k'|$maglev|$(host 1 "$key") $(host 2 "$key")
		has no hostname|$ring, common_lb_config: {consistent_hashing_lb_config: {use_hostname_for_hashing: true}}|
		no locality of priority 0|$ring, common_lb_config: {locality_weighted_lb_config: {}}|
		load_balancing_weight is '0'|$ring|$(host 1 'load_balancing_weight: 0')
		belongs beside|$ring|$(host 1 '' 'load_balancing_weight: 2')
		port_value is 'http'|$ring|$(host http)
		greater than maximum_ring_size|$ring, ring_hash_lb_config: {maximum_ring_size: 10}|
		from 1 to 8388608|$ring, ring_hash_lb_config: {minimum_ring_size: 99999999999}|
		one of XX_HASH, MURMUR_HASH_2|$ring, ring_hash_lb_config: {hash_function: MD5}|
		prime|$maglev, maglev_lb_config: {table_size: 8}|
		table is too large|$maglev, maglev_lb_config: {table_size: 5000011}|$(host 1 'load_balancing_weight: 1e9') $(hosts {2..300})
	END
	echo 'kind: ConfigMap' >conf
	refuses 'no Envoy cluster found'
}

@test "--table causes a warning if it contradicts the cluster" {
	cluster "$maglev, maglev_lb_config: {table_size: 7}" "$(hosts 1 2)"
	run -0 hashring --like envoy-maglev -f conf --table 11 k
	assert_output --partial "conf: --table 11 overrides the cluster's table_size of 7"
	run -0 hashring --like envoy-maglev -f conf --table 7 k
	refute_output --partial overrides
	cluster "$ring" "$(hosts 1 2)"
	run -0 hashring --like envoy-maglev -f conf --table 11 k
	assert_output --partial "is ignored, because the cluster uses RING_HASH"
}
