# shellcheck shell=bash
# A cluster in which one replica has another state.  Load start.bash too.

# with_wrong_replica [NODE-OPTION...] <SCRIPT: runs it once n1 leads, and the balance is 100 at n2 and 250 elsewhere.
with_wrong_replica() {
	OPTIONS="$*" script < <(
		cat <<-'.'
			cluster=(-n 3 -- $NODE --data {id} $OPTIONS)
			start "${cluster[@]}"
			kv -t 60s put balance 100 && kv wait caught-up && kv --to n2 snapshot
			old=$(grep -h '"balance"' n2/*.snapshot)
			kv put balance 250 && kv wait caught-up && for id in n1 n2 n3; do kv --to $id snapshot; done
			stop
			sed -i "s/.*\"balance\".*/$old/" n2/*.snapshot && rm n2/manifest
			start "${cluster[@]}"
			kv transfer n1 && kv wait caught-up
		.
		cat
	)
}
