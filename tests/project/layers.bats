#!/usr/bin/env bats
# lib/layers.awk refuses a header or a symbol from a module that lib/modules does not allow.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: lib/layers.awk lib/modules

bats_require_minimum_version 1.5.0
load ../lib/locale.bash

setup() {
	layers=$BATS_TEST_DIRNAME/../../lib/layers.awk
	modules=$BATS_TEST_DIRNAME/../../lib/modules
	cd "$BATS_TEST_TMPDIR" || return
}

# includes FILE HEADER
includes() {
	mkdir -p "${1%/*}"
	printf '#include <stdio.h>\n#include %s\n' "$2" >"$1"
	awk -f "$layers" "$modules" "$1"
}

# calls OBJECT DEFINING-OBJECT
calls() {
	printf '%s\n' "$1:  U f" "$1:  U malloc" "$2:0000 T f" | awk -f "$layers" "$modules" -
}

# ordered FOLDER MODULE...: each module may use the one before it, and not the reverse.  "." is the top of the folder.
ordered() {
	local lower=$1/$2 upper module
	for module in "${@:3}"; do
		upper=$1/$module
		upper=${upper%/.} lower=${lower%/.}
		includes "$upper/a.c" "\"$lower/b.h\""
		calls "$upper/a.o" "$lower/b.o"
		run -1 includes "$lower/a.c" "\"$upper/b.h\""
		run -1 calls "$lower/a.o" "$upper/b.o"
		lower=$upper
	done
}

@test "a file may include from its own folder and from the layers below" {
	includes cmd/raft-node.c '"lib/node/node.h"'
	includes lib/netfault/realtime/tcp/a.c '"lib/format/plan/plan.h"'
	includes lib/format/a.c '"lib/base/buf.h"'
	includes lib/core/lin/a.c '"lib/core/kit/heap.h"'
}

@test "any other header is refused with its line" {
	run -1 includes cmd/kv.c '"lib/node/node.h"'
	[[ $output == 'cmd/kv.c:2: #include "lib/node/node.h": in lib, this file may use only lib/kv, lib/format, '* ]]
	run -1 includes lib/base/a.c '"lib/format/names.h"'
	run -1 includes lib/core/lin/a.c '"lib/core/ring/ring.h"'
	for header in '<./lib/node/node.h>' MACRO '"lib/kv/../node/node.h"' '"lib/node/node.h" // not "lib/kv/a.h"'; do
		run -1 includes lib/kv/a.c "$header"
	done
}

@test "a function from a higher layer or another tool is refused" {
	calls lib/kv/a.o lib/base/b.o
	calls cmd/paxos-node.o lib/node/paxos/b.o
	run -1 calls lib/format/a.o lib/netfault/b.o
	[[ $output == 'lib/format/a.o: f of lib/netfault/b.o: in lib, this file may use only lib/format, lib/base, lib/core '* ]]
	run -1 calls lib/kv/a.o lib/spacetime/b.o
	run -1 calls lib/core/ring/a.o lib/base/b.o
}

@test "a Raft rule cannot use an extension, and the state cannot use a rule" {
	ordered lib/core/raft state rules extensions .
	includes lib/core/raft/state/a.c '"lib/core/raft/raft.h"'
	includes lib/core/raft/rules/a.c '"lib/core/kit/consensus/inflight.h"'
	run -1 includes lib/core/raft/rules/a.c '"lib/core/raft/instance.h"'
	run -1 includes lib/node/raft/a.c '"lib/core/raft/state/server.h"'
	run -1 includes lib/core/kit/consensus/a.c '"lib/core/raft/raft.h"'
}

@test "the modules of hashring, kv and base may use only those before them" {
	ordered lib/hashring input nodes config layout route report draw identify .
	ordered lib/kv client command lock keys admin .
	ordered lib/kv client redis .
	run -1 calls lib/kv/redis/a.o lib/kv/command/b.o
	run -1 calls lib/kv/admin/a.o lib/kv/redis/b.o
	ordered lib/base . json cli os
	run -1 calls lib/hashring/config/envoy/a.o lib/hashring/layout/b.o
	calls lib/hashring/config/envoy/a.o lib/hashring/config/b.o
	calls cmd/kv-redis.o lib/kv/redis/commands/script/b.o
}

@test "netfault's modules depend one way, and the command may use them all" {
	ordered lib/netfault rights kit points network router evidence sandbox keep maelstrom cluster realtime report trial . seeds
	ordered lib/netfault/realtime tls port ends tcp .
	ordered lib/netfault/lockstep process observers turn .
	run -1 calls lib/netfault/lockstep/a.o lib/netfault/realtime/b.o
	run -1 calls lib/netfault/crashtest/a.o lib/netfault/cluster/b.o
	calls cmd/netfault.o lib/netfault/realtime/tcp/b.o
}

