#!/usr/bin/env bats
# kv with long requests and replies on slow links.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tier:rest,unsanitized
# inputs: kv netfault raft-node simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

value() {
	head -c "$1" /dev/zero | tr '\0' x >value
}

lines() {
	seq "$1" | sed "s/.*/[\"key&\",\"$(printf '%01000d' 0)\"]/" >lines
}

# with_slow_nodes RATE <SCRIPT: n1 leads, and n2 follows.
with_slow_nodes() {
	{
		echo 'kv transfer n1'
		cat
	} | with_cluster -n 2 --rate "$1,0" --delay 40ms -- "$NODE" --volatile --election-timeout 2s-4s
}

@test "put outlasts its default timeout while the nodes report progress, but not a timeout that is set" {
	value 300000
	with_slow_nodes 400kbit <<-'END'
		kv --to n2 put big --from value
		kv --to n2 status >after
		kv -t 3s put big --from value 2>error || echo $? >status
	END
	assert [ "$(jq .counters.bytes_in after)" -lt 800000 ]
	assert_equal "$(cat status error)" $'4\nkv: no reply from unix:net within 3s'
}

# bats test_tags=long
@test "import through a follower works at 2 Mbit/s, and a lock survives it" {
	lines 1300
	with_slow_nodes 2mbit <<-'END'
		kv --to n2 lock --ttl 3s door -- kv --to n2 import lines
		kv --to n1 list key | wc -l >count
	END
	assert_equal "$(cat count)" 1300
}

@test "import, list, put, get and backup send few copies over a client's link of 2 Mbit/s" {
	lines 3000
	value 3000000
	with_cluster -n 1 --client-links --rate 2mbit,0 --delay 40ms -- "$NODE" --volatile <<-'END'
		kv import lines
		kv put big --from value
		kv backup backup
		kv status >before
		kv -t 30s list key | wc -l >count
		kv status >after
		kv -t 30s get big >got
	END
	assert_equal "$(cat count) $(tr -cd x <got | wc -c)" '3000 3000000'
	assert [ "$(jq .counters.bytes_in before)" -lt 6500000 ]
	assert [ "$(jq .counters.bytes_out before)" -lt 14000000 ]
	assert [ "$(jq -s '.[1].counters.bytes_out - .[0].counters.bytes_out' before after)" -lt 6500000 ]
}

@test "import continues when its requests overflow the queue of a client's link" {
	lines 2000
	with_cluster -n 1 --client-links --rate 2mbit,256K --delay 40ms -- "$NODE" --volatile <<-'END'
		kv import lines
		kv get key2000 >last
	END
	assert [ -s last ]
}

@test "put and get outlast their default timeouts while a proxy passes their data on" {
	value 1500000
	# shellcheck disable=SC2016     # Perl's variables
	echo 'while (sysread STDIN, $_, 16384) { syswrite STDOUT, $_; select undef, undef, undef, length() / 100000 }' >slowly
	with_cluster -n 1 -- "$NODE" --volatile <<-'END'
		socat UNIX-LISTEN:slow,fork 'SYSTEM:perl slowly | socat - UNIX-CONNECT\:net | perl slowly' 2>socat.log &
		until [ -S slow ]; do sleep 0.01; done
		kv -s unix:slow put big --from value
		kv -s unix:slow get big >got
		kv status >after
	END
	assert_equal "$(tr -cd x <got | wc -c)" 1500000
	assert [ "$(jq '.counters | .bytes_in + .bytes_out' after)" -lt 3200000 ]
}

@test "without a timeout, put gives up on a server that reads every try and never replies" {
	value 1000000
	with_cluster -n 1 -- "$NODE" --volatile <<-'END'
		socat -u UNIX-LISTEN:sink,fork OPEN:/dev/null 2>socat.log &
		until [ -S sink ]; do sleep 0.01; done
		timeout 30 kv -s unix:sink put big --from value 2>error || echo $? >status
	END
	assert_equal "$(cat status)" 4
}
