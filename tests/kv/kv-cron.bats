#!/usr/bin/env bats
# The crontab lines of kv-lock(1), run as cron runs them, against three hosts with mutual TLS on loopback.
# bats file_tags=tool:kv,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv netfault raft-node man/man1/kv-lock.1

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup_file() {
	local n net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250))
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export bin PATH=$bin:$PATH FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/n1/clients
	cd "$BATS_FILE_TMPDIR" || return
	faultline-certs host "n1=$net.1" "n2=$net.2" "n3=$net.3"
	faultline-certs client alice
	for n in n1 n2 n3; do
		printf '%s\n' "data $PWD/data" "run $PWD/$n" >>cluster/hosts/$n/host
		faultline-host -f cluster/hosts/$n/host run >$n.log 2>&1 3>&- &
		echo $! >$n.pid
	done
	for n in n1 n2 n3; do kv -s unix:$n/clients -t 60s wait leader; done
	mandoc -T ascii -O width=1000 "$BATS_TEST_DIRNAME/../../man/man1/kv-lock.1" | sed -n 's/^ *0 3 \* \* \* //p' >lines
}

teardown_file() {
	cat "$BATS_FILE_TMPDIR"/*.pid | xargs kill
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kv -t 60s release "$(kv leader nightly)" || true
}

# job LINE: the nightly job records that it ran, and then runs LINE.
job() {
	printf '#!/bin/sh\necho ran >>runs\n%s\n' "$1" >nightly
	chmod +x nightly
}

# cron WHERE: runs the line of that host, or that of the client, and prints what cron would mail.
cron() {
	local line number=1
	[ "$1" != client ] || number=2
	line=$(sed -n "${number}p" "$BATS_FILE_TMPDIR/lines")
	[[ $line == *--min-hold* && $line != *%* ]] || fail "not a usable crontab line: $line"
	line=${line//\/run\/faultline/$BATS_FILE_TMPDIR/$1}
	env -i HOME="$BATS_FILE_TMPDIR/cluster/clients" PATH="$bin:/usr/bin:/bin" \
		/bin/sh -c "${line//\/usr\/local\/bin/$PWD}" </dev/null 2>&1 3>&-
}

@test "cron: of three hosts and a client that start together, one runs the job and none prints anything" {
	local where pids=()
	job true
	for where in n1 n2 n3 client; do
		{ cron $where || true; } >>mail &
		pids+=($!)
	done
	wait "${pids[@]}"
	for where in n2 client; do cron $where >>mail || assert_equal $? 1; done
	assert_equal "$(cat runs mail)" ran
}

@test "cron: a job that exits 1 without output is reported, and is not run again in the period" {
	job 'exit 1'
	for where in n1 client; do
		run cron $where
		assert_output "kv: '$PWD/nightly' exited with status 1"
		run -1 cron n3
		assert_output ''
		kv release "$(kv leader nightly)"
	done
	assert_equal "$(xargs <runs)" 'ran ran'
}

@test "cron: the job's output, a missing job and a lost lock are reported" {
	run -127 cron n1
	assert_line "kv: cannot run '$PWD/nightly': No such file or directory"
	kv release "$(kv leader nightly)"
	# shellcheck disable=SC2016  # for the job
	job 'echo output; kv release "$FAULTLINE_LEASE"'
	run -4 cron client
	assert_line output
	assert_line "kv: 'nightly' is lost: another client has released its lease"
}

@test "cron: a host that is down is reported by its own line, and not by a client that does not get the lock" {
	job true
	kill "$(cat "$BATS_FILE_TMPDIR/n3.pid")"
	rm "$BATS_FILE_TMPDIR/n3.pid"
	eventually test ! -e "$BATS_FILE_TMPDIR/n3/pid"
	{ cron n3 || echo $?; } >down &
	kv -t 60s lock nightly --min-hold 1h -- true
	run -1 cron client
	assert_output ''
	wait $!
	assert_regex "$(cat down)" $'^kv: no reply from .*\n4$'
	assert [ ! -e runs ]
}
