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
	includes cmd/raft-node/main.c '"lib/node/node.h"'
	includes cmd/netfault/realtime/tcp/a.c '"lib/format/plan/plan.h"'
	includes lib/format/a.c '"lib/base/buf.h"'
	includes lib/core/lin/a.c '"lib/core/kit/heap.h"'
}

@test "any other header is refused with its line" {
	run -1 includes lib/client/a.c '"lib/node/node.h"'
	[[ $output == 'lib/client/a.c:2: #include "lib/node/node.h": in lib, this file may use only lib/client, lib/format, '* ]]
	run -1 includes lib/base/a.c '"lib/format/names.h"'
	run -1 includes lib/core/lin/a.c '"lib/core/ring/ring.h"'
	for header in '<./lib/node/node.h>' '<cmd/netfault/a.h>' MACRO '"cmd/kv/../netfault/a.h"' '"cmd/netfault/a.h" // not "cmd/kv/a.h"'; do
		run -1 includes cmd/kv/a.c "$header"
	done
}

@test "lib cannot use a tool, and no tool can use another one" {
	local user
	for user in lib/base/a lib/client/a lib/node/a cmd/kv-redis/a cmd/kv-redis/main cmd/kvload/a cmd/raft-node/main; do
		run -1 includes "$user.c" '"cmd/kv/keys/b.h"'
		[[ $output == "$user.c:2: "*': only cmd/kv may use its files; shared code belongs in lib '* ]]
		run -1 calls "$user.o" cmd/kv/keys/b.o
	done
	run -1 includes cmd/raft-node/a.c '"cmd/paxos-node/driver.h"'
	run -1 includes lib/core/lin/a.c '"cmd/lincheck/core/object/object.h"'
}

@test "a function from a higher layer is refused" {
	calls cmd/kv/a.o lib/base/b.o
	calls cmd/paxos-node/main.o cmd/paxos-node/b.o
	run -1 calls lib/format/a.o lib/client/b.o
	[[ $output == 'lib/format/a.o: f of lib/client/b.o: in lib, this file may use only lib/format, lib/base, lib/core '* ]]
	run -1 calls lib/core/ring/a.o lib/base/b.o
}

@test "a private core may use only itself and the kit" {
	includes cmd/lincheck/core/object/a.c '"lib/core/kit/search/b.h"'
	calls cmd/lincheck/core/serial/a.o lib/core/kit/b.o
	run -1 calls cmd/lincheck/core/serial/a.o lib/base/b.o
	run -1 calls cmd/lincheck/core/object/a.o lib/core/lin/b.o
	run -1 calls cmd/lincheck/core/serial/a.o cmd/lincheck/core/object/b.o
	run -1 calls cmd/lincheck/core/serial/a.o cmd/lincheck/history/b.o
}

@test "a Raft rule cannot use an extension, and the state cannot use a rule" {
	ordered lib/core/raft state rules extensions .
	includes lib/core/raft/state/a.c '"lib/core/raft/raft.h"'
	includes lib/core/raft/rules/a.c '"lib/core/kit/consensus/inflight.h"'
	run -1 includes lib/core/raft/rules/a.c '"lib/core/raft/instance.h"'
	run -1 includes cmd/raft-node/a.c '"lib/core/raft/state/server.h"'
	run -1 includes lib/core/kit/consensus/a.c '"lib/core/raft/raft.h"'
}

@test "the modules of hashring, kv and base may use only those before them" {
	ordered cmd/hashring input nodes config layout route report draw identify .
	ordered cmd/kv command lock keys admin .
	ordered lib/base . json cli os
	run -1 calls cmd/hashring/config/envoy/a.o cmd/hashring/layout/b.o
	calls cmd/hashring/config/envoy/a.o cmd/hashring/config/b.o
	calls cmd/kv-redis/main.o cmd/kv-redis/commands/script/b.o
}

@test "netfault's modules depend one way, and the command may use them all" {
	ordered cmd/netfault rights kit points network router evidence sandbox keep maelstrom cluster realtime report trial . seeds
	ordered cmd/netfault/realtime tls port ends tcp .
	ordered cmd/netfault/lockstep process observers turn .
	run -1 calls cmd/netfault/lockstep/a.o cmd/netfault/realtime/b.o
	run -1 calls cmd/netfault/crashtest/a.o cmd/netfault/cluster/b.o
	calls cmd/netfault/main.o cmd/netfault/realtime/tcp/b.o
}

