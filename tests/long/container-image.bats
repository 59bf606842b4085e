#!/usr/bin/env bats
# The container image: a store of one node, and the other tools as its command.
# shellcheck disable=SC2016,SC2154 # containers expand their own variables, and suite.bash sets ours
# bats file_tags=tool:faultline-host,tier:long,unsanitized
# inputs: all

load container/suite.bash

setup_file() { suite_start; }

in_image() { podman run --rm faultline "$@"; }

# deny CALL: prints podman's seccomp profile without that system call.
deny() { jq --arg call "$1" '.syscalls |= map(.names -= [$call] | select(.names != []))' /usr/share/containers/seccomp.json; }

@test "the image has every tool and its page, no compiler, and an ordinary user" {
	for tool in "$top"/cmd/*; do
		in_image "${tool##*/}" --version
	done
	run -0 in_image sh -ec 'for page; do man "${page##*.}" "$(basename "${page%.*}")" | grep -c .; done' sh "$top"/man/man*/*.[1-9]
	refute_line --regexp '[^0-9]'
	in_image man kv | grep -x 'EXIT STATUS'
	run ! in_image man missing
	run ! in_image which cc gcc clang as ld make
	assert_output ''
	assert_equal "$(in_image id -un)" faultline
	echo "# the image has $(podman images --format '{{.Size}}' faultline)" >&3
}

@test "the guide's two lines start a store that opens no port" {
	documented '--name store'
	assert_equal "$(podman exec store kv get greeting)" hello
	assert_equal "$(podman exec store sed 1d /proc/net/tcp)" ''
}

@test "the store restarts after SIGKILL, stops on SIGTERM, and keeps its data in the volume" {
	podman exec store kv put kept 1
	podman restart --time 0 store
	assert_equal "$(podman exec store kv -t 1m get kept)" 1
	podman stop --time "$patience" store
	assert_equal "$(podman wait store)" 143
	podman rm store
	documented '--name store'
	assert_equal "$(podman exec store kv get kept)" 1
}

@test "a second container restores a backup, but not while the store runs" {
	documented 'docker stop store'
	assert_equal "$(podman exec store kv -t 1m get kept)" 1
	run -4 podman run --rm -i -v store:/var/lib/faultline faultline faultline-host restore - <backup
	assert_output --partial 'stop it first'
}

@test "a restore by root keeps the owner of the data" {
	podman stop --time "$patience" store
	podman run --rm -i --user 0 -v store:/var/lib/faultline faultline faultline-host restore - <backup
	podman start store
	assert_equal "$(podman exec store kv -t 1m get kept)" 1
	assert_equal "$(podman exec store find /var/lib/faultline/n1 ! -user faultline)" ''
}

@test "the store runs with any user id, a read-only root and no capabilities" {
	for user in 4242:4242 1000680000:0 0:0; do
		podman run -d --name any --user $user --cap-drop ALL --read-only --read-only-tmpfs=false \
			--tmpfs /run --tmpfs /tmp faultline
		podman exec any kv -t 1m put greeting hello
		podman rm --force --volumes any
	done
}

@test "variables open the Redis port" {
	documented '--name redis-store'
	eventually redis-cli -e set colour red
	assert_equal "$(podman exec redis-store kv get colour)" red
}

@test "simtime, netfault --hosts and crash-test work without options" {
	in_image timeout "$patience" simtime -- sleep 86400
	run -0 in_image netfault --hosts --seed 1 -n 'n1=exec socat TCP-LISTEN:80,fork EXEC:hostname' \
		--client 'c=socat -u TCP:n1:80,retry=5 -'
	assert_line 'c: n1'
	refute_output --partial 'forbids namespaces'
	run -1 in_image faultline crash-test --setup 'echo 41 >n' --check 'grep -qxE "41|42" n' -- sh -c 'echo 42 >new; mv new n'
	assert_line --partial 'unsafe: 1 weakness'
}

@test "under a stricter seccomp profile, the messages name the missing option" {
	deny unshare >profile.json
	run -0 podman run --rm --security-opt seccomp=profile.json faultline netfault --hosts -n 'n1=sleep 9' --client c=true
	assert_output --partial '--security-opt seccomp=unconfined'
	deny ptrace >profile.json
	run -4 podman run --rm --security-opt seccomp=profile.json faultline simtime -- true
	assert_output --partial '--cap-add SYS_PTRACE'
	run -4 podman run --rm --security-opt seccomp=profile.json faultline faultline crash-test --check true -- touch file
	assert_output --partial '--cap-add SYS_PTRACE'
}

@test "with a read-only root, netfault --hosts names the option for a scratch directory" {
	hosts=(--rm --read-only --read-only-tmpfs=false faultline netfault --hosts -n 'n1=sleep 9' --client c=true)
	run -4 podman run --tmpfs /tmp:noexec "${hosts[@]}"
	assert_output --partial '--tmpfs /tmp:exec'
	podman run --tmpfs /tmp:exec "${hosts[@]}"
}

@test "with seccomp=unconfined, memory addresses repeat" {
	podman run --rm --security-opt seccomp=unconfined faultline simtime --twice -- perl -e 'print \1'
}
