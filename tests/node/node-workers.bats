#!/usr/bin/env bats
# A node's worker threads do not depend on libuv's pool.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol,unsanitized,second-long
# inputs: $NODE netfault kv simtime
# shellcheck disable=SC2154 # the libraries set $patience

load ../lib/setup

NODE=${NODE:-raft-node}

# ask BODY [OPTION...]: sends one request to a single node.
ask() {
	echo '{"src":"c","dest":"n1","body":{"msg_id":1,'"$1"'}}' |
		timeout "$patience" "$NODE" --quiet --id n1 --nodes n1 --data d "${@:2}"
}

# write_under_limit OPTION KILOBYTES
write_under_limit() (
	ulimit "$1" "$2"
	ask '"type":"write","key":"k","value":1'
)

@test "a node writes under a small resource limit with any UV_THREADPOOL_SIZE" {
	[ -z "${SAN:-}" ] || skip "the sanitizers map more than any resource limit allows"
	for size in 0 1 32 1024 -1 many ''; do
		for limit in '-d 16384' '-v 49152'; do
			# shellcheck disable=SC2086 # an option and its value
			UV_THREADPOOL_SIZE=$size run -0 write_under_limit $limit
			assert_output --partial write_ok
		done
	done
}

@test "a --machine program sees the user's UV_THREADPOOL_SIZE" {
	# shellcheck disable=SC2016 # the program's shell expands it
	UV_THREADPOOL_SIZE=32 run ask '"type":"apply","command":1' --machine 'echo "$UV_THREADPOOL_SIZE" >seen; exec cat'
	assert_equal "$(cat seen)" 32
}

@test "the stacks of the workers leave a follower with 12 MiB enough room for values of half a megabyte" {
	[ -z "${SAN:-}" ] || skip "the sanitizers map more than any resource limit allows"
	cat >script <<-'END'
		export FAULTLINE_SERVER=unix:net
		netfault --listen unix:net -n n1="$NODE --data n1" -n n2="$NODE --data n2" \
			-n n3="ulimit -d 12288; exec $NODE --data n3 --memory 8M" 2>log &
		trap 'kill $!; wait' EXIT
		set -e
		kv transfer n1
		for bytes in 300000 400000 500000; do
			head -c $bytes /dev/zero | tr '\0' x >value
			for key in 1 2 3 4 5 6; do kv --to n1 put $key --from value; done
		done
		for key in 1 2 3 4 5 6; do kv --to n1 delete $key; done
		kv -t 20s wait caught-up
	END
	NODE=$NODE run -0 timeout "$patience" simtime --seed 1 -- bash script
	refute grep "cannot allocate" log
}
