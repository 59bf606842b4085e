#!/usr/bin/env bats
# faultline-certs and faultline-host replace and remove none of the user's files.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# create_mine FILE...
create_mine() {
	local file
	mine=("$@")
	for file; do
		mkdir -p "$(dirname "$file")"
		echo "host of $file" >"$file"
	done
}

assert_mine() {
	local file
	for file in "${mine[@]}"; do assert_equal "$(cat "$file")" "host of $file"; done
}

@test "faultline-certs leaves files with the usual temporary names, and directories without certificates" {
	create_mine cluster/{next.key,next.pem,next.chain,settings.new,hosts/notes/host} \
		cluster/hosts/n1/{host.new,certs/{own.pem.new,own.pem.crt,hosts.pem.new}} settings.part
	touch settings
	ln -s ../settings cluster/settings
	faultline-certs host n1=10.0.0.1 n2=10.0.0.2
	faultline-certs shut-out n2
	run -2 faultline-certs shut-out notes
	assert_mine
	assert_equal "$(find . -name '*faultline*')" ''
}

@test "faultline-certs completes a replacement of the CA that an earlier version has left unfinished" {
	faultline-certs host n1=10.0.0.1
	faultline-certs -d other host n1=10.0.0.1
	cp other/hosts.key cluster/hosts.key
	cp other/hosts.pem cluster/next.pem
	faultline-certs host n1=10.0.0.1
	cmp other/hosts.pem cluster/hosts.pem
}

@test "a host does not start where it would replace one of the user's files" {
	make_cluster n1 n2
	for name in $(scaled 'clients redis to-n2 metrics started rights pid' 'to-n2 rights pid'); do
		create_mine "n1/run/$name"
		run -2 faultline-host -f n1/host run
		assert_output --partial "/n1/run/$name' is not a file of faultline-host"
		assert_mine
		rm "n1/run/$name"
	done
	create_mine sockets/n1
	FAULTLINE_SETTING_RUN=$PWD/sockets run -2 as_client alice status
	assert_mine
}

@test "a host starts after a crash that has damaged its files, and after a cleaner has removed some" {
	make_cluster n1
	start_host n1
	cp n1/run/started started
	stop_host n1
	rm n1/run/metrics
	cp started n1/run/started
	start_host n1
	stop_host n1
	# A power failure keeps the sockets, and may fill files with zeros.
	timeout 60 socat -u UNIX-LISTEN:n1/run/control,unlink-close=0 /dev/null 3>&- &
	eventually socat -u /dev/null UNIX-CONNECT:n1/run/control
	wait $!
	head -c 100 /dev/zero | tee n1/run/{metrics,started,rights} >n1/run/pid
	start_host n1
	on_host n1 put k saved
}

@test "a start, a reload and a restore leave files whose names resemble the host's" {
	make_cluster n1
	create_mine n1/run/{reload.sh,reloading-notes,refused-notes,metrics.new,rights.new} n1/data/n1.restoring/notes
	start_host n1
	faultline-host -f n1/host reload
	on_host n1 put k saved
	kv -s unix:n1/run/control backup backup
	stop_host n1
	faultline-host -f n1/host restore backup
	assert_mine
}

@test "faultline-certs replaces a link's target that has the longest name" {
	longest=$(printf 'x%.0s' {1..255})
	mkdir cluster
	touch "$longest"
	ln -s "../$longest" cluster/settings
	faultline-certs host n1=10.0.0.1
	assert_equal "$(cat x*)" 'host n1 10.0.0.1'
}