@test "a subfolder that its folder's line omits is refused, even if it includes nothing" {
	local folder
	for folder in lib/new lib/kv/new lib/core/new lib/core/raft/new; do
		mkdir -p "$folder"
		echo 'int x;' >"$folder/a.c"
		run -1 awk -f "$layers" "$modules" "$folder/a.c"
		[ "$output" = "$folder/a.c: $folder is not listed (see lib/modules)" ]
	done
}

@test "a name that two tools define is allowed if the user's own tool has it" {
	printf '%s\n' 'lib/kv/a.o:  U f' 'lib/kvload/b.o:0000 T f' 'lib/kv/client/b.o:0000 T f' | awk -f "$layers" "$modules" -
}

@test "a module of lib/node may use the modules below it, by their public headers" {
	includes lib/node/requests/a.c '"lib/node/storage/storage.h"'
	includes lib/node/storage/a.c '"lib/node/storage/state.h"'
	includes lib/node/storage/a.c '"lib/node/kit/env.h"'
	includes lib/node/storage/a.c '"lib/node/protocol.h"'
	includes lib/node/startup/a.c '"lib/node/runtime.h"'
	calls lib/node/apply/a.o lib/node/consensus/b.o
	calls lib/node/turn.o lib/node/requests/b.o
	calls lib/node/startup/a.o lib/node/external/b.o
	run -1 includes lib/node/turn.c '"lib/node/storage/state.h"'
	[[ $output == *'this header is private; include lib/node/storage/storage.h'* ]]
	run -1 includes lib/node/requests/a.c '"lib/node/apply/snapshot.h"'
	run -1 includes lib/node/requests/a.c '"lib/node/requests//../apply/snapshot.h"'
}

@test "an upward reference between the modules of lib/node is refused" {
	local lower=kit upper
	for upper in storage outbox consensus apply space requests; do
		run -1 includes "lib/node/$lower/a.c" "\"lib/node/$upper/$upper.h\""
		[[ $output == "lib/node/$lower/a.c:2: "*"this file may use only lib/node/$lower"* ]]
		run -1 calls "lib/node/$lower/a.o" "lib/node/$upper/b.o"
		run -1 includes "lib/node/$upper/a.c" '"lib/node/runtime.h"'
		run -1 calls "lib/node/$upper/a.o" lib/node/protocol.o
		run -1 calls "lib/node/$upper/a.o" lib/node/startup/b.o
		run -1 calls "lib/node/$upper/a.o" lib/node/raft/b.o
		lower=$upper
	done
	run -1 calls lib/node/keys/a.o lib/node/storage/b.o
}

@test "a module of lib/simtime may use only the modules below it, by their public headers" {
	local lower=kit upper
	for upper in tracer scheduler time process files inet; do
		includes "lib/simtime/$upper/a.c" "\"lib/simtime/$lower/$lower.h\""
		calls "lib/simtime/$upper/a.o" "lib/simtime/$lower/b.o"
		run -1 includes "lib/simtime/$lower/a.c" "\"lib/simtime/$upper/$upper.h\""
		[[ $output == *"this file may use only lib/simtime/$lower"* ]]
		run -1 calls "lib/simtime/$lower/a.o" "lib/simtime/$upper/b.o"
		run -1 calls "lib/simtime/$upper/a.o" lib/simtime/run.o
		run -1 includes lib/simtime/run.c "\"lib/simtime/$upper/handlers.h\""
		[[ $output == *"this header is private; include lib/simtime/$upper/$upper.h"* ]]
		includes lib/simtime/syscall_table.c "\"lib/simtime/$upper/handlers.h\""
		lower=$upper
	done
	run -1 includes lib/simtime/unlisted/a.c '"lib/simtime/kit/config.h"'
}

@test "a protocol's driver reaches the runtime only through protocol.h" {
	includes lib/node/raft/a.c '"lib/node/protocol.h"'
	calls lib/node/raft/a.o lib/node/protocol.o
	calls lib/node/external/a.o lib/node/machine.o
	run -1 includes lib/node/paxos/a.c '"lib/node/storage/storage.h"'
	run -1 includes lib/node/external/a.c '"lib/node/runtime.h"'
	run -1 calls lib/node/raft/a.o lib/node/outbox/b.o
	run -1 calls lib/node/raft/a.o lib/node/turn.o
}
