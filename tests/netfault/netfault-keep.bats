#!/usr/bin/env bats
# netfault --keep replaces the results of an earlier run, and none of the user's files.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node spacetime

# shellcheck disable=SC2154,SC2016 # run assigns stderr, and the judges' shells expand their dollars
load ../lib/setup

request='{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"k","value":1}}'
crash='{"at":"100ms","type":"crash","node":"n1","for":"1ms"}'
all_modes=(single search staged workload workload-search)
read -ra modes <<<"$(scaled "${all_modes[*]}" 'staged workload')"

# keep MODE [OPTION...]: a run of two nodes that keeps its files in `kept`.  It fails if n1 crashes.
keep() {
	local options
	case $1 in
	single) options=(--seed 1 --until 300ms) ;;
	search) options=(--seeds 1 --until 300ms) ;;
	staged) options=(--seeds 1 --shrink 0s --until 300ms) ;;
	workload) options=(--seed 1 --workload lin-kv:time=300ms) ;;
	workload-search) options=(--seeds 1 --shrink 1ms --workload lin-kv:time=300ms) ;;
	esac
	netfault --lockstep "${options[@]}" -n "${nodes:-2}" --keep kept \
		--judge 'echo seen >>history.txt; ! grep -q "\"type\":\"crash\"" trace' "${@:2}" -- raft-node
}

# fails MODE: a failing run, whose plan and input are copied.
fails() {
	case $1 in
	single | workload) run -1 --separate-stderr keep "$1" --plan <(echo "$crash") <<<"$request" ;;
	*) run -1 --separate-stderr keep "$1" --draw "echo '$crash'" <<<"$request" ;;
	esac
}

# Prints the paths in `kept`, without the list of netfault's files.
paths() {
	(cd kept && find . -mindepth 1 ! -name .netfault-files | sort)
}

# describe PATH...: prints what would change if one of them were replaced or written.
describe() {
	find "$@" -printf '%p %y %i %m %s %T@ %l\n' | sort
}

# Makes `kept` look as if a version before 0.6.0 had written it an hour ago.
make_unmarked() {
	rm kept/.netfault-files
	find kept -exec touch -d "@$(($(date +%s) - 3600))" {} +
}

@test "a file, link, directory, FIFO or read-only file of the user's stays, whichever result has its name" {
	for mode in "${modes[@]}"; do
		rm -rf kept
		fails "$mode"
		mapfile -t names < <(ls kept)
		for kind in file symlink dangling hardlink directory fifo read-only; do
			rm -rf kept outside
			mkdir kept outside
			for name in "${names[@]}"; do
				echo mine >"outside/$name"
				case $kind in
				file) echo mine >"kept/$name" ;;
				symlink) ln -s "../outside/$name" kept ;;
				dangling) ln -s "../outside/$name.missing" "kept/$name" ;;
				hardlink) ln "outside/$name" kept ;;
				directory) mkdir -m 555 "kept/$name" ;;
				fifo) mkfifo "kept/$name" ;;
				read-only) install -m 444 "outside/$name" kept ;;
				esac
			done
			before=$(describe outside "${names[@]/#/kept/}")
			fails "$mode"
			assert_equal "$(describe outside "${names[@]/#/kept/}")" "$before"
			for name in "${names[@]}"; do
				assert [ -e "kept/netfault-$name" ]
				assert_regex "$stderr" "'kept/$name' is not replaced; this run's $name is 'kept/netfault-$name'"
			done
		done
	done
}

@test "the report, its links and its command name the files where they are" {
	for mode in "${modes[@]}"; do
		rm -rf kept
		mkdir kept
		for name in index.html netfault-index.html player.html trace log node-logs input plan plan.1; do echo mine >kept/$name; done
		fails "$mode"
		[ "$mode" = single ] ||
			assert_line --regexp '^  report +kept/netfault-2-index.html; beside it: .*netfault-trace, netfault-log, netfault-node-logs/$'
		mapfile -t links < <(grep -o "href='[^'#]*" kept/netfault-2-index.html | cut -c 7-)
		for link in "${links[@]}"; do
			assert_regex "$link" ^netfault-
			assert [ -s "kept/$link" ]
		done
		grep -q "id='command'>.* --plan kept/netfault-plan.* &lt; kept/netfault-input<" kept/netfault-2-index.html
		assert_equal "$(cat kept/netfault-input)" "$request"
	done
}

