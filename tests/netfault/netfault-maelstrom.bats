#!/usr/bin/env bats
# netfault --maelstrom: programs written for Maelstrom are treated as it treats them.  Their workloads: netfault-glomers.bats.
# shellcheck disable=SC2154     # run sets stderr, hear what was heard
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c

load netfault.bash

# strange: a node as people write them for Maelstrom.  It keeps what it was told in seen-NAME, loses what came together with its init, and
# ends at a message that the protocol does not have.
setup() {
	network_setup
	cat >strange <<-'END'
		use strict;
		my ($name, $begun, $seen) = (shift, 0);
		$| = 1;
		open $seen, ">>", "seen-$name" or die;
		while (sysread(STDIN, my $lines, 1 << 16)) {
			for (split /\n/, $lines) {
				syswrite $seen, "$_\n";
				my ($type) = /"type":"(\w+)"/;
				my ($src, $id) = (/"src":"(\w+)"/, /"msg_id":(\d+)/);
				die "unknown message '$type'\n" if $type !~ /^(init|echo)$/;
				print qq({"src":"$name","dest":"$src","body":{"type":"${type}_ok","in_reply_to":$id}}\n);
				last if $type eq "init";
			}
		}
	END
}

# echoes NODE COUNT
echoes() {
	local i
	for ((i = 1; i <= $2; i++)); do
		message c1 "$1" echo "\"msg_id\":$i"
	done
}

crash() {
	message c1 net crash "\"msg_id\":99,\"node\":\"$1\""
}

@test "nodes are n0, n1, n2; their init is Maelstrom's, and each line has an id" {
	run --separate-stderr netfault --maelstrom -n 3 -- perl strange '{id}' < <(echoes n2 1)
	assert_success
	assert_output "$(message n2 c1 echo_ok '"in_reply_to":1')"
	assert_equal "$stderr" ""
	run cat seen-n2
	assert_line -n 0 -e '^\{"id":[0-9]+,"src":"c0","dest":"n2","body":\{"type":"init","msg_id":1,"node_id":"n2","node_ids":\["n0","n1","n2"\]\}\}$'
	assert_line -n 1 -e '^\{"id":[0-9]+,"src":"c1","dest":"n2","body":\{"type":"echo","msg_id":1\}\}$'
	assert_equal "${#lines[@]}" 2
}

@test "requests wait until the node has answered its init, in real and in virtual time" {
	run --separate-stderr netfault --maelstrom -n 2 --drain 60s -- perl strange '{id}' < <(echoes n1 60)
	assert_success
	assert_equal "${#lines[@]}" 60
	run --separate-stderr netfault --virtual --maelstrom -n 2 -- perl strange '{id}' < <(echoes n1 60)
	assert_success
	assert_equal "${#lines[@]}" 60
	# Without --maelstrom the requests arrive while the init is unanswered, and this node loses them.
	run --separate-stderr netfault -n 1 --drain 100ms -- sh -c 'head -n 61 >early; perl strange n1 <early; cat' \
		< <(echoes n1 60; eventually have 61 early)
	assert_success
	have 61 early
	assert [ "${#lines[@]}" -lt 60 ]
}

@test "a crash is told to nobody, and a new process gets the same init and what is asked after it" {
	start --maelstrom -n 2 -- perl strange '{id}'
	tell "$(echoes n0 1)"
	hear
	tell "$(crash n1)"
	hear
	tell "$(message c1 net restart '"msg_id":98,"node":"n1"')"
	tell "$(echoes n1 1)"
	hear
	assert_equal "$heard" "$(message net c1 restart_ok '"in_reply_to":98')"
	hear
	assert_equal "$heard" "$(message n1 c1 echo_ok '"in_reply_to":1')"
	tell "$(echoes n0 1)"
	hear
	assert_equal "$heard" "$(message n0 c1 echo_ok '"in_reply_to":1')"
	end
	assert_equal "$status" 0
	run cat seen-n0 seen-n1
	refute_output --partial peer_down
	refute_output --partial restarted
	assert_equal "$(grep -c '"type":"init"' seen-n1)" 2
}

@test "a node that does not answer its init, or answers with an error, or ends, ends the run with status 1 and its name" {
	run --separate-stderr netfault --virtual --maelstrom --seed 1 -n n7='exec cat >/dev/null' < <(echoes n7 1)
	assert_failure 1
	assert_output ""
	assert_equal "$stderr" "netfault: node 'n7' has not answered its init within 10 s: does it flush its output after each line?"
	# Without a request, netfault would stop the node as soon as it has read its init.
	run --separate-stderr netfault --maelstrom --until 60s -n n7='read -r init; exit 3' < <(echoes n7 1)
	assert_failure 1
	assert_equal "${stderr_lines[0]}" "netfault: node 'n7' ended with status 3"
	run --separate-stderr netfault --maelstrom --until 60s -n n7='read -r init
		echo "{\"src\":\"n7\",\"dest\":\"c0\",\"body\":{\"type\":\"error\",\"in_reply_to\":1,\"code\":13,\"text\":\"no disk\"}}"
		exec sleep 60' < <(echoes n7 1)
	assert_failure 1
	assert_equal "${stderr_lines[0]}" "netfault: node 'n7' replied to init with an error: no disk"
}

