#!/usr/bin/env bats
# The commands of the guide findings.md, and the same faults on faultline's own hosts.
# bats file_tags=tool:netfault,tier:long,unsanitized,slow
# inputs: build/bin build/share cmd/faultline/examples man/guide/findings.md tests/bench/published

# shellcheck disable=SC2154 # setup.bash sets top
load ../lib/setup

# symptom FINDING: prints a pattern for its verdict.
symptom() {
	case $1 in
	*skips* | *loses*) echo 'lincheck: (poll skip|stalled reader|stale read|.*lost)' ;;
	*repeats*) echo 'nonmonotonic poll' ;;
	*revokes*) echo 'lease revoked early' ;;
	*'wrong data'*) echo 'never written' ;;
	*crashes*) echo 'killed by signal 11' ;;
	*truncates*) echo 'the database is damaged' ;;
	*ingesting*) echo 'a snapshot has changed' ;;
	*cycle*) echo 'dependency cycle' ;;
	*) fail "no symptom is known for: $1" ;;
	esac
}

version_of() {
	if [[ $1 == */beanstalkd ]]; then "$1" -v; else "$1" --version; fi
}

# is_installed COMMAND VERSION: the last path in the command is the server, or its directory.  Redis is in PATH.
# The libraries are Debian's packages.
is_installed() {
	local path server
	case $1 in
	*'library lmdb'*) [[ $(dpkg-query -W liblmdb0) == *"$2"* ]] && /usr/bin/python3 -Ic 'import lmdb'; return ;;
	*'library rocksdb'*) [[ $(dpkg-query -W librocksdb7.8) == *"$2"* ]]; return ;;
	esac
	# shellcheck disable=SC2016
	path=$(grep -oE '(\$R|/usr)/[^ ]*' <<<"$1" | tail -n 1)
	for server in "${path/\$R/$R}"{,/etcd,/postgres,/mariadbd,/beanstalkd} "$(command -v redis-server)"; do
		[[ -f $server && $(version_of "$server") == *"$2"* ]] && return
	done
	return 1
}

# last_seed COMMAND: prints the end of the command's range of seeds, or that of its recipe's default range.
last_seed() {
	local recipe=${1#*faultline }
	if [[ $1 == *--seeds* ]]; then
		echo "${1##*--seeds 1-}"
	else
		faultline "${recipe%% *}" --help | grep -oP 'seeds 1-\K[0-9]+'
	fi
}

# finds COMMAND SYMPTOM: runs the command's seeds until one has the symptom, and prints that seed.
finds() {
	local seed
	for seed in $(seq "$(last_seed "$1")"); do
		sh -c "${1%--seeds*} --seeds $seed --shrink 0s --keep found" </dev/null >report 2>log
		grep -qE "^seed $seed fails: .*$2" report && echo "# seed $seed:$1" >&3 && return
	done
	return 1
}

@test "each command of the guide finds its symptom" {
	local count=0 missed=()
	export P=$top/tests/bench/published R
	R=$("$P/releases" directory)
	while IFS='|' read -r _ release finding command _; do
		read -r _ version <<<"$release"
		command=${command//\`/}
		if is_installed "$command" "$version"; then
			pattern=$(symptom "$finding")
			finds "${command% }" "$pattern" || missed+=("no seed has '$pattern':$command")
			count=$((count + 1))
		else
			echo "# not installed:$release" >&3
		fi
	done < <(grep '^| .* | `' "$top/man/guide/findings.md")
	((${#missed[@]} == 0)) || fail "$(printf '%s\n' "${missed[@]}")"
	((count)) || skip 'none of the releases is installed'
}

@test "beanstalkd loses a job in a crash between the unlink of a log and the next write" {
	[[ -x /usr/bin/beanstalkd && $(version_of /usr/bin/beanstalkd) == *1.12 ]] || skip 'beanstalkd 1.12 is not installed'
	for seed in {1..60}; do
		run "$top/tests/bench/published/beanstalkd" compaction /usr/bin --seeds "$seed" --shrink 0s --keep found
		[[ $output != *'lost write'*'after unlink n1/binlog.'+([0-9])', before write n1/binlog.'* ]] || return 0
	done
	fail 'no seed has lost a job at that crash point'
}

@test "three hosts pass 100 seeds of damage with both protocols, and every node serves again" {
	for node in raft-node paxos-node; do
		run -0 --separate-stderr faultline hosts-damage "$node" --seeds 1-100
		assert_output '100 seeds, none fails'
	done
}
