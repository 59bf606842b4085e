# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host sets $settings and $certs, and uses what is set here
# host-settings.sh: reads and checks the settings file of faultline-host.

hosts_max=64 settings_bytes_max=1048576

# $place names the line that is being read, and $line is its text.
wrong_line() {
	hidden=$(printf '%s\n' "$line" | sed 's/[[:blank:]]#.*//' | find_invisible | cut -f 1)
	die 2 "$place: $*${hidden:+; the line contains the invisible character $hidden}"
}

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

# check_size COMMAND...: calls the command with a message if the file is too large to be settings.
check_size() {
	[ ! -f "$settings" ] || [ "$(stat -L -c %s -- "$settings")" -le $settings_bytes_max ] ||
		"$@" "$settings: the file is larger than 1 MiB, which is the limit for settings"
}

# without_comment PATH: prints the path without a trailing comment.  A # after a blank starts a comment, unless a file or
# directory has that # in its name.
without_comment() {
	while :; do
		before=${1%[[:blank:]]#*}
		after=${1#"$before"}
		[ -n "$after" ] && [ ! -e "$before${after%%/*}" ] && [ ! -L "$before${after%%/*}" ] || break
		set -- "${before%"${before##*[![:blank:]]}"}"
	done
	printf '%s\n' "$1"
}

# set_directory KEY VALUE
set_directory() {
	case $2 in *'#'*) set -- "$1" "$(without_comment "$2")" ;; esac
	case $1:$2 in
	data:/*) data=$2 ;;
	run:/*) run=$2 ;;
	backups:/*) backups=$2 ;;
	*) wrong_line "$1 '$2': must begin with /" ;;
	esac
}

set_join() {
	case $origin:$1 in
	file: | FAULTLINE_*:yes) join=--join ;;
	file:*) wrong_line "join takes no value" ;;
	*:no) ;;
	*) wrong_line "join '$1': must be yes or no" ;;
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
	join) set_join "$2" ;;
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

# Each function below prints settings as `ORIGIN NUMBER KEY VALUE`, one per line.  ORIGIN is `file` or a variable's name.
# The shell copies a string to append to it, so only awk collects the settings that may be repeated without limit.

variable_lines() {
	case $faultline_environment in *FAULTLINE_SETTING_*) ;; *) return ;; esac
	for variable in $(env | sed -n 's/^\(FAULTLINE_SETTING_[A-Za-z0-9_]\{1,\}\)=.*/\1/p'); do
		printenv "$variable" | LC_ALL=C sed 's/\r$//; s/\r/\n/g' | LC_ALL=C awk -v variable="$variable" '
			BEGIN { key = tolower(substr(variable, length("FAULTLINE_SETTING_") + 1)); gsub(/_/, "-", key) }
			!/^[ \t]*(#|$)/ { sub(/^[ \t]*/, ""); print variable, NR, key, $0 }'
	done
}

# Omits the settings that $replaced lists.
file_lines() {
	settings_text | LC_ALL=C awk -v replaced="$replaced" '
		!/^[ \t]*(#|$)/ && !index(replaced, " " $1 " ") { print "file", NR, $0 }'
}

# lines_of KEY...: prints the lines of these settings, with single spaces before the value and none after it.
lines_of() {
	printf '%s\n' "$setting_lines" | LC_ALL=C awk -v keys=" $* " 'index(keys, " " $3 " ") {
		start = $1 " " $2 " " $3 " "
		sub(/^[^ ]+ [^ ]+[ \t]+[^ \t]+[ \t]*/, "")
		sub(/[ \t]+$/, "")
		print start $0
	}'
}

# Sets $place for messages, from $origin and $line_number.
set_place() {
	if [ "$origin" = file ]; then place=$settings:$line_number; else place=$origin:$line_number; fi
}

is_replaced() { case $replaced in *" $1 "*) ;; *) return 1 ;; esac; }

# Sets $setting_lines to the lines of the variables, followed by those of the file that no variable replaces.
read_lines() {
	setting_lines=$(variable_lines)
	replaced=" $(printf %s "$setting_lines" | awk '!seen[$3]++ { printf "%s ", $3 }')"
	if is_replaced host; then
		# The environment can replace the default file entirely.
		[ "$settings" != /etc/faultline/host ] || [ -e "$settings" ] || return 0
		# The file's name belongs to the file's hosts.  Otherwise all replicas of an image would share that name.
		replaced="${replaced}name "
	fi
	[ -f "$settings" ] && [ -r "$settings" ] || die 2 "cannot read the settings: '$settings' is missing or unreadable"
	setting_lines="$setting_lines
$(file_lines)"
}

apply_lines() {
	while IFS='	 ' read -r origin line_number key value; do
		line="$key $value"
		set_place
		case $key in
		'') ;;
		allow) rights_place=${rights_place:-$place} ;;
		option) option_place=${option_place:-$place} ;;
		data | run | backups) set_directory "$key" "$value" ;;
		certificate | certificate-key | hosts-authority | clients-authority) set_tls_file "$key" "$value" ;;
		*) set_plain "$key" "$value" ;;
		esac
	done <<.
