#!/usr/bin/env bats
# faultline-host backup: the rotation under a wrong clock, a full data volume, and the cause of each failure.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-host kv man/man7/faultline-hosts.7 netfault raft-node
# shellcheck disable=SC2016 # the fake programs expand their variables

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# configure [SETTING...]: writes the settings of the single host n1.
configure() {
	mkdir -p n1
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/n1/data" "run $PWD/n1/run" "backups $PWD/backups" "$@" >n1/host
}

# fake PROGRAM SCRIPT: replaces a program for `backup`.  $real is the original.
fake() {
	mkdir -p fakes
	printf '#!/bin/sh\nreal=%s\n%s\n' "$(command -v "$1")" "$2" >"fakes/$1"
	chmod +x "fakes/$1"
}

backup() {
	PATH=$PWD/fakes:$PATH faultline-host -f n1/host backup
}

# backup_in YEAR: takes a backup while the clock shows that year.
backup_in() {
	fake date "exec \$real -d $1-01-01 \"\$@\""
	backup
}

assert_years() {
	assert_equal "$(find backups -name 'n1-*' -printf '%f\n' | sort | cut -d - -f 2 | xargs)" "$*"
}

@test "the rotation keeps the backups that were written last, whatever the clock shows" {
	configure 'keep 2'
	start_host n1
	backup_in 2030
	backup_in 2031
	run -0 backup_in 2001
	assert_output --partial "/n1-2031-01-01T"
	assert_output --partial 'is dated in the future'
	assert_years 2001 2031
	backup_in 2000
	assert_years 2000 2001
	run -0 backup_in 2032
	assert_output ''
	assert_years 2000 2032
}

@test "backups without an order file rotate by name, and other files stay" {
	configure 'keep 3'
	start_host n1
	mkdir backups
	touch backups/n1-{2030,2031,2032}-01-01T00:00:00Z backups/n2-2000-01-01T00:00:00Z
	backup_in 2001
	assert_years 2001 2031 2032
	echo 'keep 1' | cat <(grep -v ^keep n1/host) - >settings && mv settings n1/host
	backup_in 2000
	assert_years 2000
	assert [ -e backups/n2-2000-01-01T00:00:00Z ]
}

@test "a number to keep with a leading zero is decimal" {
	configure 'keep 010'
	start_host n1
	mkdir backups
	touch backups/n1-{2001..2012}-01-01T00:00:00Z
	backup_in 2020
	assert_years {2004..2012} 2020
}

@test "the manual's command finds the backup that was written last" {
	local command
	command=$(sed -n 's/\\-/-/g; s/^ *\(cat ".*-order.*"\).*/\1/p' "$BATS_TEST_DIRNAME/../../man/man7/faultline-hosts.7")
	configure
	start_host n1
	backup_in 2030
	on_host n1 put late 1
	backup_in 2001
	echo n1-2002-01-01T00:00:00Z >>backups/.n1-order
	env -C backups sh -c "$command" | cmp - backups/n1-2001-*
	rm backups/.n1-order
	env -C backups sh -c "$command" | cmp - backups/n1-2030-*
}

@test "the metric needs no temporary file" {
	configure
	mkdir backups
	touch -d @1000000000 backups/n1-2001-09-09T01:46:40Z
	fake tac 'echo "tac: write error: No space left on device" >&2; exit 1'
	PATH=$PWD/fakes:$PATH start_host n1
	grep -qx 'faultline_backup_timestamp_seconds{id="n1"} 1000000000' n1/run/metrics
}

@test "the metric ignores a backup that is dated in the future" {
	configure
	mkdir backups
	touch -d @1000000000 backups/n1-2001-09-09T01:46:40Z
	touch -d 2100-01-01 backups/n1-2100-01-01T00:00:00Z
	start_host n1
	grep -qx 'faultline_backup_timestamp_seconds{id="n1"} 1000000000' n1/run/metrics
	backup_in 2020
	grep -qx "faultline_backup_timestamp_seconds{id=\"n1\"} $(stat -c %Y backups/n1-2020-*)" n1/run/metrics
}

