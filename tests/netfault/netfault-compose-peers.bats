#!/usr/bin/env bats
# Clusters whose nodes are connected through OpenSSH and through an MQTT broker.
# shellcheck disable=SC2154 # compose.bash sets these variables
# bats file_tags=tool:netfault,tier:peers
# inputs: kv netfault raft-node tests/fixtures/nodes/echo.c

load compose.bash

# Until the command serves there, `port` is one that was free; those that the kernel gives away are not tried.
on_free_port() {
	for _ in {1..20}; do
		port=$((10000 + RANDOM % 20000))
		! (: <>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || continue
		"$@" && return
	done
	return 1
}

# serves_or_ends PID WORDS FILE: it has written them there, or there is no such process any more.
serves_or_ends() {
	grep -qs -- "$2" "$3" || gone "$1"
}

# An sshd of ours, which knows us by a key of ours; `remote` is the command that leads there.
serve_ssh() {
	rm -f sshd-err
	/usr/sbin/sshd -D -e -f sshd_config -p "$port" 2>sshd-err 3>&- 5>&- 7>&- 8<&- &
	sshd=$!
	pids+=("$sshd")
	eventually serves_or_ends "$sshd" 'Server listening on' sshd-err && kill -0 "$sshd" 2>/dev/null
}

@test "nodes over ssh" {
	ssh-keygen -q -t ed25519 -N '' -f host_key
	ssh-keygen -q -t ed25519 -N '' -f key
	cat >sshd_config <<-END
		ListenAddress 127.0.0.1
		HostKey $PWD/host_key
		AuthorizedKeysFile $PWD/key.pub
		PidFile none
		StrictModes no
		PasswordAuthentication no
		UsePAM no
	END
	[ "$(id -u)" != 0 ] || mkdir -p /run/sshd
	on_free_port serve_ssh || fail "$(cat sshd-err)"
	cat >ssh_config <<-END
		Host there
		HostName 127.0.0.1
		Port $port
		User $(id -un)
		IdentityFile $PWD/key
		IdentitiesOnly yes
		UserKnownHostsFile $PWD/known_hosts
		StrictHostKeyChecking accept-new
		LogLevel ERROR
	END
	there="ssh -F ssh_config there"
	$there true || fail "$(cat sshd-err)"
	start -n 1 -n n2="$there $bin/raft-node --data $PWD/n2.raft" -n n3="$there $bin/raft-node --data $PWD/n3.raft" \
		--listen unix:here -- raft-node
	eventually listening here
	kv -t 60s -s unix:here put x 1
	for id in n1 n2 n3; do
		assert_equal "$(kv -t 60s -s unix:here --to $id get x)" 1
	done
	tell "$(message c1 net crash '"msg_id":1,"node":"n1"')"
	hear
	kv -t 60s -s unix:here --to n2 put x 2
	kill -TERM "$pid"
	end
	none_left() { ! pgrep -f -- "--data $PWD/n[23].raft" >/dev/null; }
	eventually none_left
}

serve_mqtt() {
	printf 'listener %d 127.0.0.1\nallow_anonymous true\n' "$port" >mosquitto.conf
	rm -f mosquitto-err
	mosquitto -c mosquitto.conf >mosquitto-err 2>&1 3>&- 5>&- 7>&- 8<&- &
	broker=$!
	pids+=("$broker")
	eventually serves_or_ends "$broker" ' running$' mosquitto-err && kill -0 "$broker" 2>/dev/null
}

@test "nodes on an MQTT broker" {
	on_free_port serve_mqtt || fail "$(cat mosquitto-err)"
	on_bus() {
		echo "mosquitto_sub -h 127.0.0.1 -p $port -t bus | { $1; } | mosquitto_pub -h 127.0.0.1 -p $port -l -t bus"
	}
	start_on_bus
	check_bus
}