@test "a rerun leaves nothing of the earlier report or of its own nodes' earlier files" {
	for mode in "${modes[@]}"; do
		for marked in true false; do
			rm -rf kept
			fails "$mode"
			$marked || make_unmarked
			echo mine | tee kept/notes kept/node-logs/notes >kept/why.svg
			run -0 --separate-stderr keep single </dev/null
			refute_regex "$stderr" 'not replaced'
			assert_equal "$(cat kept/notes kept/node-logs/notes kept/why.svg | uniq -c | xargs)" '3 mine'
			assert [ ! -e kept/player.html ]
			grep -q 'seed 1 passes' kept/index.html
		done
	done
	run -0 keep single --judge 'echo >n1.raft/00000009.log' </dev/null
	run -0 keep single </dev/null
	assert [ ! -e kept/n1.raft/00000009.log ]
}

@test "a script collects the files of several runs in one directory" {
	fails search
	for seed in 1 2 3; do
		run -0 keep single --judge "mkdir all && echo >all/$seed && echo >verdict.$seed" </dev/null
	done
	ls kept/all/{1,2,3} kept/verdict.{1,2,3} kept/{plan,input,log}
	run -0 keep single --judge 'echo again >verdict.1' </dev/null
	assert_equal "$(cat kept/verdict.1)" again
	assert_equal "$(sort kept/.netfault-files | uniq -c | awk '$1 > 2')" ''
}

@test "a script that appends to a result finds the new one under its name, and the edited one beside it" {
	for mode in "${modes[@]}"; do
		rm -rf kept
		fails "$mode"
		mapfile -t results < <(ls kept/{output,trace,history.txt,node-logs/n1.log,n1.raft/manifest})
		for suffix in old old.2; do
			echo "note $suffix" | tee -a "${results[@]}"
			fails "$mode"
			refute_regex "$stderr" 'not replaced'
			run ! grep 'note old' "${results[@]}"
			for result in "${results[@]}"; do
				grep -q "note $suffix\$" "$result.$suffix"
				assert_regex "$stderr" "the earlier '$result' is now '$result.$suffix'"
			done
		done
	done
}

@test "a script's note in the output of an earlier version does not displace the new output" {
	fails single
	make_unmarked
	echo note >>kept/output
	fails single
	run ! grep note kept/output
	grep -q note kept/output.old
}

