# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host sets $settings and $certs, and uses what is set here
# host-settings.sh: reads and checks the settings file and the certificates of faultline-host.

hosts_max=64 settings_bytes_max=1048576

# $place names the line that is being read.
wrong_line() { die 2 "$place: $*"; }

whole_number() {
	case $2 in '' | *[!0-9]* | ??????*) wrong_line "$1 '$2': must be a number from 1 to $3" ;; esac
	[ "$2" -ge 1 ] && [ "$2" -le "$3" ] || wrong_line "$1 '$2': must be a number from 1 to $3"
}

# Quotes any string as one word for sh.
quoted() {
	case $1 in *\'*) set -- "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;; esac
	printf "'%s'" "$1"
}

# split TEXT: sets $first to the first word, and $rest to what follows the spaces and tabs after it.
split() {
	IFS='	 ' read -r first rest <<.
$1
.
}

# Adds a host to $hosts, a space-separated list of NAME=ADDRESS.  Names and addresses cannot contain spaces.
add_host() {
	split "$1"
	check_name "$first" || wrong_line "host '$first': $wrong"
	[ -n "$rest" ] || wrong_line "host '$first': the address is missing"
	check_address "$rest" || wrong_line "host '$first': $wrong"
	case " $hosts " in
	*" $first=$rest "*) return ;;
	*" $first="*) wrong_line "host '$first' has another address above" ;;
	esac
	[ $((host_count += 1)) -le $hosts_max ] || wrong_line "host '$first': a cluster has at most $hosts_max hosts"
	hosts="$hosts $first=$rest"
}

# Warns of each host that has the address of an earlier one.  This is not an error, because a host that
# has left the cluster may still be listed.  No name is resolved.
warn_of_shared_addresses() {
	# shellcheck disable=SC2086  # one host per line
	printf '%s\n' $hosts | awk -F = '
		function ipv4_groups(text,    byte) {
			split(text, byte, ".")
			return sprintf("%x:%x", byte[1] * 256 + byte[2], byte[3] * 256 + byte[4])
		}
		# Returns a DNS name in lower case, or an IP address as eight groups without leading zeros.
		function normal(address,    group, groups, zeros, i) {
			address = tolower(address)
			if (address == "localhost") address = "127.0.0.1"
			if (address ~ /^[0-9.]*$/) address = "[::ffff:" address "]"
			if (!gsub(/\[|\]/, "", address)) return address
			if (match(address, /[0-9]*\.[0-9.]*$/))
				address = substr(address, 1, RSTART - 1) ipv4_groups(substr(address, RSTART))
			for (i = split(address, group, ":"); i <= 8; i++) zeros = zeros ":"
			sub(/::/, zeros ":", address)
			split(address, group, ":")
			for (i = 1; i <= 8; i++) {
				sub(/^0*/, "", group[i])
				groups = groups group[i] ":"
			}
			return groups
		}
		{ address = normal($2) }
		address in owner { print owner[address], $1, $2; next }
		{ owner[address] = $1 }' |
		while read -r earlier later shared; do
			say "$settings: hosts '$earlier' and '$later' have the same address, $shared:" \
				"all hosts use the same ports, so only one of them can be reached there"
		done
}

# check_size COMMAND...: calls the command with a message if the file is too large to be settings.
check_size() {
	[ ! -f "$settings" ] || [ "$(stat -L -c %s -- "$settings")" -le $settings_bytes_max ] ||
		"$@" "$settings: the file is larger than 1 MiB, which is the limit for settings"
}

# Adds one word to the node's command.  `--name value` means `--name=value`, so that the values can form a column.
add_option() {
	split "$1"
	case $first in
	*=*) ;;
	--?*) set -- "$first${rest:+=$rest}" ;;
	esac
	case $last_option:$1 in
	--metrics:*) metrics_file=$1 ;;
	"$last_option":--metrics=*) metrics_file=${1#*=} ;;
	esac
	last_option=$1
	node_options="$node_options $(quoted "$1")"
}

# set_literal KEY VALUE: applies a setting whose value is the whole rest of its line, because it may contain a #.
set_literal() {
	case $2 in
	*[\ \	]'#'*) warnings="$warnings$place: $1 '$2': the text from '#' on is part of the value: put a comment on its own line