@test "a subfolder that its folder's line omits is refused, even if it includes nothing" {
	local folder
	for folder in lib/new cmd/kv/new lib/core/new lib/core/raft/new; do
		mkdir -p "$folder"
		echo 'int x;' >"$folder/a.c"
		run -1 awk -f "$layers" "$modules" "$folder/a.c"
		[ "$output" = "$folder/a.c: $folder is not listed (see lib/modules)" ]
	done
}

@test "a name that two tools define is allowed if the user's own tool has it" {
	printf '%s\n' 'cmd/kv/a.o:  U f' 'cmd/kvload/b.o:0000 T f' 'cmd/kv/keys/b.o:0000 T f' | awk -f "$layers" "$modules" -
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
		run -1 includes "lib/node/$lower/$lower.c" "\"lib/node/$upper/$upper.h\""
		[[ $output == "lib/node/$lower/$lower.c:2: "*"this file may use only lib/node/$lower"* ]]
		run -1 calls "lib/node/$lower/a.o" "lib/node/$upper/b.o"
		run -1 includes "lib/node/$upper/$upper.c" '"lib/node/runtime.h"'
		run -1 calls "lib/node/$upper/a.o" lib/node/protocol.o
		run -1 calls "lib/node/$upper/a.o" lib/node/startup/b.o
		run -1 calls "lib/node/$upper/a.o" cmd/raft-node/b.o
		lower=$upper
	done
	run -1 calls lib/node/keys/a.o lib/node/storage/b.o
}

@test "each file of lib/node/space may use only the files before it, and only the last ones see struct space" {
	local space=lib/node/space lower=stall upper
	for upper in capacity reports quorum verdict clients demand admit snapshot_gate followers register_pass compaction messages; do
		includes "$space/$upper.c" "\"$space/$lower.h\""
		calls "$space/$upper.o" "$space/$lower.o"
		run -1 includes "$space/$lower.h" "\"$space/$upper.h\""
		run -1 calls "$space/$lower.o" "$space/$upper.o"
		run -1 includes "$space/$lower.c" "\"$space/instance.h\""
		run -1 includes "$space/$lower.c" "\"$space/space.h\""
		run -1 calls "$space/$upper.o" "$space/space.o"
		lower=$upper
	done
	includes "$space/messages.c" "\"$space/instance.h\""
	run -1 calls "$space/disk.o" "$space/memory.o"
	run -1 calls "$space/memory.o" "$space/disk.o"
	run -1 includes "$space/unlisted.c" "\"$space/disk.h\""
	run -1 includes lib/node/requests/a.c "\"$space/disk.h\""
}

@test "a module of cmd/simtime may use only the modules below it, by their public headers" {
	local lower=kit upper
	for upper in tracer scheduler time process files inet; do
		includes "cmd/simtime/$upper/a.c" "\"cmd/simtime/$lower/$lower.h\""
		calls "cmd/simtime/$upper/a.o" "cmd/simtime/$lower/b.o"
		run -1 includes "cmd/simtime/$lower/a.c" "\"cmd/simtime/$upper/$upper.h\""
		[[ $output == *"this file may use only cmd/simtime/$lower"* ]]
		run -1 calls "cmd/simtime/$lower/a.o" "cmd/simtime/$upper/b.o"
		run -1 calls "cmd/simtime/$upper/a.o" cmd/simtime/run.o
		run -1 includes cmd/simtime/run.c "\"cmd/simtime/$upper/handlers.h\""
		[[ $output == *"this header is private; include cmd/simtime/$upper/$upper.h"* ]]
		includes cmd/simtime/syscall_table.c "\"cmd/simtime/$upper/handlers.h\""
		lower=$upper
	done
	run -1 includes cmd/simtime/unlisted/a.c '"cmd/simtime/kit/config.h"'
}

@test "a protocol's driver reaches the runtime only through protocol.h" {
	includes cmd/raft-node/a.c '"lib/node/protocol.h"'
	calls cmd/raft-node/a.o lib/node/protocol.o
	calls lib/node/external/a.o lib/node/machine.o
	run -1 includes cmd/paxos-node/a.c '"lib/node/storage/storage.h"'
	run -1 includes lib/node/external/a.c '"lib/node/runtime.h"'
	run -1 calls cmd/raft-node/a.o lib/node/outbox/b.o
	run -1 calls cmd/raft-node/a.o lib/node/turn.o
}
