#!/usr/bin/env bats
# What becomes of the service, in this order, under a systemd of its own and without a network.  The packages are installed, and lie
# beside this file.

bats_require_minimum_version 1.5.0
export FAULTLINE_SERVER=unix:/run/faultline/clients HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive

setup() {
	cd "$BATS_FILE_TMPDIR" || return
}

@test "the units are well-formed and hardened, and nothing starts before there are settings" {
	systemd-analyze verify faultline.service faultline-backup.service faultline-backup.timer 2>&1 | tee said
	[ ! -s said ]
	systemd-analyze security --threshold=30 faultline.service
	run ! systemctl is-enabled faultline.service faultline-backup.timer
	systemctl start faultline
	run ! systemctl is-active faultline
}

@test "with settings and certificates it serves, here and at its port" {
	faultline-certs host n1=127.0.0.1
	faultline-certs client alice
	cp -r cluster/hosts/n1/. /etc/faultline/
	systemctl enable --now faultline
	kv put greeting 'hello, world'
	[ "$(faultline-host -f cluster/clients/alice/host connect kv --timeout 60s get greeting)" = 'hello, world' ]
	systemctl start faultline-backup
	[ "$(find /var/backups/faultline -name 'n1-*' | wc -l)" = 1 ]
}

@test "with redis-port, kv-redis isolates itself within the unit's restrictions, and runs a script over TLS" {
	certs=cluster/clients/alice/certs
	echo 'redis-port 6379' >>/etc/faultline/host
	systemctl restart faultline
	systemctl reload faultline
	printf '%s\n' "EVAL \"return redis.call('get', 'greeting')\" 0" QUIT |
		socat -t 60 - "OPENSSL:127.0.0.1:6379,cert=$certs/own.pem,cafile=$certs/hosts.pem,shut-none,retry=60" | grep 'hello, world'
}

@test "an upgrade leaves the service running, and the next start has its data" {
	pid=$(systemctl show -P MainPID faultline)
	dpkg-deb -R "$BATS_TEST_DIRNAME"/faultline_*.deb newer
	sed -i 's/^Version: .*/&+1/' newer/DEBIAN/control
	dpkg-deb -b newer faultline-newer.deb
	apt-get install -q -y "$PWD/faultline-newer.deb"
	[ "$(systemctl show -P MainPID faultline)" = "$pid" ]
	systemctl restart faultline
	[ "$(systemctl show -P MainPID faultline)" != "$pid" ]
	[ "$(kv get greeting)" = 'hello, world' ]
}

@test "removed, it ends and leaves settings and data; purged, the data alone" {
	dpkg -L faultline libfaultline-dev | while IFS= read -r file; do [ -d "$file" ] || printf '%s\n' "$file"; done >files
	[ -s files ]
	apt-get remove -q -y faultline libfaultline-dev
	run ! systemctl is-active faultline
	[ -s /etc/faultline/host ]
	while IFS= read -r file; do [ ! -e "$file" ]; done <files
	apt-get purge -q -y faultline | tee said
	grep "faultline: '/var/lib/faultline' has data and stays" said
	[ -d /var/lib/faultline/n1 ]
	run find /etc /run /usr /var/backups /var/lib -name '*faultline*'
	[ "$output" = $'/var/backups/faultline\n/var/lib/faultline' ]
}
