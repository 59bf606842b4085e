#!/usr/bin/env bats
# faultline-host check: settings with which the node cannot start, and settings that mislead.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-host kv netfault paxos-node raft-node
# shellcheck disable=SC2016,SC2030,SC2031,SC2154  # commands stay text; host.bash sets `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# settings LINE...: writes the settings of n1, whose own lines start at line 5.
settings() { printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/data" "run $PWD/run" "$@" >host; }

# checked STATUS TEXT LINE...
checked() {
	settings "${@:3}"
	run "-$1" faultline-host -f host check
	assert_output --partial "$2"
}

silent() {
	settings "$@"
	run -0 faultline-host -f host check
	assert_output ''
}

three=('host n2 127.0.0.2' 'host n3 127.0.0.3')

@test "check refuses the options with which either node exits" {
	for program in $(scaled 'raft-node paxos-node' raft-node); do
		node="node $program"
		checked 2 "unexpected operand 'wait-for-all'" "$node" 'option wait-for-all'
		checked 2 'mutually exclusive' "$node" 'option --volatile'
		checked 2 'makes it exit' "$node" 'option --help'
		checked 0 "stops the node's clock" "$node" 'option --lock'
		checked 2 "'--heartbeat' needs an argument" "$node" 'option --heartbeat'
	done
	assert_equal "$(ls)" host
}

@test "check reads the options as the node does, whatever their spelling" {
	echo n1 >n1.grid
	checked 2 "the directory '$PWD/missing' does not exist" 'option --metrics=m' 'option --metr' "option $PWD/missing/m"
	checked 2 'makes it exit' 'option --canonical-options'
	checked 2 "--seed 'x'" 'option --nodes=n1' 'option --nodes=n2' 'option --seed=x'
	silent 'option --metrics' 'option --lockstep'
	silent 'node paxos-node' 'option --quorum-grid={id}.grid'
	silent 'option --'
	assert_equal "$(ls)" $'host\nn1.grid'
}

@test "the options --r, --re and --me of stored settings mean --request-timeout and --metrics" {
	checked 2 "--request-timeout 'x'" 'option --r=x'
	checked 2 "--request-timeout 'x'" 'node paxos-node' 'option --re' 'option x'
	settings "option --me $PWD/m" 'option --re=3s'
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	eventually grep -q '^faultline_' m
}

# bats test_tags=long
@test "check refuses options that conflict with the settings or with each other" {
	for node in 'node raft-node' 'node paxos-node'; do
		checked 2 'must be shorter' "$node" 'option --heartbeat 500ms'
		checked 2 "this is node 'n2', not 'n1'" "$node" 'option --id=n2'
		checked 2 'mutually exclusive' "$node" join 'option --nodes=n1'
		checked 2 "cannot open 'missing'" "$node" 'option --restore=missing'
		checked 2 '--notify-fd 77' "$node" 'option --notify-fd=77'
		checked 2 'makes it exit' "$node" 'option -V'
		checked 2 '--metrics' "$node" 'option --metrics'
		silent "$node" 'option --heartbeat 500ms' 'option --election-timeout 1s' 'option --id={id}'
	done
	assert_equal "$(ls)" host
}

# bats test_tags=long
@test "check compares Paxos quorums with the initial members" {
	checked 2 'larger than the cluster' 'node paxos-node' 'option --quorum1=2'
	checked 2 'need not meet' 'node paxos-node' "${three[@]}" 'option --quorum1=1' 'option --quorum2=2'
	checked 2 'makes it exit' 'node paxos-node' 'option --founding' 'option --id=n1' 'option --nodes=n1'
	silent 'node paxos-node' "${three[@]}" 'option --quorum1=2' 'option --quorum2=2'
}

@test "check compares the settings with the node's data, small or large, and leaves the data unchanged" {
	local quorums=('node paxos-node' 'option --quorum1=2' 'option --quorum2=2')
	mkdir data
	paxos-node --id n1 --nodes n1,n2,n3 --data data/n1 --quorum1 2 --quorum2 2 --founding
	cp -a data before
	checked 2 'was created with the members' "${quorums[@]}"
	checked 2 'belongs to another cluster' "${quorums[@]}" "${three[@]}" join
	diff -r before data
	for size in $(scaled '0 40M' 40M); do
		head -c "$size" /dev/urandom >data/n1/filler
		silent "${quorums[@]}" "${three[@]}" 'host n4 127.0.0.4'
		checked 2 "'$PWD/data/n1' belongs to paxos node n1" "${three[@]}"
	done
}

@test "check reads the node's files through symbolic links" {
	mkdir -p data/n1
	raft-node --id n1 --nodes n1 --data elsewhere </dev/null
	ln -sr elsewhere/* data/n1
	ln -s missing data/n1/dangling
	silent
	checked 2 "'$PWD/data/n1' belongs to raft node n1" 'node paxos-node'
}

@test "check looks for the state machine's program" {
	printf '#!/bin/sh\nexec cat\n' >'my machine'
	printf '#!/no/shell\n' >orphan
	chmod +x orphan
	checked 2 "the program './missing' does not exist" 'option --mach' 'option ./missing -v'
	checked 2 "the program 'no-such' is not in PATH" 'option --machine=A=1 exec no-such'
	checked 2 "the script 'sum.py' does not exist" 'option --machine sh sum.py'
	checked 2 "the interpreter '/no/shell'" 'option --machine=./orphan'
	checked 2 'the command is empty' 'option --machine='
	checked 2 'option --machine: ' 'option --machine=cat "'
	checked 2 'is not an executable file' "option --machine='./my machine'"
	chmod +x 'my machine'
	silent "option --machine='./my machine' --verbose"
}

# bats test_tags=long
@test "check looks for the state machine's program only in a simple command" {
	for command in 'cd / && ${PROGRAM:-cat}' 'env -u HOME cat' 'A=1;cat' 'A=$(echo a b) cat' './missing || cat' 'f () { cat; }; f'; do
		silent "option --machine=$command"
	done
	checked 2 "the script 'sum.py' does not exist" "option --machine=sh -u sum.py 'a;b' 2>&1"
}

@test "check refuses a state machine that exits, prints a banner or does not reply" {
	for program in $(scaled 'raft-node paxos-node' paxos-node); do
		node="node $program"
		checked 2 "state machine 'true': ended with status 0" "$node" 'option --machine=true'
		checked 2 'ended with status 3, after: no such module' "$node" 'option --machine=sleep 1; echo no such module >&2; exit 3'
	done
	checked 2 'hello' 'option --machine=echo hello; cat'
	checked 2 'no reply within 0.1 s' 'option --machine=sleep 1000' 'option --machine-timeout 100ms'
	assert_equal "$(ls)" host
}

@test "check does not run the state machine of a running host, and warns if it has changed" {
	settings 'option --machine=echo >>starts; cat'
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	on_host . apply 1
	silent 'option --machine=echo >>starts; cat'
	checked 0 'is not tried while the host runs' 'option --machine=echo >>starts'
	assert_equal "$(wc -l <starts)" 1
}

@test "check does not run the state machine of another user's host" {
	[ ! -O /usr ] || { mkdir theirs && chown 65534 theirs; } || skip "no directory has another owner"
	[ -e theirs ] || ln -s /usr theirs
	checked 0 'is not tried, because this user does not own' "data $PWD/theirs" 'option --machine=touch ran'
	[ ! -e ran ]
}

@test "check accepts the log and the snapshot of a state machine" {
	settings 'option --snapshot-every=2' "option --machine=sed -u 's/.*/{\"restored\":true,\"snapshot\":7}/'"
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	for _ in 1 2 3 4 5; do on_host . apply 1; done
	eventually compgen -G 'data/n1/*.snapshot'
	stop_host .
	FAULTLINE_SETTING_OPTION=$'--machine=cat\n--snapshot-every=1' run -0 faultline-host -f host check
	assert_output ''
}

@test "check refuses files, directories and addresses that the host cannot use" {
	checked 2 "the directory '$PWD/missing' does not exist" "option --metrics=$PWD/missing/m"
	checked 2 'is not a regular file' "option --metrics=$PWD"
	checked 2 "'$PWD/host' is not a directory" "data $PWD/host/data"
	checked 2 "'$PWD/host' is not a directory" "run $PWD/host"
	checked 2 'its parent directory does not exist' "option --data=$PWD/missing/n1"
	checked 0 "overrides the setting 'data'" "option --data=$PWD/elsewhere"
	checked 2 'not an IPv6 address' 'network trusted' 'listen [1::2::3]'
	silent 'network trusted' 'listen [::ffff:127.0.0.1]'
	silent "option --metrics=$PWD/run/{id}.prom"
	silent "option --metrics=$PWD/data/{id}/node.prom"
	assert_equal "$(ls)" host
	mkdir run
	echo mine >run/control
	checked 2 'is not a file of faultline-host'
}

# bats test_tags=long
@test "check refuses a port that another host has, and warns of an address that the machine lacks" {
	local open=('network trusted' "listen $(address_of n1)" "clients-port $clients_port" "peers-port $peers_port")
	silent "${open[@]}"
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	on_host . put k v
	silent "${open[@]}"
	checked 2 "cannot listen at $(address_of n1):$clients_port: Address already in use" "${open[@]}" "run $PWD/other"
	checked 0 '192.0.2.1 is not an address of this machine' "${open[@]}" "run $PWD/other" 'listen 192.0.2.1'
}

# Root keeps its user id, but loses the capabilities that override permissions.
@test "check passes files that only the host's user can inspect" {
	local unprivileged=()
	[ "$(id -u)" != 0 ] || unprivileged=(setpriv --bounding-set '-dac_override,-dac_read_search' --inh-caps -all)
	mkdir -p private/sub
	: >backup
	chmod 0 private backup
	local options=(--metrics=private/sub/m --restore=backup --machine=private/machine '--machine=sh private/machine'
		--data=private/sub/n1 --restore=private/backup)
	for option in "${options[@]:0:$(scaled 6 2)}"; do
		settings "option $option"
		run -0 "${unprivileged[@]}" faultline-host -f host check
	done
	chmod 700 private
}

# bats test_tags=long
@test "check does not restore a large backup into its temporary directory" {
	echo damaged >backup
	checked 2 'the node cannot start' 'option --restore=backup'
	truncate -s 40M backup
	silent 'option --restore=backup'
}

# stub PROGRAM COMMAND: replaces a program that the trial runs.
stub() {
	mkdir -p stubs tmp
	printf '#!/bin/sh\n%s\nexec %s "$@"\n' "$2" "$(command -v "$1")" >"stubs/$1"
	chmod +x "stubs/$1"
}

@test "the copy of the data is private, and a signal removes it" {
	mkdir data
	raft-node --id n1 --nodes n1 --data data/n1 </dev/null
	settings
	for signal in TERM HUP; do
		stub cp "stat -c %a tmp/* >mode; kill -s $signal 0"
		PATH=$PWD/stubs:$PATH TMPDIR=$PWD/tmp run ! setsid -w faultline-host -f host check
		assert_equal "$(<mode)" 700
		eventually rmdir tmp
	done
}

@test "a full temporary directory causes a warning, and no failure" {
	settings
	stub mktemp 'mkdir tmp/d; ln -s /nowhere/start tmp/d/start; ln -s /dev/full tmp/d/space; echo "$PWD/tmp/d"; exit'
	PATH=$PWD/stubs:$PATH run -0 faultline-host -f host check
	assert_output "faultline-host: the node's start is not checked, because '$PWD/tmp' is full: set TMPDIR to another directory"
}

@test "a host with a comma in its run directory reloads, makes a backup and refuses a second start" {
	settings "run $PWD/a,b" "backups $PWD/backups"
	ln -s a,b run
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	on_host . put k v
	faultline-host -f host reload
	faultline-host -f host backup
	kv backup --check backups/n1-2*
	run -4 faultline-host -f host run
	assert_output --partial 'this host is already running'
}

@test "reload refuses a running host of a release before 0.7.0, and advises a restart" {
	settings
	faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	on_host . put k v
	sed -i '/^revocation lists$/d' run/started
	echo 'host n2 127.0.0.2' >>host
	run -2 faultline-host -f host reload
	assert_output --regexp 'before 0\.7\.0.*restart the host'
	assert_equal "$(kv -s unix:run/control net nodes)" n1
}

@test "a host with doubtful settings runs with warnings, and check leaves it alone" {
	settings "option --metrics=$PWD/m --quiet" 'allow shop read "*"'
	env FAULTLINE_SETTING_HTTP-PORT=1 faultline-host -f host run 2>n1.log 3>&- &
	started+=($!)
	on_host . put k v
	grep 'host:5: .*the second option' n1.log
	grep 'host:6: a quoted "\*"' n1.log
	grep 'did you mean FAULTLINE_SETTING_HTTP_PORT' n1.log
	mkdir tmp
	echo 'host n2 127.0.0.2' >>host
	TMPDIR=$PWD/tmp run -0 faultline-host -f host check
	assert_equal "$(ls tmp)" ''
	assert_equal "$(on_host . get k)" v
	echo 'option --volatile' >>host
	run -0 faultline-host -f host reload
	assert_output --partial 'the node cannot start'
	echo 'option --heartbeat=soon' >>host
	run -2 faultline-host -f host reload
	assert_output --partial "--heartbeat 'soon'"
}

# bats test_tags=long
@test "two options in one value, and an invisible character in a setting, are named" {
	checked 0 'the second option' 'option --metrics=m --wait-for-all'
	checked 0 'the second option' 'option --metrics=m,--quiet'
	checked 2 'the second option' 'option --machine cat --wait-for-all'
	checked 2 'the second option' 'option --wait-for-all --quiet'
	checked 0 'invisible character U+200B' "backups /backups"$'\xe2\x80\x8b'
	checked 2 'invisible character U+FEFF' $'\xef\xbb\xbfallow shop read a'
	checked 2 'invisible character U+00A0' $'keep\xc2\xa07'
	silent 'option --machine cat --squeeze-blank' $'backups /caf\xc3\xa9'
}

@test "a near miss of a variable's name gets a warning, and other tools' variables get none" {
	settings
	local pairs=(FAULTLINE_SETTINGS_ALOW:ALLOW FAULTLINE_SETTING_REDIS-SCRIPTS:REDIS_SCRIPTS faultline_setting_allow:ALLOW
		FAULTLINE_SETTINGS_ALLOW:ALLOW FAULTLINE_ALLOW:ALLOW FAULTLINE_OPTIONS:OPTION FAULTLINE_NAME:NAME FAULTLINE_REDIS_PORT:REDIS_PORT
		FALTLINE_SETING_JOIN:JOIN FAULTLINE-SETTING-DATA:DATA FAULTLINE_HOST_NAME:NAME SETTING_ALLOW:ALLOW)
	for pair in "${pairs[@]:0:$(scaled 12 1)}"; do
		run -0 env "${pair%:*}=1" faultline-host -f host check
		assert_output "faultline-host: the variable ${pair%:*} is ignored: did you mean FAULTLINE_SETTING_${pair#*:}?"
	done
	FAULTLINE_SETTINGS=host run -0 faultline-host -f host check
	assert_output --partial 'use -f for a settings file'
	run -0 env FAULTLINE_{SERVER,SEED,KEEP,HOSTS,NODE,RUN,HOME,USER,KEY,IMAGE,CLIENT,INDEX,LEASE,TOKEN,VALUE,METRICS,CPU}=1 \
		FAULTLINE_{SERVICE_HOST,SERVICE_PORT,SERVICE_PORT_REDIS,PORT_7000_TCP_PORT,REDIS_SERVICE_PORT,ENV_FAULTLINE_SETTING_NAME}=1 \
		FAULTLINE_{PORT,REDIS_PORT,PEERS_PORT}=tcp://127.0.0.1:7000 FAULTLINE_NAME=/web/faultline FAULTLINE_ALLOW= \
		faultline-host -f host check
	assert_output ''
}

@test "an error about a variable does not ask for a line that the file has" {
	settings
	FAULTLINE_SETTING_ALLOW='allow shop write shop/' run -2 faultline-host -f host check
	assert_output "faultline-host: FAULTLINE_SETTING_ALLOW:1: 'allow' is in the place of the client's name: remove that word"
	FAULTLINE_SETTING_HOST='n1 127.0.0.1' run -2 faultline-host -f host check
	assert_output --partial "FAULTLINE_SETTING_HOST also discards the line 'name'"
	FAULTLINE_SETTING_NAME=n1 FAULTLINE_SETTING_HOST='n2 127.0.0.1' run -2 faultline-host -f host check
	assert_output --partial "add a line 'n1 ADDRESS' to FAULTLINE_SETTING_HOST"
}

@test "a rule that cannot match what it seems to is named, in the file and in a variable" {
	local row=0 step
	step=$(scaled 1 7)
	while IFS='|' read -r expected text rule; do
		((row++ % step == 0)) || continue
		printf -v rule %b "$rule"
		checked "$expected" "$text" "allow $rule"
		assert_line --index 0 --partial 'faultline-host: host:5: '
		FAULTLINE_SETTING_ALLOW=$'a read a\r\n'$rule run "-$expected" faultline-host -f host check
		assert_line --index 0 --partial 'faultline-host: FAULTLINE_SETTING_ALLOW:2: '
		assert_line --index 0 --partial "$text"
	done <<-'.'
	0|U+00A0 (a no-break space)|shop write shop/\xc2\xa0
	0|U+200B|shop write "\xe2\x80\x8bshop/"
	2|U+00A0|shop\xc2\xa0write shop/
	2|U+FEFF|\xef\xbb\xbfshop write shop/
	0|not a list|shop write a/,b/
	0|not a list|shop write "a/, b/"
	2|not a list|shop write "a/","b/"
	2|list of clients|shop,billing write a/
	2|list of clients|shop billing write a/
	2|or rights|shop read,write a/
	2|list of databases|shop write database 1,2
	0|without quotes for all keys|shop write "*"
	2|without quotes for all keys|shop write '*'
	2|not a pattern|shop write shop/*
	0|not a pattern|shop write "shop/*"
	2|not a pattern|* read shop/
	0|quotation mark|shop write \xe2\x80\x9eshop/\xe2\x80\x9c
	0|Redis database|shop write "database 3"
	.
	checked 0 'no effect without certificates' 'allow a read "a,b"' 'allow a read "\u002a"' $'allow a read caf\xc3\xa9 # a,\xc2\xa0b'
	assert_equal "${#lines[@]}" 1
}

# The limit is on CPU time, and relative to a tenth of the lines.  Quadratic growth gives a factor above 40.
# bats test_tags=long
@test "the CPU time of check grows linearly with the number of lines" {
	local TIMEFORMAT=%3U used
	for line in 'allow app& write tenant/&/' 'option --seed=&'; do
		used=()
		for count in 3000 30000; do
			settings "$(seq $count | sed "s|.*|$line|")"
			used+=("$({ time faultline-host -f host check 2>/dev/null || true; } 2>&1 | tr -d .,)")
		done
		((10#${used[1]} < 25 * (10#${used[0]} + 10))) || fail "$line: ${used[*]} ms"
	done
}