@test "a full data volume does not prevent a backup" {
	unshare --mount --map-root-user true || skip 'no mount namespaces'
	configure
	mkdir n1/data
	unshare --mount --map-root-user sh -c 'mount -t tmpfs -o size=16m data n1/data && exec faultline-host -f n1/host run' \
		2>n1.log 3>&- &
	started+=($!)
	eventually test -S n1/run/clients
	on_host n1 put a 1
	run ! dd if=/dev/zero of="/proc/$!/root$PWD/n1/data/filler" bs=1M count=17
	refuses_writes() { kv -s unix:n1/run/clients -t 2s put b 2 2>&1 | grep -q 'disk full'; }
	eventually refuses_writes
	run -0 backup
	assert_output ''
	kv backup --check backups/n1-*Z
}

# bats test_tags=long
@test "a host that is stopped or has not joined, and a directory that cannot be written, are named as the cause" {
	configure join
	run -4 backup
	assert_output --partial "no backup, because node 'n1' does not reply at '$PWD/n1/run/control'"
	start_host n1
	run -4 backup
	assert_output "faultline-host: no backup, because node 'n1' has not joined a cluster yet"
	stop_host n1
	rm -r n1
	configure
	start_host n1
	fake sync 'echo "sync: error syncing $2: No space left on device" >&2; exit 1'
	run -4 backup
	assert_output "faultline-host: no backup: cannot write to '$PWD/backups': No space left on device"
	rmdir backups
	touch backups
	run -4 backup
	assert_output --partial 'no backup: cannot create directory'
}

# backup_with_status SED-SCRIPT: takes a backup while the script changes each status.
backup_with_status() {
	fake kv "case \$* in *status) \$real \"\$@\" | sed '$1' ;; *) exec \$real \"\$@\" ;; esac"
	backup
}

@test "a node that is outvoted or removed saves no state" {
	configure
	start_host n1
	bin=$(dirname "$(command -v faultline-host)")
	mkdir fakes && cp "$bin/faultline-host" fakes && ln -s "$bin/../share" share
	run -4 backup_with_status 's/}$/,"outvoted":true}/'
	assert_output --partial "node 'n1' is outvoted"
	run -4 backup_with_status 's/"voters":."n1"/"voters":["n10"/'
	assert_output --partial "node 'n1' has been removed"
	assert_years
}

@test "replicas that differ are named as the cause, and displace no backup" {
	configure 'keep 1'
	start_host n1
	backup_in 2030
	# faultline-host takes kv from its own directory.
	bin=$(dirname "$(command -v faultline-host)")
	fake kv 'case $* in *status) $real "$@" | sed "s/}\$/,\"differs\":{\"n2\":7}}/" ;; *) exec $real "$@" ;; esac'
	cp "$bin/faultline-host" fakes
	ln -s "$bin/../share" share
	run -4 backup_in 2031
	assert_output --partial 'no backup, because the replicas differ'
	assert_years 2030 stale
}

@test "a node without a leader saves no stale backup if it is empty, or if the members belong to different clusters" {
	configure
	start_host n1
	bin=$(dirname "$(command -v faultline-host)")
	fake kv 'case $* in *"wait leader") exit 4 ;; *status) $real "$@" | sed "$EDIT" ;; *) exec $real "$@" ;; esac'
	cp "$bin/faultline-host" fakes
	ln -s "$bin/../share" share
	EDIT='s/"last_index":[0-9]*/"last_index":0/' run -4 backup
	assert_output --partial 'is empty and has no leader'
	EDIT='p; s/"cluster_id":[0-9]*/"cluster_id":7/' run -4 backup
	assert_output --partial 'belong to different clusters'
	assert_years
}
