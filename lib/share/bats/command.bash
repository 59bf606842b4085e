# shellcheck shell=bash
# command: what `faultline` does when it is called and not loaded.
#
# In a script it says where faultline.bash is, as in `ln -s "$(faultline)" test/faultline.bash`; to people it says what there is.

faultline_help() {
	cat <<-'.'
	usage: faultline --help | --version
	       faultline EXAMPLE ...
	Fault tolerance as small Unix utilities.  Each is a program of its own:

	  raft-node    a member of a replicated store, by Raft
	  paxos-node   the same by Paxos, and values that are decided without a leader
	  kv           read and change the keys of the store, and manage its nodes
	  netfault     run nodes and be the network between them, with faults
  simtime      run any program in virtual time, the same again for a seed
	  spacetime    draw what happened on that network
	  kvload       send the requests of many clients, and measure the answers
	  lincheck     check whether these answers are possible
	  hashring     print which node owns each key

	  faultline-certs, faultline-host    run a cluster over several hosts

	What can be made of them, as scripts to run and to read (faultline-examples(7)):

	  faultline cache        memcached servers behind one ring
	  faultline database     keys over several groups of nodes, which come and go
	  faultline filestore    files in three copies, on hosts that may be lost
	  faultline sql          SQLite, replicated

	Each has --help and a manual page; faultline(7) says which one you need.
	For tests in bats write 'load faultline': see faultline-bats(7).
	.
}

# faultline_refuse WHY
faultline_refuse() {
	printf "faultline: %s\nTry 'faultline --help'.\n" "$1" >&2
	return 2
}

# faultline_command FILE [WORD...]: FILE is faultline.bash.
faultline_command() {
	local bin=${1%/*}/../../bin
	case ${2-} in
	'') if [ -t 1 ]; then faultline_help >&2 && return 2; else echo "$1"; fi ;;
	-h | --help) faultline_help || return 4 ;;
	-V | --version) "$bin/kv" --version | sed 's/^kv/faultline/' ;;
	-*) faultline_refuse "unknown option '$2'" ;;
	*) if [ -x "${1%/*}/examples/${2##*/}" ]; then
			PATH=$(cd "$bin" && pwd):$PATH exec "${1%/*}/examples/${2##*/}" "${@:3}"
		elif [ -x "$bin/${2##*/}" ]; then
			faultline_refuse "'$2' is a program of its own: call it without 'faultline'"
		else
			faultline_refuse "there is no '$2'"
		fi ;;
	esac
}