" ;;
	esac
	case $1:$2 in
	option:*) add_option "$2" ;;
	data:/*) data=$2 ;;
	run:/*) run=$2 ;;
	backups:/*) backups=$2 ;;
	*) wrong_line "$1 '$2': must begin with /" ;;
	esac
}

# set_plain KEY VALUE: applies any other setting.  A comment may follow the value.
set_plain() {
	case $2 in *'#'*) set -- "$1" "$(printf ' %s\n' "$2" | sed 's/[[:blank:]][[:blank:]]*#.*//; s/^ //')" ;; esac
	case $1 in
	name)
		check_name "$2" || wrong_line "name '$2': $wrong"
		name=$2 ;;
	host) add_host "$2" ;;
	node)
		[ "$2" = raft-node ] || [ "$2" = paxos-node ] || wrong_line "node '$2': must be raft-node or paxos-node"
		node=$2 ;;
	join)
		[ -z "$2" ] || wrong_line "join takes no value"
		join=--join ;;
	network)
		[ "$2" = trusted ] || wrong_line "network '$2': must be 'trusted', or left out"
		trusted=trusted ;;
	listen)
		check_address "$2" || wrong_line "listen: $wrong"
		listen=$2 ;;
	clients-port) whole_number "$1" "$2" 65535 && clients_port=$2 ;;
	peers-port) whole_number "$1" "$2" 65535 && peers_port=$2 ;;
	redis-port) whole_number "$1" "$2" 65535 && redis_port=$2 redis_place=$place ;;
	http-port) whole_number "$1" "$2" 65535 && http_port=$2 http_place=$place ;;
	redis-scripts)
		[ "$2" = on ] || [ "$2" = off ] || wrong_line "redis-scripts '$2': must be on or off"
		redis_scripts=$2 ;;
	'(damaged)') wrong_line "the line is damaged: it contains a NUL byte, or cannot be read" ;;
	redis | kv-redis) wrong_line "unknown setting '$1': to run kv-redis, use a line such as 'redis-port 6379'" ;;
	keep) whole_number "$1" "$2" 10000 && keep=$2 ;;
	*) wrong_line "unknown setting '$1'" ;;
	esac
}

# Prints the settings file.  Accepts what editors write: UTF-16, a byte order mark, and CRLF or CR line ends.
# A line with a NUL or a read error is marked, because the lost text may have been `allow` lines.
settings_text() {
	case $(head -c 2 -- "$settings" | od -An -t x1) in
	' ff fe' | ' fe ff') iconv -f UTF-16 -t UTF-8 -- "$settings" || printf '\0' ;;
	*) cat -- "$settings" || printf '\0' ;;
	esac | LC_ALL=C sed '1s/^\xef\xbb\xbf//; s/\r$//; s/\r/\n/g; s/[^\n]*\x00[^\n]*/(damaged)/g'
}

apply_setting() {
	case $1 in
	option | data | run | backups) set_literal "$1" "$2" ;;
	allow) rights_place=${rights_place:-$place} rights="$rights$line_number $2
" ;;
	*) set_plain "$1" "$2" ;;
	esac
}

# read_variable SUFFIX: applies each line of FAULTLINE_SETTING_SUFFIX, and adds the setting to $replaced.
read_variable() {
	key=$(printf %s "$1" | tr 'A-Z_' 'a-z-')
	line_number=0
	while IFS='	 ' read -r value; do
		place=FAULTLINE_SETTING_$1:$((line_number += 1))
		case $key:$value in
		"$key": | "$key":'#'*) continue ;;
		join:yes) join=--join ;;
		join:no) ;;
		join:*) wrong_line "join '$value': must be yes or no" ;;
		*) apply_setting "$key" "$value" ;;
		esac
		replaced="$replaced$key "
	done <<.
$(printenv "FAULTLINE_SETTING_$1" | sed 's/\r$//; s/\r/\n/g')
.
}

read_environment() {
	replaced=' '
	case $faultline_environment in *FAULTLINE_SETTING_*) ;; *) return ;; esac
	for suffix in $(env | sed -n 's/^FAULTLINE_SETTING_\([A-Za-z0-9_]*\)=.*/\1/p'); do read_variable "$suffix"; done
	# The file's name belongs to the file's hosts.  Otherwise all replicas of an image would share that name.
	[ -z "$hosts" ] || replaced="${replaced}name "
}

read_file() {
	[ -f "$settings" ] && [ -r "$settings" ] || die 2 "cannot read the settings: '$settings' is missing or unreadable"
	line_number=0
	while IFS='	 ' read -r key value; do
		place=$settings:$((line_number += 1))
		case $key in '' | '#'*) continue ;; esac
		case $replaced in *" $key "*) continue ;; esac
		apply_setting "$key" "$value"
	done <<.
$(settings_text)
.
}

# Sets $name to the machine's name, with or without its domain, if the settings list it.
name_from_hostname() {
	hostname=$(uname -n)
	for candidate in "${hostname%%.*}" "$hostname"; do
		case $hosts in *" $candidate="*) name=$candidate ;; esac
	done
}

# Sets $own to the file with this host's key.  Hosts that share one directory have own-NAME.pem in place of own.pem.
find_own() {
	own=$certs/own.pem
	set -- "$certs"/own-*.pem
	[ -e "$own" ] || [ ! -e "$1" ] || own=$certs/own-$name.pem
}

