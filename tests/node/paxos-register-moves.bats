#!/usr/bin/env bats
# A paxos-node on a small volume moves registers that are larger than its segments, in order to free space.
# bats file_tags=tool:paxos-node,tier:rest,unsanitized
# inputs: netfault paxos-node

load ../lib/setup

# requests SEED: stores 17 large registers, fills the volume with keys, deletes them, and writes once more.
requests() {
	jq -cn --argjson seed "$1" '
		def size($i; $most): ($i * $i * 7919 + $i * $seed * 104729 + $seed * 31337) % $most + 1;
		[(range(17) | {type: "propose", instance: "r\(.)", value: ("x" * (50000 + size(.; 50000)))}),
		 (range(150) | {type: "write", key: size(.; 80), value: ("y" * size(.; 33333))}),
		 (range(80) | {type: "delete", key: (. + 1)}), (range(25) | {type: "status"}), {type: "write", key: "last", value: 1}] |
		to_entries[] | {at: (1e9 + .key * 2e7), src: "c", dest: "n1", body: (.value + {msg_id: .key})}'
}

@test "the moves neither repeat for ever nor overfill the volume, and writes resume after deletes" {
	mkdir n1
	unshare -rm mount -t tmpfs none n1 || skip "no file system can be mounted here"
	for seed in {4..7}; do
		requests "$seed" >input
		unshare -rm sh -ec 'mount -t tmpfs -o size=2m none n1
			netfault --lockstep --seed 1 -n 1 -- paxos-node --data n1/d --segment-size 64K --quiet' <input >replies
		assert_regex "$(<replies)" 'disk full'
		assert_regex "$(tail -n 1 replies)" write_ok
	done
}
