# shellcheck shell=bash
# hosts: machines with a network between them, out of namespaces, and the commands of faultline-hosts(7) on them.
#
# Each has its own processes, files and network, and all of that ends with its first process; nothing is left on this machine.
# The administrator's machine is the switch as well: its port n1 leads to the host n1.
#
# A host normally has this machine's files, and stand-ins for apt and systemctl. If HOSTS_ROOT names a bare Debian with the package
# in /root, each host boots a copy of it under systemd instead.

here=${BASH_SOURCE[0]%/*}/hosts
page=$here/../../../man/man7/faultline-hosts.7
guide=$here/../../../man/guide/operations.md

# The first process of a host, as seen from here.
first_of() { cat "$BATS_FILE_TMPDIR/hosts/$1.pid"; }

child_of() { awk '{ print $1 }' "/proc/$1/task/$1/children"; }

# The process whose namespaces a command enters. systemd is the child of systemd-nspawn.
init_of() {
	if [ -n "${HOSTS_ROOT-}" ]; then child_of "$(child_of "$(first_of "$1")")"; else first_of "$1"; fi
}

# Prints the cgroups in which each systemd gets one of its own: a directory for each hierarchy that systemd uses.
cgroups() {
	local type mount
	findmnt -n -r -t cgroup,cgroup2 -o FSTYPE,TARGET | while read -r type mount; do
		case $type:$mount in
		cgroup2:*) echo "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)" ;;
		*/systemd) echo "$mount$(sed -n 's/.*:name=systemd://p' /proc/self/cgroup)" ;;
		esac
	done | sed "s|\$|/hosts-${BATS_RUN_TMPDIR##*-}|"
}

wait_for_systemd() {
	local end=$((SECONDS + 300))
	until [[ $(on "$1" 'systemctl is-system-running' 2>&1) =~ ^(running|degraded)$ ]]; do
		((SECONDS < end)) || { cat "$BATS_FILE_TMPDIR/hosts/$1.log" >&2 && return 1; }
		sleep 0.5
	done
}

host_reboot() {
	local init
	init=$(init_of "$1")
	on "$1" 'systemctl reboot' || true
	while [ -e "/proc/$init" ]; do sleep 0.1; done
	wait_for_systemd "$1"
}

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
	local dir=$BATS_FILE_TMPDIR/hosts holder cgroup own=() first=''
	mkdir -p "$dir/$1"
	for cgroup in ${HOSTS_ROOT:+$(cgroups)}; do mkdir -p "$cgroup/$1" && own+=("$cgroup/$1"); done
	{
		for cgroup in "${own[@]}"; do echo 0 >"$cgroup/cgroup.procs"; done
		exec unshare --net --mount-proc --pid --uts --fork --kill-child "$here/boot" "$dir" "$1" "$2"
	} </dev/null >"$dir/$1.log" 2>&1 3>&- &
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
	[ -z "${HOSTS_ROOT-}" ] || wait_for_systemd "$1"
}

# Creates the key for ssh and, for the stand-in of apt, a package with the tools of this build.
hosts_prepare() {
	local dir=$BATS_FILE_TMPDIR/hosts bin=${FAULTLINE_BIN:-$here/../../../build/bin}
	mkdir -p "$dir/package"
	ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
	[ -z "${HOSTS_ROOT-}" ] || return 0
	cp -r "$bin" "$dir/package/bin"
	cp -r "$bin/../share" "$dir/package/share"
	cp -r "$here/../../../cmd/faultline-host" "$dir/package/host"
	cp "$here/apt" "$here/systemctl" "$dir/package"
}

# on HOST COMMAND: as root there. The client alice and the host `monitor` are on the administrator's machine.
on() {
	local as=() host=${1/alice/admin}
	[ "$1" != alice ] || as=(runuser -u alice --)
	nsenter -t "$(init_of "${host/monitor/admin}")" -a -r -w env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "${as[@]}" sh -c "cd ~$([ "$1" = alice ] && echo alice); $2" 3>&-
}

# do_as_said HOST COMMAND OUTPUT: it succeeds, and prints the OUTPUT if the page has any.
do_as_said() {
	local printed
	echo "$1: $2"
	printed=$(on "$1" "$2") || fail "status $?: $printed"
	[ -z "$3" ] || assert_equal "$printed" "$3"
}

# follow SECTION: runs the commands after the prompts n1#, admin$ and so on, which it reads from standard input.
follow() {
	local line host='' command='' output=''
	while IFS= read -r line; do
		if [[ $line =~ ^([a-z0-9]+)[#$]\ (.*) ]]; then
			[ -z "$host" ] || do_as_said "$host" "$command" "$output" </dev/null
			host=${BASH_REMATCH[1]} command=${BASH_REMATCH[2]} output=
		elif [[ $line == '    '* || $line == EOF ]]; then           # the command continues
			command+=$'\n'$line
		else
			output+=${output:+$'\n'}$line
		fi
	done
	[ -n "$host" ] || fail "there are no commands in '$1'"
	do_as_said "$host" "$command" "$output" </dev/null
}

# as_the_page_says SECTION: follows a section of faultline-hosts(7).
as_the_page_says() {
	follow "$1" < <(awk -v section=".Ss $1" '/^\.S[sh]/ { here = $0 == section } /^\.Ed/ { shown = 0 } here && shown; /^\.Bd/ { shown = 1 }' "$page" |
		sed "s/\\\\-/-/g; s/\\\\(aq/'/g; s/\\\\e/\\\\/g")
}

# as_the_guide_says SECTION: follows a section of the operations guide.
as_the_guide_says() {
	follow "$1" < <(awk -v section="$1" 'sub(/^#+ /, "") { here = $0 == section } here && sub(/^    /, "")' "$guide")
}

hosts_end() {
	local pid cgroup
	for pid in "$BATS_FILE_TMPDIR"/hosts/*.pid; do [ ! -e "$pid" ] || kill -KILL "$(cat "$pid")"; done
	for cgroup in ${HOSTS_ROOT:+$(cgroups)}; do
		while [ -d "$cgroup" ] && ! find "$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
	done
}
