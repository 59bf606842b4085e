# shellcheck shell=bash
# hosts: machines with a network between them, out of namespaces, and the commands of faultline-hosts(7) on them.
#
# Each has its own processes, files and network, and all of that ends with its first process; nothing is left on this machine.
# The administrator's machine is the switch as well: its port n1 leads to the host n1.

here=$BATS_TEST_DIRNAME/hosts
page=$BATS_TEST_DIRNAME/../../man/man7/faultline-hosts.7

# The first process of a host, as seen from here.
first_of() { cat "$BATS_FILE_TMPDIR/hosts/$1.pid"; }

# Why this machine cannot have them, if so.
hosts_missing() {
	[ "$(id -u)" = 0 ] || { echo "namespaces need root" && return; }
	for program in unshare nsenter ip socat openssl sshd scp setpriv; do
		command -v $program >/dev/null || [ -x /usr/sbin/$program ] || { echo "no $program" && return; }
	done
	unshare --net --mount --pid --uts --fork true 2>/dev/null || { echo "no namespaces" && return; }
	mkdir -p "$BATS_FILE_TMPDIR/try"
	# shellcheck disable=SC2016  # for the sh that is started
	unshare --mount sh -c 'mount -t tmpfs tmpfs "$1" && cd "$1" && mkdir a b c &&
		mount -t overlay overlay -o "lowerdir=/,upperdir=$1/a,workdir=$1/b" c' sh "$BATS_FILE_TMPDIR/try" 2>/dev/null || echo "no overlays"
}

# host_boot NAME ADDRESS
host_boot() {
	local dir=$BATS_FILE_TMPDIR/hosts holder first=''
	mkdir -p "$dir/$1"
	unshare --net --mount --pid --uts --fork --kill-child "$here/boot" "$dir" "$1" "$2" </dev/null >"$dir/$1.log" 2>&1 3>&- &
	holder=$!
	until read -r first <"/proc/$holder/task/$holder/children" || [ -n "$first" ]; do sleep 0.02; done       # it has no newline
	echo "$first" >"$dir/$1.pid"
	if [ "$1" = admin ]; then
		nsenter -t "$first" -n sh -c 'ip link add eth0 type bridge'
	else
		nsenter -t "$first" -n ip link add eth0 type veth peer name "$1" netns "$(first_of admin)"
		nsenter -t "$(first_of admin)" -n ip link set "$1" master eth0 up
	fi
	until nsenter -t "$first" -m test -e "$dir/$1/ready"; do
		kill -0 "$holder" || { cat "$dir/$1.log" >&2 && return 1; }
		sleep 0.05
	done
}

# hosts_prepare BIN: what can be installed there are the tools of this folder.
hosts_prepare() {
	local dir=$BATS_FILE_TMPDIR/hosts
	mkdir -p "$dir/package"
	cp -r "$1" "$dir/package/bin"
	cp -r "$1/../share" "$dir/package/share"
	cp -r "$BATS_TEST_DIRNAME/../../lib/share/host" "$dir/package/host"
	cp "$here/apt" "$here/systemctl" "$dir/package"
	ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
}

# on HOST COMMAND: as root there; alice has a place on the administrator's machine.
on() {
	local as=()
	[ "$1" != alice ] || as=(runuser -u alice --)
	nsenter -t "$(first_of "${1/alice/admin}")" -a -r -w env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		LC_ALL=C.UTF-8 "${as[@]}" sh -c "cd ~$([ "$1" = alice ] && echo alice); $2" 3>&-
}

# do_as_said HOST COMMAND OUTPUT: it succeeds, and prints the OUTPUT if the page has any.
do_as_said() {
	local printed
	echo "$1: $2"
	printed=$(on "$1" "$2") || fail "status $?: $printed"
	[ -z "$3" ] || assert_equal "$printed" "$3"
}

# as_the_page_says SECTION: does there what faultline-hosts(7) has behind the prompts n1#, admin$ and alice$.
as_the_page_says() {
	local line host='' command='' output=''
	while IFS= read -r line; do
		if [[ $line =~ ^([a-z0-9]+)[#$]\ (.*) ]]; then
			[ -z "$host" ] || do_as_said "$host" "$command" "$output" </dev/null
			host=${BASH_REMATCH[1]} command=${BASH_REMATCH[2]} output=
		elif [[ $line == '    '* ]]; then           # the command goes on
			command+=$'\n'$line
		else
			output+=${output:+$'\n'}$line
		fi
	done < <(awk -v section=".Ss $1" '/^\.S[sh]/ { here = $0 == section } /^\.Ed/ { shown = 0 } here && shown; /^\.Bd/ { shown = 1 }' "$page" |
		sed "s/\\\\-/-/g; s/\\\\(aq/'/g; s/\\\\e/\\\\/g")
	[ -n "$host" ] || fail "the page has no commands in '$1'"
	do_as_said "$host" "$command" "$output" </dev/null
}

hosts_end() {
	local pid
	for pid in "$BATS_FILE_TMPDIR"/hosts/*.pid; do [ ! -e "$pid" ] || kill -KILL "$(cat "$pid")"; done
}