# Sets a variable for each setting, and $warnings to the doubtful lines.  No value is ever evaluated.
read_settings() {
	name='' hosts='' node=raft-node join='' node_options='' trusted='' listen='' clients_port=7000 peers_port=7001 keep=14
	data=/var/lib/faultline backups=/var/backups/faultline warnings='' host_count=0
	redis_port='' redis_scripts='' http_port='' metrics_file='' last_option='' rights='' rights_place=''
	read_environment
	# The environment can replace the default file entirely.
	[ -n "$hosts" ] && [ "$settings" = /etc/faultline/host ] && [ ! -e "$settings" ] || read_file
	[ -n "$hosts" ] || die 2 "$settings: no host is listed: add a line such as 'host n1 10.0.0.1' for each host"
	[ -n "$name" ] || name_from_hostname
	find_own
}

address_of() {
	for host in $hosts; do [ "${host%%=*}" != "$1" ] || echo "${host#*=}"; done
}

# Reads the settings, and determines what a host needs but a client does not: its own name and listening address.
# Sets $mode to tls, trusted (plain TCP) or closed (no ports).
read_host() {
	run=/run/faultline
	read_settings
	[ -n "$name" ] || die 2 "$settings: this host has no name: add a line such as 'name n1'," \
		"or set FAULTLINE_SETTING_NAME"
	address=$(address_of "$name")
	[ -n "$address" ] || die 2 "$settings: this host has no address: add a line 'host $name ADDRESS'"
	# A host may resolve its own name to 127.0.1.1, so a host with a DNS name listens on all addresses.
	case $address in \[*) ;; *[!0-9.]*) : "${listen:=0.0.0.0}" ;; esac
	: "${listen:=$address}"
	mode=${trusted:-closed}
	[ ! -e "$own" ] && [ "$own" = "$certs/own.pem" ] || mode=tls
	[ "$mode$trusted" != tlstrusted ] ||
		die 2 "$settings: the network is trusted, but there are certificates in '$certs': remove one of the two"
	for host in $hosts; do
		for socket in "$run/control" "$run/to-${host%%=*}"; do
			[ ${#socket} -le 107 ] || die 2 "$settings: run: the socket's path '$socket' is longer than 107 bytes"
		done
	done
	[ "$mode" = closed ] || [ "$clients_port" -ne "$peers_port" ] || die 2 "$settings: clients-port and peers-port must differ"
}

# Prints the warnings, and runs the checks that need other programs: openssl for the certificate, the node for its
# options, and kv-redis.  If the certificate is outside its validity period, calls the command "$@" with a message.
check_host() {
	printf %s "$warnings" | while IFS= read -r warning; do say "$warning"; done
	warn_of_shared_addresses
	[ "$mode" != tls ] || { check_certificate hosts "$name" && check_dates hosts "$@"; }
	said=$(sh -c "$node$node_options --version" 2>&1) || die 2 "$settings: option: $(printf '%s\n' "$said" | head -n 1)"
	check_redis
	check_http
	check_rights
}

# verify ROLE OPTION...: verifies own.pem against the role's CA.  Fails and sets $invalid to a message if it is invalid.
verify() {
	authority=$certs/$1.pem
	shift
	said=$(openssl verify -CAfile "$authority" -untrusted "$own" "$@" "$own" 2>&1) && return
	said=$(printf '%s\n' "$said" | sed -n 's/^error [0-9]* at.*lookup: *//p; s/^Could not/could not/p' | head -n 1)
	case $said in
	'hostname mismatch') said="it was not issued to '$name'" ;;
	*issuer* | *signature*) said="it was not signed by the authority in '$authority'" ;;
	esac
	invalid="the certificate in '$own' is not valid here: $said"
	return 1
}

# check_certificate ROLE [NAME]: checks all but the dates in advance, because socat would report only a failed handshake.
check_certificate() {
	for program in socat openssl; do
		command -v $program >/dev/null || die 4 "cannot use TLS: $program is not installed"
	done
	for file in "$own" "$certs/hosts.pem" "$certs/clients.pem"; do
		[ -r "$file" ] || die 2 "cannot read '$file': it is missing or unreadable"
		read_certificate "$file" 2>/dev/null || die 2 "'$file' does not contain a certificate"
	done
	verify "$1" -no_check_time ${2:+-verify_hostname "$2"} || die 2 "$invalid"
	[ "$(openssl pkey -in "$own" -passin pass: -pubout 2>&1)" = "$(read_certificate "$own" -pubkey)" ] ||
		die 2 "'$own' does not contain the private key of its certificate"
}

# Prints the time at which own.pem expires, in seconds since 1970.
expiry() { date -d "$(read_certificate "$own" -enddate | cut -d = -f 2)" +%s; }

# check_dates ROLE COMMAND...: calls the command with a message if the certificate has expired or is not valid yet.
check_dates() {
	role=$1
	shift
	if ! verify "$role"; then
		"$@" "$invalid"
	elif [ "$(expiry)" -lt $(($(date +%s) + 30 * 86400)) ]; then
		say "the certificate in '$own' expires within 30 days: see faultline-certs(1)"
	fi
}