@test "a node that stands still has its time to begin when it goes on" {
	printf '%s\n' '{"at":0,"type":"pause","node":"n7","for":"20s"}' >plan
	run --separate-stderr netfault --virtual --maelstrom --seed 1 --plan plan -n n7='exec perl strange n7' < <(echoes n7 1)
	assert_success
	assert_output "$(message n7 c1 echo_ok '"in_reply_to":1')"
}

@test "without the option, one line names it where a node ends at a message that Maelstrom does not have" {
	start -n 3 -- perl strange '{id}'
	eventually have 1 seen-n1 seen-n2
	tell "$(crash n3)"
	hear
	eventually grep -q "n1' ended with" err
	eventually grep -q "n2' ended with" err
	end
	assert_equal "$status" 1
	run grep -c 'exited soon after peer_down; .* use --maelstrom$' err
	assert_output 1
}

@test "in virtual time, only an exit that directly follows peer_down gets the hint" {
	echo '{"at":"1s","type":"crash","node":"n2"}' >plan
	echo '{"src":"n1","dest":"net","body":{"type":"init_ok","in_reply_to":1}}' >reply
	run -1 netfault --virtual --seed 1 --until 3s --plan plan -n n1='cat reply; exec grep -q peer_down' -n n2='exec sleep 9' </dev/null
	assert_line --partial "node 'n1' exited soon after peer_down"
	run -1 netfault --virtual --seed 1 --until 3s --plan plan -n n1='cat reply; exec sleep 2' -n n2='exec sleep 9' </dev/null
	assert_output "netfault: node 'n1' ended with status 0"
}

@test "without the option, one line names it where a node never answers its init and a client waits in vain" {
	run --separate-stderr netfault --virtual --seed 1 -n n1='exec cat >/dev/null' < <(echoes n1 1)
	assert_success
	assert_equal "$stderr" "netfault: stdin: 1 of 1 requests have no answer after 5000 ms
netfault: node 'n1' has written nothing: does it flush its output after each line? If it does and is a Maelstrom node, add --maelstrom"
	run --separate-stderr netfault --virtual --seed 1 -n n1='exec cat >/dev/null' </dev/null
	assert_equal "$stderr" ""
}

@test "a last line without its end is told, of a node that lives on, ends, or is killed" {
	local answer='read -r init; read -r line; printf "{\"src\":\"n1\",\"dest\":\"c1\",\"body\":{\"type\":\"echo_ok\",\"in_reply_to\":1}}"'
	local told="netfault: node 'n1': its last line has no newline at its end"

	run --separate-stderr netfault --drain 100ms -n n1="$answer; touch printed; exec sleep 60" \
		< <(echoes n1 1; eventually test -e printed)
	assert_success
	assert_equal "$stderr" "netfault: stdin: 1 of 1 requests have no answer after 100 ms
$told"
	run --separate-stderr netfault --virtual --seed 1 --drain 100ms -n n1="$answer; exec sleep 60" < <(echoes n1 1)
	assert_success
	assert_equal "$stderr" "netfault: stdin: 1 of 1 requests have no answer after 100 ms
$told"
	run --separate-stderr netfault -n n1="$answer" < <(echoes n1 1)
	assert_output "$(message n1 c1 echo_ok '"in_reply_to":1')"
	assert_line --index 0 "$(message n1 c1 echo_ok '"in_reply_to":1')"
	assert_equal "${stderr%%$'\n'*}" "$told"
	run --separate-stderr netfault -n n1="$answer; kill -9 \$\$" < <(echoes n1 1)
	assert_equal "${stderr%%$'\n'*}" "$told"
}

