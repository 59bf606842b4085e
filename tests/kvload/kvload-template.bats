#!/usr/bin/env bats
# The template of an adapter, and the adapters of the recipes: only a request that may have been sent is unknown.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload netfault simtime cmd/faultline/examples

load ../lib/setup

examples=$BATS_TEST_DIRNAME/../../cmd/faultline/examples

# on_hosts CLIENT [NETFAULT-OPTION...]: runs a client against two HTTP servers.  They log each connection, and hang up on value 13.
on_hosts() {
	cat >server <<-'END'
		#!/usr/bin/python3 -IS
		import os, socket, sys
		listener = socket.create_server(("", 80))
		while True:
		    with listener.accept()[0] as peer, open(sys.argv[1], "a") as log:
		        print(os.uname().nodename, file=log, flush=True)
		        while (request := peer.recv(4096)) and b"/13 " not in request:
		            peer.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n7")
	END
	chmod +x server
	timeout 300 netfault --hosts --seed 1 -n 2 --until 60s --client "c1=sleep 1; { $1; } >$PWD/outcomes" "${@:2}" -- \
		"$PWD/server" "$PWD/connections" </dev/null
}

@test "the template spreads its clients over the servers, and keeps their connections" {
	on_hosts "kvload --exec '$examples/adapter-template n1:80 n2:80' --stay --clients 2 --ops 20"
	assert_equal "$(jq .ops outcomes) $(sort connections | xargs)" "20 n1 n2"
}

@test "the template fails while its server is down, and is unknown only after it has sent" {
	echo '{"at":"2s","type":"kill","node":"n1","for":"2s"}' >plan
	on_hosts "{ echo read 0; sleep 2; echo write 0 1; sleep 2; printf 'write 0 %s\n' 2 13 3; } |
		$examples/adapter-template n1:80" --plan plan
	assert_equal "$(xargs <outcomes)" "ok 7 fail ok unknown ok"
}

@test "each recipe's adapter reports a refused connection as fail" {
	local adapter script='export FAULTLINE_CLIENT=0' adapters=(
		'add 0 1|hosts-redis adapter add 0 1' 'add 0 1|hosts-sentinel adapter 2' 'add 0 1|hosts-kv-redis adapter'
		'write 0 1|hosts-etcd adapter linearizable' 'write 0 1|hosts-postgres adapter'
		'txn append 0 1|hosts-postgres-txn adapter serializable' 'publish 0 1|nats-adapter'
		'publish 0 1|etcd-watch-adapter' 'publish 0 1|kv-watch-adapter'
	)
	for adapter in "${adapters[@]}"; do
		script+="; echo ${adapter%|*} | $examples/${adapter#*|}"
	done
	on_hosts "$script"
	assert_equal "$(uniq -c outcomes | xargs)" "${#adapters[@]} fail"
}
