#!/usr/bin/env bats
# Maelstrom's services in netfault: how strong their histories are, who reaches them, and which faults do.
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: kv kvload lincheck netfault raft-node tests/fixtures/nodes/echo.c tests/kvload/kvload.bash
# shellcheck disable=SC2094,SC2154 # `idle` is a type and a file; tests/lib sets `patience`

load netfault
load ../kvload/kvload

# history SERVICE SEED FILE: what five clients saw, in virtual time; the only node knows nothing of it.
history() {
	ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0 timeout 120 netfault --lockstep --seed "$2" --service "$1" -n 1 \
		--client "c=kvload --lockstep --to $1 --mix read,write,cas --clients 5 --keys 3 --think 1ms --time 200ms --history $3" \
		-- raft-node --lockstep --volatile 2>err
}

@test "lin-kv is linearizable, seq-kv and lww-kv are not; each is the same from its seed" {
	for service in lin-kv seq-kv lww-kv; do
		history $service 1 one
		history $service 1 two
		history $service 2 three
		run cmp one two
		assert_success
		run cmp -s one three
		assert_failure 1
		for file in one three; do
			assert_well_formed $file
			run lincheck $file
			if [ $service = lin-kv ]; then assert_success; else assert_failure 1; fi
		done
	done
}

@test "clients from outside ask a service by its name; faults of nodes spare it, and those of a link that names it do not" {
	export FAULTLINE_SERVER=unix:$PWD/net
	# shellcheck disable=SC2154
	netfault --service lin-kv,lww-kv --seed 1 -n n1="$node" -n n2="$node" --loss 100% \
		--link 'client>lww-kv:delay=1100ms' --listen unix:net >out 2>err 7>&- 8>&- &
	pids+=($!)
	eventually listening net
	kv --to lin-kv put a '{"b": 0.1}'
	kv net partition 'n1|n2'
	kv net crash n1
	kv net crash n2
	run kv --to lin-kv get a
	assert_output '{"b": 0.1}'
	run --separate-stderr kv --to lin-kv cas a 1 2
	assert_failure 1
	# shellcheck disable=SC2154
	assert_equal "$stderr" "kv: cannot cas 'a': current value {\"b\": 0.1} is not 1"
	# What is long goes both ways.
	printf '{"src":"c1","dest":"lin-kv","body":{"type":"%s","msg_id":1,"key":1%s}}\n' write ",\"value\":\"$(head -c 3000000 /dev/zero | tr '\0' x)\"" read '' |
		timeout 60 socat -t 30 - UNIX-CONNECT:net | head -n 2 >answers
	assert_equal "$(jq -r '.body.value | length' answers | tail -n 1)" 3000000
	kv net link 'client>lin-kv' loss=100%
	run --separate-stderr kv -t 300ms --to lin-kv get a
	assert_failure 4
	run --separate-stderr kv -t 500ms --to lww-kv put a 1
	assert_failure 4
	kv net calm
	run kv --to lin-kv get a
	assert_output '{"b": 0.1}'
	kv --to lww-kv put a 1
}

@test "in lockstep, each of a service's simultaneous replies has its own turn and time, also without a trace" {
	message n1 lin-kv read '"msg_id":1,"key":1' >requests
	message n1 lin-kv read '"msg_id":2,"key":1' >>requests
	message n1 net idle >idle
	cat >program <<-'EOF'
		read -r init
		cat requests idle
		while read -r line; do echo "$line" >>seen; cat idle; done
	EOF
	run -0 timeout "$patience" netfault --lockstep --seed 1 --until 1s --service lin-kv -n 1 -- sh program </dev/null
	assert_equal "$(jq -c '[.at, .body.in_reply_to]' seen)" $'[0,1]\n[0,2]'
}
