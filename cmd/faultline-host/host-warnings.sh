# shellcheck shell=sh disable=SC2034,SC2154  # faultline-host shares variables
# host-warnings.sh: warns of settings that are valid, but probably not what their author meant.

# Prints `U+XXXX<tab>LINE` for each input line with a character that is invisible, or that looks like a plain space.
find_invisible() {
	LC_ALL=C awk '
		BEGIN { for (i = 1; i < 256; i++) byte[sprintf("%c", i)] = i }
		match($0, /[\001-\010\013-\037\177]|\302[\200-\240\255]|\342\200[\200-\217\250-\257]|\342\201[\237-\257]|\343\200\200|\357\273\277/) {
			code = byte[substr($0, RSTART, 1)] % (RLENGTH == 1 ? 128 : RLENGTH == 2 ? 32 : 16)
			for (i = 1; i < RLENGTH; i++) code = code * 64 + byte[substr($0, RSTART + i, 1)] % 64
			printf "U+%04X\t%s\n", code, $0
		}'
}

# warn_of_lines MESSAGE: prints the message for each input line, which has the format of lines_of.
warn_of_lines() {
	while read -r origin line_number key value; do
		set_place
		say "$place: $key '$value': $1"
	done
}

# Prints the input lines whose option is followed by another one.  The command of --machine may have options of its own,
# so only those of the node count there.
find_second_options() {
	LC_ALL=C awk -v known=" $("$node" --help | sed -n 's/^ *\(-., \)\{0,1\}\(--[a-z0-9-]*\).*/\2/p' | tr '\n' ' ')" '
		function has_known_option(    i, name) {
			for (i = 5; i <= NF; i++) {
				name = $i
				sub(/=.*/, "", name)
				if (index(known, " " name " ")) return 1
			}
		}
		{
			is_command = follows_machine || $4 ~ /^--ma(c|ch|chi|chin|chine)?(=|$)/
			follows_machine = is_command && NF == 4 && $4 ~ /^--[a-z]*$/
			text = $0
			sub(/^[^ ]+ [^ ]+ option [^ \t,;]?/, "", text)
			if (is_command ? has_known_option() : text ~ /([ \t,;]|\\n)--[a-z]/) print
		}'
}

# These values may contain any character.
warn_of_values() {
	literal=$(lines_of option data run backups certificate certificate-key hosts-authority clients-authority)
	[ -n "$literal" ] || return 0
	printf '%s\n' "$literal" | LC_ALL=C grep -E '^([^ ]+ ){2}option .*[[:blank:]]#' |
		warn_of_lines "the text from '#' on is part of the value: put a comment on its own line"
	printf '%s\n' "$literal" | find_invisible | while IFS='	' read -r hidden line; do
		printf '%s\n' "$line" | warn_of_lines "the value contains the invisible character $hidden: type the line again"
	done
	[ -z "$option_place" ] || lines_of option | find_second_options |
		warn_of_lines "the second option is part of the first one's value: put each option on its own line"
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

# Prints the name of each variable that is not empty, and that no container runtime has derived from a service's name.
variable_names() {
	printf '%s\n' "${FAULTLINE_INIT_VARIABLES-}"
	first_environment |
		LC_ALL=C sed -z -n -E '/^[^=]*=($|(tcp|udp|sctp):\/\/)|^[^=]*_NAME=\//d; s/=.*//p' | tr '\n\0' ' \n'
}

# Warns of each variable that is ignored although its name resembles that of a setting.
warn_of_variables() {
	variable_names | LC_ALL=C awk "$awk_distance"'
		# Returns the setting that the letters resemble, or "".
		function setting_like(letters,    i, plain, gap, least, found) {
			least = 3
			for (i = 1; i <= count; i++) {
				plain = setting[i]
				gsub(/_/, "", plain)
				gap = letters == plain "S" ? 1 : distance(letters, plain)
				if (gap < least && (gap * 4 <= length(plain) || is_anagram(letters, plain))) {
					least = gap
					found = setting[i]
				}
			}
			return found
		}
		function is_anagram(a, b,    i) {
			for (i = 1; i <= length(a); i++) if (!sub(substr(a, i, 1), "", b)) return 0
			return b == ""
		}
		# Returns the setting that follows a word within `most` edits of the prefix, or "".
		function setting_after(letters, prefix, most,    size, found) {
			for (size = length(prefix) - most; size <= length(prefix) + most; size++) {
				if (distance(substr(letters, 1, size), prefix) > most) continue
				if (most == 3) has_prefix = 1
				if (found == "") found = setting_like(substr(letters, size + 1))
			}
			return found
		}
		BEGIN {
			count = split("NAME HOST NODE JOIN OPTION ALLOW NETWORK LISTEN CLIENTS_PORT PEERS_PORT REDIS_PORT REDIS_SCRIPTS " \
				"HTTP_PORT KEEP DATA RUN BACKUPS CERTIFICATE CERTIFICATE_KEY HOSTS_AUTHORITY CLIENTS_AUTHORITY", setting)
			others = split("FAULTLINESET FAULTLINECONF FAULTLINECONFIG FAULTLINEHOST FAULTLINEHOSTSETTING SETTING", other)
		}
		/^FAULTLINE_SETTING_[A-Za-z0-9_]+$|^FAULTLINE_(HOSTS|KEEP|NODE|RUN)$|_SERVICE_(HOST|PORT)/ || seen[$0]++ { next }
		{
			letters = toupper($0)
			gsub(/[^A-Z0-9]/, "", letters)
			if (letters !~ /^F|LINE|SETTING/ || length(letters) > 60) next
			has_prefix = 0
			meant = setting_after(letters, "FAULTLINESETTING", 3)
			if (meant == "") meant = setting_after(letters, "FAULTLINE", 2)
			for (i = 1; meant == "" && i <= others; i++) meant = setting_after(letters, other[i], 0)
			if (meant != "") print $0 " is ignored: did you mean FAULTLINE_SETTING_" meant "?"
			else if (has_prefix) print $0 " is ignored: use -f for a settings file, or a variable such as FAULTLINE_SETTING_NAME"
		}' | while IFS= read -r warning; do say "the variable $warning"; done
}
