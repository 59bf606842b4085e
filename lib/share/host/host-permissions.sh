#!/bin/sh
# host-permissions.sh: faultline.service runs this script as root before it starts or reloads, because files that were
# copied to /etc/faultline belong to root.  The group faultline may read the settings, but no private key: the group has a
# client's rights, and a host's key would give it a host's.
set -e

# PEM, also in UTF-16 or in an archive, or a binary file that starts as DER and PKCS #12 do.
may_contain_key() {
	tr -d '\0' <"$1" | LC_ALL=C grep -aq -e '-----BEGIN [A-Z0-9 ]*PRIVATE KEY' ||
		{ [ "$(od -An -N 1 -t x1 "$1")" = ' 30' ] && LC_ALL=C grep -aq "$(printf '[\001-\006]')" "$1"; }
}

# It compares only the last part of the path, which may be a link to the file.
is_own_key() {
	case ${1##*/} in own*.pem) return 0 ;; esac
	tr -d '\0\r' 2>/dev/null </etc/faultline/host |
		sed -n -E 's|^[[:blank:]]*certificate(-key)?[[:blank:]]+(.*/)?(.*[^[:blank:]])[[:blank:]]*$|\3|p' | grep -qxF -e "${1##*/}"
}

# The service gets its own key, and keeps any other key that it may have read through its group.
protect_key() {
	is_own_key "$1" || [ -n "$(find "$1" -perm /044)" ] || return 0
	chmod go= "$1"
	chown -h faultline "$1"
}

# The files come first, so that no directory is opened while a key in it is readable.
if [ $# = 0 ]; then
	find /etc/faultline/ -depth ! -type l -exec sh "$0" {} +
	exit
fi
for file; do
	if [ -f "$file" ] && may_contain_key "$file"; then
		protect_key "$file"
	else
		chgrp -h faultline "$file"
		chmod u=rwX,g=rX,o= "$file"
	fi
done
