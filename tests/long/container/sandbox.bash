# shellcheck shell=bash disable=SC2034  # the files that source this one use $cache
# A private podman for the container tests.  It has its own storage and configuration, and its own mount and process namespaces.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/faultline/container

# Prints the reason why this machine cannot run the tests, if there is one.
sandbox_obstacle() {
	if [ "$(id -u)" != 0 ]; then
		echo 'the container tests need root'
	elif ! command -v apt-get >/dev/null; then
		echo 'the container tests need apt'
	elif ! unshare --mount --net --pid --fork true 2>/dev/null; then
		echo 'the container tests need namespaces'
	fi
}

# runc, the low limits and chroot isolation also work on a machine with hybrid cgroups and without CAP_SYS_RESOURCE.
sandbox_configure() {
	export CONTAINERS_CONF=$sandbox/containers.conf CONTAINERS_STORAGE_CONF=$sandbox/storage.conf BUILDAH_ISOLATION=chroot
	export DOCKER_HOST=unix://$sandbox/podman.sock DOCKER_CONFIG=$sandbox
	unset CONTAINER_HOST CONTAINER_CONNECTION DOCKER_CONTEXT
	echo {} >"$DOCKER_CONFIG/config.json"
	cat >"$CONTAINERS_CONF" <<-EOF
		[containers]
		default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
		log_driver = "k8s-file"
		[engine]
		runtime = "runc"
		cgroup_manager = "cgroupfs"
		events_logger = "file"
		[network]
		network_backend = "netavark"
		network_config_dir = "$sandbox/networks"
	EOF
	cat >"$CONTAINERS_STORAGE_CONF" <<-EOF
		[storage]
		driver = "overlay"
		graphroot = "$sandbox/storage"
		runroot = "/run/containers/storage"
	EOF
}

# sandbox_start [--net]: with --net, the sandbox has a network of its own without a route to the machine.
sandbox_start() {
	sandbox=$(mktemp -d)
	sandbox_configure
	# /etc/resolv.conf may be a link into /run.
	# shellcheck disable=SC2016 # the inner shell expands it
	unshare "$@" --mount-proc --pid --fork --kill-child sh -ec '
		resolver=$(readlink -f /etc/resolv.conf)
		cp "$resolver" "$0/resolv.conf"
		mount -t tmpfs tmpfs /run
		mount -t tmpfs tmpfs /dev/shm
		[ -e "$resolver" ] || install -D "$0/resolv.conf" "$resolver"
		touch "$0/ready"
		exec catatonit -P' "$sandbox" </dev/null >/dev/null 3>&- 9>&- &
	until [ -e "$sandbox/ready" ]; do
		kill -0 $! || return
		sleep 0.05
	done
	sandbox_pid=$(pgrep -P $!)
	export sandbox sandbox_pid
	[ $# = 0 ] || inside ip link set lo up
}

# The kernel kills all processes of the sandbox when its first process exits.
sandbox_stop() {
	[ -n "${sandbox_pid:-}" ] || return 0
	podman pod rm --all --force --time 0 >/dev/null || true
	podman rm --all --force --time 0 >/dev/null || true
	kill "$sandbox_pid" || true
	while [ -e "/proc/$sandbox_pid" ]; do sleep 0.05; done
	rm -rf "$sandbox"
}

inside() { nsenter --target "$sandbox_pid" --mount --net --pid env --chdir="$PWD" "$@" 3>&-; }

podman() { inside podman "$@"; }
