# shellcheck shell=bash
# command: what `faultline` does when it is run as a command instead of being loaded by bats.
#
# Without arguments it prints the path of faultline.bash, as in `ln -s "$(faultline)" test/faultline.bash`.
# If stdout is a terminal, it lists the tools instead.

faultline_help() {
	cat <<-'.'
	usage: faultline help [TOOL | EXAMPLE | crash-test]
	       faultline -h | --help | --version
	       faultline crash-test ...
	       faultline EXAMPLE ...
	Unix tools for Raft and Paxos replication, consistent hashing and deterministic
	fault injection.  Each tool is a separate program:

	  raft-node    run one node of a key-value store replicated with Raft
	  paxos-node   run the same store with Paxos, plus leaderless registers
	  kv           read and write keys, hold locks and manage the cluster
	  kv-redis     serve the store to Redis clients in any language
	  netfault     start nodes, route their messages and inject faults
	  simtime      run any program deterministically in virtual time
	  spacetime    draw a netfault trace as a space-time diagram, or play it
	  kvload       simulate concurrent clients, measure latency, record a history
	  lincheck     check that a history is linearizable
	  hashring     map keys to nodes by consistent hashing

	  faultline-certs, faultline-host    deploy a cluster with mutual TLS

	Is a program's data safe in a power failure?  See faultline-crash-test(1):

	  faultline crash-test --setup COMMAND --check COMMAND -- PROGRAM ...

	Example systems, as scripts to run and read (see faultline-examples(7)):

	  faultline cache        memcached servers sharded by consistent hashing
	  faultline database     a sharded store that can add and remove shards
	  faultline filestore    a file store that keeps three copies of each file
	  faultline sql          replicated SQLite

	Each has the commands start, servers, crash, restart and stop, and a manual page
	such as faultline-cache(7).

	Recipes that test real servers under faults, with the argument safe or unsafe:

	  faultline hosts-redis | hosts-sentinel | hosts-etcd | hosts-postgres
	  faultline hosts-postgres-txn

	The faults of hosts-sentinel, applied to kv-redis:

	  faultline hosts-kv-redis raft-node | paxos-node

	A Redis lock under faults, on Sentinel or kv-redis (see the guide clients.md):

	  faultline hosts-lock sentinel | raft-node | paxos-node

	Ordered streams, such as watches:

	  faultline hosts-etcd-watch ETCD
	  faultline hosts-nats NATS
	  faultline hosts-kv-watch raft-node | paxos-node

	Damaged files on one server of three:

	  faultline hosts-damage etcd | nats-server | raft-node | paxos-node

	Several processes on one SQLite database in WAL mode:

	  faultline hosts-sqlite [SQLITE]

	Clusters made of standard tools (see faultline-examples(7)):

	  faultline pipes-fifo | pipes-socat | pipes-shards

	Each tool has -h, --help and a manual page.  faultline(7) helps you choose.
	To test your own program with bats, see faultline-bats(7) ('load faultline').
	.
}

# Prints one screen.  The list of tools comes from faultline_help.
faultline_help_briefly() {
	cat <<-'.' || return
	usage: faultline help [NAME] | crash-test ... | EXAMPLE ...
	Unix tools for Raft and Paxos replication, consistent hashing and deterministic
	fault injection.  Each tool below is a separate program.  Start with 'kv -h'.

	Examples:
	  $ faultline crash-test --setup 'echo old >f' --check 'grep -qE "old|new" f' \
	    -- sh -c 'echo new >t; mv t f'  # fails, and names the missing fsync
	  $ faultline help sql  # explain an example system, a replicated SQLite
	  $ faultline help kv join  # show how to add a node to a cluster

	Main commands:
	.
	faultline_help | sed -n '/^  raft-node /,/^  hashring /p' || return
	printf '\n%s\n' 'More: faultline --help, man faultline'
}

# faultline_help_on FILE NAME [WORD...]: runs the --help of a tool, an example or crash-test.
faultline_help_on() {
	local bin=${1%/*}/../../bin name=${2##*/} program
	for program in "$bin/$name" "$bin/faultline-$name"; do
		[ ! -f "$program" ] || exec "$program" --help "${@:3}"
	done
	faultline_command "$1" "$2" --help
}

# faultline_refuse WHY
faultline_refuse() {
	printf "faultline: %s\nTry 'faultline --help'.\n" "$1" >&2
	return 2
}

# faultline_command FILE [WORD...]: FILE is faultline.bash.
faultline_command() {
	local bin=${1%/*}/../../bin
	# As process 1 of a container, the script needs an init: see lib/base/os/init.h.
	[ $$ != 1 ] || FAULTLINE_INIT=1 exec "$bin/kv" "$@"
	case ${2-} in
	'') if [ -t 1 ]; then faultline_help >&2 && return 2; else echo "$1"; fi ;;
	-h) faultline_help_briefly || return 4 ;;
	--help) faultline_help || return 4 ;;
	help) if [[ ${3-} == @(|help|-*) ]]; then faultline_help || return 4; else faultline_help_on "$1" "${@:3}"; fi ;;
	start | up | run | serve) faultline_refuse "there is no '$2': 'kv -h' shows how to start a cluster" ;;
	version) faultline_refuse "there is no '$2': use --version" ;;
	-V | --version) "$bin/kv" --version | sed 's/^kv/faultline/' ;;
	crash-test) PATH=$PATH:$(CDPATH='' cd "$bin" && pwd) exec -a 'faultline crash-test' "$bin/netfault" "${@:3}" ;;
	-*) faultline_refuse "unknown option '$2'" ;;
	*) if [ -x "${1%/*}/examples/${2##*/}" ]; then
			[ "${*:3}" != -h ] || set -- "$1" "$2" --help
			PATH=$(cd "$bin" && pwd):$PATH exec "${1%/*}/examples/${2##*/}" "${@:3}"
		elif [ -x "$bin/${2##*/}" ]; then
			faultline_refuse "'$2' is a separate program: run it without 'faultline'"
		else
			faultline_refuse "there is no '$2'"
		fi ;;
	esac
}