@test "raft-nodes stand under the name of a service beside the nodes that ask it" {
	cat >asks <<-'END'
		use strict;
		$| = 1;
		while (<STDIN>) {
			my ($type) = /"type":"(\w+)"/;
			my ($src, $id) = (/"src":"([^"]+)"/, /"msg_id":(\d+)/);
			print qq({"src":"n0","dest":"$src","body":{"type":"init_ok","in_reply_to":$id}}\n) if $type eq "init";
			print qq({"src":"n0","dest":"lin-kv","body":{"type":"write","key":"x","value":7,"msg_id":$id}}\n) if $type eq "echo";
			print qq({"src":"n0","dest":"c1","body":{"type":"echo_ok","in_reply_to":$1,"by":"$src"}}\n) if /write_ok.*"in_reply_to":(\d+)/;
		}
	END
	for service in '-n lin-kv=raft-node' '--group lin-kv=3 raft-node'; do
		run --separate-stderr netfault --virtual --scratch --maelstrom --seed 1 -n 1 "${service%% *}" "${service#* }" -- \
			perl "$PWD/asks" < <(echoes n0 1)
		assert_success
		assert_output --regexp '"in_reply_to":1,"by":"lin-kv'
	done
}

@test "the options are about nodes: without any they are refused" {
	local option
	for option in --maelstrom '--service=lin-kv' '--workload=echo'; do
		run --separate-stderr netfault "$option" </dev/null
		assert_failure 2
		assert_equal "${stderr%%$'\n'*}" "netfault: ${option%%=*} needs nodes: give -n COUNT or -n NAME=COMMAND"
	done
}

@test "a workload tells a node that begins again its topology again" {
	printf '%s\n' '{"at":"1s","type":"restart","node":"n1"}' >plan
	cat >hears <<-'END'
		use strict;
		my $name = shift;
		open my $seen, ">>", "seen-$name" or die;
		$| = 1;
		while (<STDIN>) {
			my ($src, $type, $id) = (/"src":"(\w+)"/, /"type":"(\w+)"/, /"msg_id":(\d+)/);
			syswrite $seen, "$type\n";
			print qq({"src":"$name","dest":"$src","body":{"type":"${type}_ok","in_reply_to":$id,"messages":[]}}\n);
		}
	END
	run netfault --virtual --seed 1 --plan plan --workload broadcast:time=2s,rest=1s -n 2 -- perl "$PWD/hears" "{id}"
	run grep -c topology broadcast/seen-n1
	assert_output 2
}

@test "who prints for people on standard output is told what, and where it belongs" {
	run --separate-stderr netfault --virtual --maelstrom --seed 1 -n n7='echo "Up!"; exec cat >/dev/null' < <(echoes n7 1)
	assert_failure 1
	assert_regex "$stderr" "^netfault: node 'n7': line 1 is not a message: an object expected: 'Up!'; print log messages to standard error"
	run --separate-stderr netfault --virtual --maelstrom --seed 1 -n n7='echo "{\"src\":\"n7\"}"; exec cat >/dev/null' < <(echoes n7 1)
	assert_regex "$stderr" "^netfault: node 'n7': line 1 is not a message: no dest: '\{\"src\":\"n7\"\}'"$'\n'
}

@test "faults wait until all nodes have answered their init" {
	cat >slow.py <<-'END'
		import json
		import sys
		import time
		for line in sys.stdin:
		    m = json.loads(line)
		    time.sleep(2)
		    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"]}
		    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
	END
	echo '{"at":"1s","type":"crash","node":"n0","for":"500ms"}' >plan
	echoes n1 1 | timeout 60 netfault --virtual --seed 1 --maelstrom --plan plan --trace trace -n 2 -- python3 slow.py
	run -0 jq -c 'select(.event == "fault") | [.fault.type, .at >= 2000000000]' trace
	assert_output $'["crash",true]\n["restart",true]'
}

@test "a null msg_id or in_reply_to counts as absent, and a node's own id is replaced" {
	cat >node.jq <<-'END'
		if .body.type == "init" then
			{src: .dest, dest: .src, body: {type: "init_ok", msg_id: null, in_reply_to: .body.msg_id}}
		elif .body.type == "echo" then
			{src: .dest, dest: "lin-kv", body: {type: "write", key: 1, value: 2, msg_id: null, in_reply_to: null}}
		elif .body.type == "write_ok" then
			{src: .dest, id: "mine", dest: "n1", body: {type: "gossip", id: 7, msg_id: null}}
		else
			{src: .dest, dest: "c1", body: {type: "echo_ok", in_reply_to: 1}}
		end
	END
	# shellcheck disable=SC2016 # Perl's variables
	run -0 --separate-stderr netfault --maelstrom -n 2 --drain 60s -- \
		sh -c 'perl -pe "BEGIN { open SEEN, q(>seen-{id}); \$| = 1 } syswrite SEEN, \$_" | jq -c --unbuffered -f node.jq' \
		< <(echoes n0 1)
	assert_output "$(message n1 c1 echo_ok '"in_reply_to":1')"
	assert_regex "$(tail -n 1 seen-n1)" '^\{"src":"n0","id":[0-9]+,"dest":"n1","body":\{"type":"gossip","id":7,"msg_id":null\}\}$'
}
