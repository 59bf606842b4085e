#!/usr/bin/env bats
# A cluster on slow links upgrades from the previous release under a load of large and small values, in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers
# inputs: .git kvload lincheck netfault paxos-node raft-node
# shellcheck disable=SC2154 # node.bash and releases.bash set bin and older

load links.bash
load releases.bash

# load_client NAME KVLOAD-OPTION...: prints the argument of --client.  Keys of different lengths keep the clients apart.
load_client() {
	echo "$1=kvload -s - --name $1 --nodes n1,n2,n3 --sessions --resend 500ms --keys 3 --time 20s --history $PWD/$1 ${*:2}"
}

# fragments NODE FROM TO: counts the fragments that were sent to the node between these seconds.
fragments() {
	grep -o "^{\"at\":[0-9]*,\"event\":\"send\",\"src\":\"n.\",\"dest\":\"$1\",.\{,100\}\"type\":\"fragment" trace |
		awk -F '[:,]' -v from="$2" -v to="$3" '$2 >= from * 1e9 && $2 < to * 1e9 { count++ } END { print count + 0 }'
}

# applied NODE TIME: from the status that was requested then.
applied() {
	jq --arg node "$1" "select(.src == \$node and .body.in_reply_to == $2).body.last_applied" replies
}

# rolling_upgrade PROGRAM: n1 is upgraded at 3 s, and then leads.  n2 is upgraded at 6 s, downgraded at 9 s and upgraded again
# at 13 s.  n3 is upgraded at 16 s.  The nodes are not notified of the restarts.  The reader keeps the run
# alive after the last write.
rolling_upgrade() {
	local restart node
	require_previous_release
	printf '%s\n' "$older" "$bin" | tee n1.versions >n3.versions
	cat n1.versions n1.versions >n2.versions
	cat >next-version <<-'END'
		directory=$(head -n 1 "$2.versions")
		sed -i 1d "$2.versions"
		exec "$directory/$1" --data "$2" --snapshot-every 100
	END
	for restart in 3:n1 6:n2 9:n2 13:n2 16:n3; do
		echo "{\"at\":\"${restart%:*}s\",\"type\":\"kill\",\"node\":\"${restart#*:}\",\"for\":\"100ms\"}"
	done >faults
	{
		request 5000 n1 '"type":"transfer","to":"n1"'
		statuses 12000
		statuses 12900
		for node in n1 n2 n3; do
			read_back 24000 $node
		done
	} >requests
	timeout 600 netfault --lockstep --seed 1 --no-hints --plan faults --rate 50mbit,0 --delay 5ms --trace trace --until 25s \
		--client "$(load_client small --think 50ms)" \
		--client "$(load_client large --think 200ms --key-bytes 20 --value-bytes 60000)" \
		--client "$(load_client reader --think 500ms --key-bytes 24 --mix read=1 --time 30s)" \
		-n 3 -- sh next-version "$1" '{id}' <requests >replies 2>log

	lincheck small large
	assert_equal "$(grep -cE '^(small|large): .*"unknown":0,"unanswered":0,"failed":0' log)" 2
	assert_equal "$(grep '"list_ok"' replies | jq -c .body.items | uniq -c | awk '{ print $1 }')" 3
	assert [ "$(applied n2 12900)" -gt "$(applied n1 12000)" ]
	echo "# each release sends fragments to the other"
	assert [ "$(fragments n1 3 5)" -gt 0 ]
	assert [ "$(fragments n2 10 13)" -gt 0 ]
}

@test "raft-node: large values cross slow links during an upgrade and a downgrade" {
	rolling_upgrade raft-node
}

# bats test_tags=long
@test "paxos-node: large values cross slow links during an upgrade and a downgrade" {
	rolling_upgrade paxos-node
}