$setting_lines
.
}

# Prints the words of the node's options, one per line.  `--name value` means `--name=value`, so that the values can
# form a column.  Stored settings may have three abbreviations that the nodes find ambiguous.
option_words() {
	lines_of option | cut -d ' ' -f 4- | LC_ALL=C sed -E '
		s/^(--[^=[:blank:]]+)[[:blank:]]+/\1=/
		s/^--re?(=|$)/--request-timeout\1/
		s/^--me(=|$)/--metrics\1/'
}

# Quotes each line of the input as one word for sh, after a space.
quote_lines() { LC_ALL=C sed "s/'/'\\\\''/g; s/.*/ '&'/" | tr -d '\n'; }

# Sets $name to the machine's name, with or without its domain, if the settings list it.
name_from_hostname() {
	hostname=$(uname -n)
	for candidate in "${hostname%%.*}" "$hostname"; do
		case $hosts in *" $candidate="*) name=$candidate ;; esac
	done
}

# Sets a variable for each setting.  No value is ever evaluated.
read_settings() {
	name='' hosts='' node=raft-node join='' node_options='' trusted='' listen='' clients_port=7000 peers_port=7001 keep=14
	data=/var/lib/faultline backups=/var/backups/faultline host_count=0
	redis_port='' redis_scripts='' http_port='' option_place='' rights_place=''
	certificate='' certificate_key='' hosts_authority='' clients_authority='' tls_place=''
	read_lines
	apply_lines
	[ -z "$option_place" ] || node_options=$(option_words | quote_lines)
	[ -n "$hosts" ] || die 2 "$settings: no host is listed: add a line such as 'host n1 10.0.0.1' for each host"
	[ -n "$name" ] || name_from_hostname
	find_own
}

address_of() {
	for host in $hosts; do [ "${host%%=*}" != "$1" ] || echo "${host#*=}"; done
}

refuse_missing_name() {
	! is_replaced host || die 2 "this host has no name: set FAULTLINE_SETTING_NAME," \
		"because FAULTLINE_SETTING_HOST also discards the line 'name' of '$settings'"
	die 2 "$settings: this host has no name: add a line such as 'name n1', or set FAULTLINE_SETTING_NAME"
}

refuse_missing_address() {
	! is_replaced host || die 2 "this host has no address: add a line '$name ADDRESS' to FAULTLINE_SETTING_HOST," \
		"which replaces the hosts of '$settings'"
	die 2 "$settings: this host has no address: add a line 'host $name ADDRESS'"
}

# Reads the settings, and determines what a host needs but a client does not: its own name and listening address.
# Sets $mode to tls, trusted (plain TCP) or closed (no ports).
read_host() {
	run=/run/faultline
	read_settings
	[ -n "$name" ] || refuse_missing_name
	address=$(address_of "$name")
	[ -n "$address" ] || refuse_missing_address
	# A host may resolve its own name to 127.0.1.1, so a host with a DNS name listens on all addresses.
	case $address in \[*) ;; *[!0-9.]*) : "${listen:=0.0.0.0}" ;; esac
	: "${listen:=$address}"
	mode=${trusted:-closed}
	[ ! -e "$own" ] && [ "$own" = "$certs/own.pem" ] && [ -z "$tls_place" ] || mode=tls
	[ "$mode$trusted" != tlstrusted ] ||
		die 2 "$settings: the network is trusted, but there are certificates in '${tls_place:-$certs}': remove one of the two"
	for host in $hosts; do
		for socket in "$run/control" "$run/to-${host%%=*}"; do
			[ ${#socket} -le 107 ] || die 2 "$settings: run: the socket's path '$socket' is longer than 107 bytes"
		done
	done
	[ "$mode" = closed ] || [ "$clients_port" -ne "$peers_port" ] || die 2 "$settings: clients-port and peers-port must differ"
}

# Prints the warnings, and runs the checks that need other programs: netfault for the certificates, the node for the syntax
# of its options, and kv-redis.  The argument is for check_certificates.
check_host() {
	warn_of_values
	warn_of_shared_addresses
	[ "$mode" != tls ] || check_certificates "$1"
	read_node_options
	check_memory_share
	check_redis
	check_http
	check_rights
}
