#!/usr/bin/env bats
# The logs and registers that the player derives from a trace, compared with the nodes' data directories.
# bats file_tags=tool:spacetime,tier:rest,sanitized-long
# inputs: netfault paxos-node raft-node spacetime tests/spacetime/compare_logs.py

load ../lib/setup

# print_requests NODES FIELDS: prints a request every 30 ms for 4 s.  In FIELDS, @ is the request's number and # is a tenth of that.
# With BURST=N, N requests share a time and a node.
print_requests() {
	awk -v nodes="$1" -v template="$2" -v burst="${BURST:-1}" 'BEGIN {
		for (i = 1; i <= 133; i++) {
			group = int((i + burst - 1) / burst)
			fields = template; gsub(/@/, i, fields); gsub(/#/, int(i / 10), fields)
			printf "{\"at\":%d0000000,\"src\":\"c\",\"dest\":\"n%d\",\"body\":{\"msg_id\":%d,%s}}\n",
				3 * group * burst, group % nodes + 1, i, fields
		}
	}'
}

# compare PROGRAM SEED FIELDS [OPTION...]: compares once while faults are active, and once after the cluster has recovered.
compare() {
	local nodes=$((3 + $2 % 2 * 2)) until settled=()
	print_requests $nodes "$3" >requests
	echo '{"at":"4s","type":"calm"}' >plan
	for until in $((1000 + $2 * 577 % 3000))ms 8s; do
		echo "seed $2, until $until"
		rm -rf data && mkdir data
		netfault --lockstep --seed "$2" --until "$until" --plan plan --trace trace --nemesis partition,one-way,crash,crash-all,pause \
			--every 400ms --delay uniform:1ms,15ms --loss 0.05 --duplicate 0.03 "${@:4}" -n $nodes -- \
			"$1" --quiet --data 'data/{id}' --snapshot-every $(($2 % 3 ? 10000 : 15)) <requests >replies 2>log || [ $? = 1 ]
		spacetime --play trace >page.html
		"$BATS_TEST_DIRNAME/compare_logs.py" page.html data "${settled[@]}" >>counts
		settled=(--settled)
	done
}

# total COLUMN: 1 for cells, 2 for overwritten cells, 3 for registers.
total() {
	awk -v column="$1" '{ sum += $column } END { print sum }' counts
}

compare_logs() {
	local seed seeds
	seeds=$(scaled 50 3)
	for seed in $(seq "${FIRST:-1}" "${SEEDS:-$seeds}"); do
		compare "$1" "$seed" '"type":"write","key":"k#","value":@'
	done
	assert [ "$(total 1)" -gt $((100 * seeds)) ]
	assert [ "$(total 2)" -gt "$seeds" ]
}

# Raft overwrites an entry too rarely for a sample of the seeds.
# bats test_tags=long
@test "raft-node: the derived logs match the real ones under faults" {
	compare_logs raft-node
}

# bats test_tags=long
@test "paxos-node: the derived logs match the real ones under faults" {
	compare_logs paxos-node
}

@test "paxos-node: the derived registers match the real ones under faults" {
	seeds=$(scaled 15 2)
	for seed in $(seq "${FIRST:-1}" "${SEEDS:-$seeds}"); do
		compare paxos-node "$seed" '"type":"propose","instance":"r#","value":@'
	done
	assert [ "$(total 3)" -gt $((20 * seeds)) ]
}

@test "the derived logs match real ones that have batches" {
	for program in raft-node paxos-node; do
		for seed in $(scaled '1 2' 2); do
			BURST=19 compare $program "$seed" '"type":"write","key":"k#","value":@'
			grep -rq '"type":"batch"' data
		done
	done
}

# bats test_tags=long
@test "entries that travel in fragments are known" {
	for program in raft-node paxos-node; do
		for seed in $(scaled '1 2' 2); do
			compare $program "$seed" "\"type\":\"write\",\"key\":\"it's \`#\",\"value\":\"@ $(printf %09000d 0)\"" --rate 8mbit,0
			grep -q '"type":"fragment".*"data"' trace
		done
	done
}
