#!/usr/bin/env bats
# No tool empties or replaces a file that its command has yet to read.
# bats file_tags=tool:hashring,tool:kv,tool:kvload,tool:netfault,tool:raft-node,tier:quick,sanitized-long
# inputs: hashring kv kvload lincheck netfault raft-node spacetime
# shellcheck disable=SC2154,SC2094,SC2016 # `run` sets the variables, and the commands name one file twice on purpose

load pasting.bash

request='{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"k","value":1}}'

describe() {
	find . -type f ! -name 'net.*' ! -name pids -exec cksum {} + | sort
	find . -type d | sort
}

# refused COMMAND...: the command exits with status 2 and changes no file.  Sets `advice` to the command that it prints.
refused() {
	local before
	before=$(describe)
	run -2 "$@"
	assert_output --partial 'this command has yet to read it'
	assert_equal "$(describe)" "$before"
	advice=${output#*; *run: }
}

@test "hashring --split refuses an input among its files under any name, and prints a command that works" {
	seq 100 | hashring -n a,b --split 'my out'
	ln 'my out/b' hard
	ln -s 'my out' link
	refused hashring -n a,b --split link <hard
	refused hashring -n a,b --bound 1.5 --split './my out/' <link/b
	refused hashring --diff a,b a,c --split-old 'my out' <hard
	refused hashring --diff a b,c --split 'my out' <hard
	mkdir 'my out.new'
	refused hashring -n a,b,c --split='my out/' <link/a
	assert_equal "$advice" "hashring -n a,b,c '--split=my out.new.2' < 'my out/a'"
	sh -c "$advice"
	assert_equal "$(sort -n 'my out.new.2'/*)" "$(<link/a)"
	cd link
	refused hashring -n a,b --split . <a
	sh -c "$advice"
}

@test "hashring --split accepts a file that it has read first, does not read, or does not write" {
	mkdir out
	printf '%s\n' a b >out/a
	seq 10 | hashring -f out/a --split out
	hashring -n a,b --split out key <out/a
	seq 10 >out/old
	hashring -n a,b --split out <out/old
	assert_equal "$(sort -n out/[ab])" "$(seq 10)"
	ln -sf /dev/null out/a
	hashring -n a,b --split out </dev/null
}

@test "kv --output refuses each kind of input" {
	start_cluster -n 1 -- raft-node --volatile
	export FAULTLINE_SERVER=unix:net
	echo '["k",1]' >in
	ln -s in link
	refused kv -o in import <in
	refused kv -o in import link
	refused kv -o /dev/stdin import - <in
	refused kv -o in import /dev/fd/5 5<in
	refused kv -o in txn <in
	refused kv -o in apply --from in
	refused kv -o in backup --check in
	refused kv -o in -s - get k <in
	refused kv -o in lock name -- cat <in
	refused kv -o in lock name -- ./in
	refused kv -o in watch --exec ./in
	printf '#!/bin/sh\n' >'my job'
	refused kv -o 'my job' lock name -- sh 'my job'
	refused kv -o 'my job' watch --exec 'sh "my job" x'
	refused kv -o 'my job' lock name -- sh -c "sh 'my job'"
	mkdir bin && install 'my job' bin/job
	PATH=$PWD/bin:$PATH refused kv -o bin/job lock name -- job
	refused kv -o in lock name -- sort -s -k 1 link
	refused kv -o in lock name -- gzip -c in
	kv -o sorted lock name -- sort -o sorted in
	kv -o sorted lock name -- uniq - sorted <in
	refused kv -o in lock name -- bash -ec 'exec sh "./in"; true'
	for _ in 1 2; do
		kv -o run.sh lock name -- sh -c 'echo "#!/bin/sh"; chmod +x run.sh; sh run.sh'
	done
	assert_equal "$(<run.sh)" '#!/bin/sh'
	echo old >report
	kv -o report lock name -- echo report
	assert_equal "$(<report)" report
	refused kv put k --from ./in -olink
	sh -c "$advice"
	kv -o in get k <in
	assert_equal "$(<in)" '["k",1]'
}

@test "kvload refuses an output that is its trace, its adapter, its input or its rows" {
	echo 'exit 0' | tee file >plot.data
	echo '{"host":"a"}' >settings
	mkdir bin && install file bin/adapter
	for option in --history --output; do
		refused kvload -s unix:net $option file --plot other --plot-trace ./file
		refused kvload -s unix:net $option new.data --plot ./new
		refused kvload -s unix:net $option new.gnuplot --plot new
		refused kvload -s - $option file <file
		refused kvload --exec 'sh file' $option file
		refused kvload --exec 'cat settings -' $option settings
		PATH=$PWD/bin:$PATH refused kvload --exec adapter $option bin/adapter
	done
	refused kvload --exec 'sh plot.data' --plot plot
	refused kvload -s unix:net --plot plot --plot-trace plot.data
}

@test "netfault --trace refuses its input, its rights and the files of its commands" {
	echo "$request" >in
	echo 'allow alice read a' >rights
	refused netfault --trace in <in
	refused netfault --trace in -n 1 -- sh in
	refused netfault --trace in -n 1 -- raft-node --restore=in
	refused netfault --trace in -n 'a=exec sh "./in"'
	cp in 'n1 backup'
	refused netfault --trace 'n1 backup' -n 1 -- raft-node '--restore={id} backup'
	refused netfault --trace 'n1 backup' -n 'n1=raft-node --restore "n1 backup"'
	refused netfault --trace in --lockstep --judge 'sh in' -n 1 -- raft-node
	refused netfault --trace rights --rights rights --listen-clients alice=unix:net -n 1 -- raft-node
	refused netfault --await-rights rights --rights rights --listen-clients alice=unix:net -n 1 -- raft-node
	refused netfault --trace kept/history --keep kept --workload lin-kv -n 1 -- raft-node </dev/null
	raft-node --id n1 --nodes n1 --data data </dev/null
	refused netfault --trace data/00000001.log -n 1 -- raft-node --data data
	refused netfault --trace in --lockstep --seed 1 --keep kept -n 1 -- raft-node <in
	run -0 sh -c "$advice"
	assert_output --partial write_ok
}

@test "netfault --trace may replace what netfault has read first, and a trace that a node's command names" {
	echo "$request" >file
	run -0 netfault --lockstep --trace file -n 1 -- raft-node --volatile <file
	assert_output --partial write_ok
	run -0 netfault --lockstep --replay file --trace file -n 1 -- sh -c 'exec raft-node --volatile' file </dev/null
	echo '{"at":"1ms","type":"heal"}' >file
	run -0 netfault --lockstep --twice --plan - --trace file -n 1 -- raft-node <file
}

@test "a node's --metrics refuses its input, its machine and the files of its store" {
	echo "$request" >in
	node=(raft-node --id n1 --nodes n1)
	refused "${node[@]}" --metrics in <in
	refused "${node[@]}" --metrics in --machine 'sh in'
	refused "${node[@]}" --metrics n1.raft/manifest
	"${node[@]}" --data data --metrics data/metrics.log </dev/null
	refused "${node[@]}" --data data --metrics ./data/00000001.log
	"${node[@]}" --data data --metrics manifest </dev/null
}
