#!/bin/sh
# host-permissions.sh: faultline.service runs this script as root before it starts or reloads, because files that were
# copied to /etc/faultline belong to root.  The group faultline may read the settings, but gains access to no private key:
# the group has a client's rights, and a host's key would give it a host's.
set -e

# PEM, also in UTF-16 or in an archive; PEM in base64, as in a Secret; and the output of `openssl pkey -text`.
key_pattern='-----BEGIN [A-Z0-9 ]*PRIVATE KEY|UFJJVkFURSBLRV|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW|Private-Key:'

# DER and PKCS #12 start with the byte 0x30, and are binary.
may_contain_key() {
	{ cat "$1"; gzip -cd <"$1" || :; } 2>/dev/null | tr -d '\0' | LC_ALL=C grep -aqE -e "$key_pattern" ||
		{ [ "$(od -An -N 1 -t x1 "$1")" = ' 30' ] && LC_ALL=C grep -aq "$(printf '[\001-\006]')" "$1"; }
}

may_await_key() {
	case ${1##*/} in *key* | *.pem) [ ! -s "$1" ] ;; *) false ;; esac
}

# Prints the TLS files that the host reads.  Each may be a link.
tls_files() {
	printf '%s\n' /etc/faultline/certs/own*.pem /etc/faultline/certs/hosts.pem /etc/faultline/certs/clients.pem
	tr -d '\0\r' 2>/dev/null </etc/faultline/host | LC_ALL=C sed -n -E '
		s/[[:blank:]]+$//; t trimmed
		:trimmed
		s/^[[:blank:]]*(certificate|certificate-key|hosts-authority|clients-authority)[[:blank:]]+//; T
		s|^[^/]|/etc/faultline/&|; p'
}

is_of_host() {
	case ${1##*/} in own.pem* | own-*.pem*) return 0 ;; esac
	tls_files | xargs -d '\n' readlink -f -- | grep -qxF -e "$(readlink -f -- "$1")"
}

# Only the user faultline may read the host's keys.  Any other key that everyone may read is restricted to the group.
protect_key() {
	if is_of_host "$1"; then
		chmod go= "$1"
		chown -h faultline "$1"
	elif [ -n "$(find "$1" -perm -004)" ]; then
		chgrp -h faultline "$1"
		chmod g-w,o= "$1"
	fi
}

# The files come first, so that no directory is opened while a key in it is readable.
if [ $# = 0 ]; then
	find /etc/faultline/ -depth ! -type l -exec sh "$0" {} +
	exit
fi
for file; do
	if [ -f "$file" ] && may_await_key "$file"; then
		continue
	elif [ -f "$file" ] && may_contain_key "$file"; then
		protect_key "$file"
	else
		chgrp -h faultline "$file"
		chmod u=rwX,g=rX,o= "$file"
	fi
done