# Leaves what 0.6.0 left in a directory that it did not recognize: new results with a prefix, beside the earlier ones.
make_overlooked() {
	mv kept earlier
	mkdir kept
	for name in earlier/*; do ln -s missing "kept/${name#*/}"; done
	fails "$1"
	find kept -type l -delete
	mv earlier/* kept
	rmdir earlier
}

@test "the results of an earlier version are replaced although their trace is gone, also after a run of 0.6.0" {
	for mode in "${modes[@]}"; do
		rm -rf kept
		fails "$mode"
		first=$(paths)
		for overlooked in false true; do
			make_unmarked
			rm kept/trace
			! $overlooked || make_overlooked "$mode"
			fails "$mode"
			rm kept/history.txt.old
			assert_equal "$(paths)" "$first"
		done
		make_unmarked
		rm kept/trace kept/index.html
		fails "$mode"
		assert [ ! -e kept/netfault-output ]
	done
}

@test "without a trace, the user's output stays, and an extended output is renamed" {
	fails single
	make_unmarked
	rm kept/trace
	cp -a kept other
	echo '{"mine":1}' >kept/output
	touch -d '59 minutes ago' kept/output
	fails single
	assert_equal "$(<kept/output)" '{"mine":1}'
	rm -r kept
	mv other kept
	echo "$request" >>kept/output
	touch -d '59 minutes ago' kept/output
	fails single
	grep -qF "$request" kept/output.old
}

@test "an edited page and the user's own output are not mistaken for the run of an earlier version" {
	mkdir kept
	echo "$request" >kept/output
	fails single
	sed -i 's/<title>/&my /' kept/index.html
	before=$(describe kept/output kept/index.html)
	fails single
	fails single
	assert_equal "$(describe kept/output kept/index.html)" "$before"
}

@test "a result that the judge names is replaced" {
	mkdir kept
	cd kept
	for seed in 1 2; do
		run -0 netfault --lockstep --seed $seed --until 100ms --keep . -n 1 \
			--judge 'test -s ./trace && { cat "$FAULTLINE_HOME"/count; echo run; } >count' -- raft-node </dev/null
		grep -q "\"seed\":$seed" trace
	done
	assert_equal "$(xargs <count)" 'run run'
}

@test "a workload in real time accepts a directory that has only the list of an earlier run" {
	run -0 keep single </dev/null
	rm -r kept/*
	run -2 netfault --workload echo --keep kept -n 1 -- ./missing </dev/null
	refute_output --partial 'not empty'
	echo mine >kept/.netfault-files
	run -2 netfault --workload echo --keep kept -n 1 -- ./missing </dev/null
	assert_output --partial 'not empty'
}

# bats test_tags=long
@test "each kind of run replaces its own earlier results, with or without their list" {
	for mode in "${all_modes[@]}"; do
		rm -rf kept
		fails "$mode"
		first=$(paths)
		fails "$mode"
		assert_equal "$(paths)" "$first"
		make_unmarked
		fails "$mode"
		# Only its time suggests that a process has written this file.
		rm kept/history.txt.old
		assert_equal "$(paths)" "$first"
	done
}

@test "a page or plan that the user has edited stays, and so does a result that is now a link or read-only" {
	for marked in true false; do
		rm -rf kept
		fails workload
		$marked || make_unmarked
		echo note | tee -a kept/index.html kept/plan.1 >>kept/input
		echo mine >kept/player.html
		chmod a-w kept/picture.svg kept/n1.raft/manifest
		mv kept/results.json results && ln -s ../results kept/results.json
		mine=(kept/{index.html,plan.1,input,n1.raft/manifest,player.html,picture.svg,results.json} results)
		before=$(describe "${mine[@]}")
		fails workload
		second=$(paths)
		fails workload
		assert_equal "$(paths)" "$second"
		assert_equal "$(describe "${mine[@]}")" "$before"
		assert [ -s kept/netfault-n1.raft/00000001.log ]
		assert [ ! -e kept/netfault-n0.raft ]
		assert [ ! -e kept/netfault-trace ]
	done
}

@test "the user's plan that a run of an earlier version has read stays" {
	for name in plan plan.1; do
		rm -rf kept
		mkdir kept
		echo "$crash" >kept/$name
		if [ $name = plan ]; then runs=(staged search); else runs=(single workload); fi
		run -1 keep "${runs[0]}" --plan kept/$name </dev/null
		make_unmarked
		touch -d '2 hours ago' kept/$name
		before=$(describe kept/$name)
		fails "${runs[1]}"
		assert_equal "$(describe kept/$name)" "$before"
		assert [ -s kept/netfault-$name ]
	done
}

@test "a history that the user has made just after a run of an earlier version stays" {
	run -0 keep single <<<"$request"
	make_unmarked
	cp kept/output kept/history
	touch -d '59 minutes ago' kept/history
	before=$(describe kept/history)
	fails workload
	assert_equal "$(describe kept/history)" "$before"
}

@test "the user's files in a directory without a list stay, also if they are as old as the run" {
	run -0 keep single </dev/null
	rm kept/index.html kept/picture.svg
	echo mine | tee kept/{index.html,picture.svg,player.html,log,results.json,notes,n1.raft/notes} >kept/history
	echo "$request" >kept/input
	echo "$crash" | tee kept/plan >kept/plan.1
	make_unmarked
	touch -d '61 minutes ago' kept/history
	mine=(kept/{index.html,picture.svg,player.html,log,results.json,notes,n1.raft/notes,history,input,plan,plan.1})
	before=$(describe "${mine[@]}")
	fails workload
	assert_equal "$(describe "${mine[@]}")" "$before"
	assert [ ! -e kept/netfault-trace ]
}

# bats test_tags=long
@test "a plan, input or trace that the next command reads is not lost" {
	for mode in "${modes[@]}"; do
		rm -rf kept
		fails search
		before=$(describe kept/plan kept/input)
		run -1 keep "$mode" --plan kept/plan <kept/input
		assert_equal "$(describe kept/plan kept/input)" "$before"
	done
	fails search
	before=$(describe kept/plan)
	run -1 keep search --draw 'cat kept/plan' --judge '! test -s "$FAULTLINE_HOME"/kept/history.txt' </dev/null
	refute_output --partial 'not deterministic'
	assert_equal "$(describe kept/plan)" "$before"
	fails single
	cp kept/trace before
	run -0 netfault --lockstep --replay kept/trace --keep kept -n 2 -- raft-node --quiet </dev/null
	cmp before kept/trace.old
	grep -q -- --quiet kept/trace
}

@test "--trace may name the trace in the directory" {
	for mode in single workload; do
		rm -rf kept
		mkdir kept
		for _ in 1 2; do
			run -0 keep $mode --trace kept/trace </dev/null
			refute_output --partial 'not replaced'
			assert [ -s kept/trace ]
		done
	done
}

@test "a link to a result keeps the earlier contents" {
	fails single
	ln kept/trace saved
	cp kept/trace before
	run -0 keep single </dev/null
	cmp before saved
	run ! cmp -s before kept/trace
}

@test "the run's directory is merged with the user's, and a link to a directory is not followed" {
	mkdir -p kept/n1.raft outside
	echo mine >kept/n1.raft/notes
	ln -s ../outside kept/n2.raft
	fails single
	assert [ -s kept/n1.raft/00000001.log ]
	assert [ -s kept/n1.raft/notes ]
	assert_equal "$(ls -A outside)" ''
	# The user moves a result, and leaves a link in its place.
	mv kept/node-logs moved && ln -s ../moved kept/node-logs
	fails single
	assert_equal "$(echo moved/*)" 'moved/n1.log moved/n2.log'
}

@test "unusual files of a run are kept, and replaced by the next run" {
	run -0 keep single --judge $'mkdir -p a/b c && echo >"a/b/two\nlines \\\\n" && mkfifo a/fifo && ln -s /missing a/link &&
		echo mine >.netfault-files && echo >c/f && chmod a-w c/f c' </dev/null
	assert [ -p kept/a/fifo ]
	assert_equal "$(readlink kept/a/link) $(cat kept/netfault-.netfault-files)" '/missing mine'
	run -0 keep single --judge 'echo >a && echo >c' </dev/null
	assert [ -f kept/a ]
	assert [ -f kept/c ]
}

@test "the user's file with the name of the list stays" {
	mkdir kept
	echo mine >kept/.netfault-files
	fails single
	fails single
	refute_regex "$stderr" 'not replaced'
	assert_equal "$(cat kept/.netfault-files)" mine
}

@test "a workload's report replaces no file of its nodes" {
	for mode in workload workload-search; do
		run -1 keep $mode --judge 'for name in index.html results.json picture.svg log; do echo node >$name; done; false' </dev/null
		assert_equal "$(cat kept/{index.html,results.json,picture.svg,netfault-log} | sort -u)" node
		assert_line --regexp 'kept/netfault-index.html; beside it: netfault-picture.svg, netfault-results.json, '
	done
}

@test "the logs of a killed workload are replaced" {
	TMPDIR=$PWD netfault --lockstep --seed 1 --workload lin-kv:time=10h --keep kept -n 2 -- raft-node \
		</dev/null >/dev/null 2>&1 3>&- &
	eventually test -s kept/log
	kill -KILL $!
	wait $! || true
	fails workload
	refute_regex "$stderr" 'not replaced'
}

@test "concurrent runs leave the results of one of them" {
	for _ in 1 2 3; do
		keep single </dev/null >/dev/null 2>>errors 3>&- &
		started+=($!)
	done
	for pid in "${started[@]}"; do wait "$pid"; done
	run ! grep 'not replaced' errors
}

@test "a workload that cannot start leaves the user's empty directory as it was" {
	mkdir -m 750 kept
	before=$(stat -c '%i %a' kept)
	for time in --lockstep --queue=64M; do
		run -2 netfault $time --workload echo --keep kept -n 1 -- ./missing </dev/null
		assert_equal "$(stat -c '%i %a' kept)$(ls -A kept)" "$before"
	done
}
