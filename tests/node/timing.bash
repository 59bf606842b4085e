# For tests that are scripts in virtual time.  NODE names the tool that the nodes are.

load ../node/node.bash

setup() {
	[ -z "${SAN:-}" ] || skip "simtime cannot trace programs with sanitizers"
	node_setup
	command -v simtime >/dev/null || skip "this machine has no simtime"
	export FAULTLINE_SERVER=unix:net
}

# with_cluster [NETFAULT-ARGUMENT...] <SCRIPT: the script stops at the first command that fails.
with_cluster() {
	(($#)) || set -- -n 3 -- "$NODE" --volatile
	{
		echo 'netfault --listen unix:net "$@" 2>log </dev/null &'
		echo 'kv -t 60s wait leader'
		cat
	} >script
	timeout 800 simtime --seed "${seed:-1}" -- bash -e script "$@" </dev/null 3>&-
}
