# For tests that are scripts in virtual time.  NODE names the tool that the nodes are.

load ../node/node.bash

setup() {
	[ -z "${SAN:-}" ] || skip "simtime cannot trace programs with sanitizers"
	node_setup
	export FAULTLINE_SERVER=unix:net
}

# in_virtual_time [ARGUMENT...] <SCRIPT: the script stops at the first command that fails. It can call `eventually`, and `fail`.
in_virtual_time() {
	{
		echo "patience=${patience:?}"
		declare -f eventually
		echo 'fail() { echo "$*" >&2; exit 1; }'
		cat
	} >script
	timeout 800 simtime --seed "${seed:-1}" -- bash -e script "$@" </dev/null 3>&-
}

# with_cluster [NETFAULT-ARGUMENT...] <SCRIPT: as in_virtual_time, once the cluster has a leader.
with_cluster() {
	(($#)) || set -- -n 3 -- "$NODE" --volatile
	{
		echo 'netfault --listen unix:net "$@" 2>log </dev/null &'
		echo 'kv -t 60s wait leader'
		cat
	} | in_virtual_time "$@"
}
