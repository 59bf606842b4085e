# shellcheck shell=sh disable=SC2016,SC2154  # the script that sources this file sets $tool, $help and $examples
# tool.sh: gives faultline-certs and faultline-host the same usage errors, help and shell completion as the C tools.
#
# $tool is the script's name.  $help is the text of --help, from which -h and the list of options are derived.  $examples
# has the three commands that -h shows.

# Prints the environment that the script was started with, separated by NULs.  It includes the names with a hyphen, which
# dash drops.  The `:` keeps the process that opened the file from becoming cat, which would empty the file.
first_environment() {
	if [ -r /proc/self/environ ]; then { cat; :; } </proc/self/environ; else env -0; fi
}

# As process 1 of a container, the script needs an init: see lib/base/os/init.h.  FAULTLINE_INIT_VARIABLES passes on the
# names that dash drops.
if [ $$ = 1 ]; then
	dropped=$(first_environment | LC_ALL=C sed -z -n 's/^\([^=]*[^=A-Za-z0-9_][^=]*\)=..*/\1/p' | tr '\0' '\n')
	[ -z "$dropped" ] || export FAULTLINE_INIT_VARIABLES="$dropped"
	FAULTLINE_INIT=1 exec "$bin/kv" "$0" "$@"
fi

say() { printf '%s: %s\n' "$tool" "$*" >&2; }

# die STATUS MESSAGE
die() {
	status=$1
	shift
	say "$*"
	exit "$status"
}

refuse() {
	say "$*"
	echo "Try '$tool --help'." >&2
	exit 2
}

# Copies standard input to standard output.  If the write fails, reports the cause and exits with status 4.
# A closed pipe is not reported, and causes the status of SIGPIPE, as in the other tools.
out() {
	why=$(cat 2>&1 >&3) 3>&1 && return
	[ -n "$why" ] || exit 141
	die 4 "cannot write 'stdout': ${why##*: }"
}

# Prints `SHORT LONG DESCRIPTION` for each option.  SHORT is - if the option has no short form.
options() {
	printf '%s\n' "$help" | sed -n 's/^  \(-.\), --\([a-z-]*\)\( [A-Z]*\)\?  */\1 \2 /p; s/^      --\([a-z-]*\)\( [A-Z]*\)\?  */- \1 /p'
}

# An awk function: the edit distance between two strings.
awk_distance='
	function distance(a, b,    i, j, d, least) {
		for (i = 0; i <= length(a); i++) d[i, 0] = i
		for (j = 0; j <= length(b); j++) d[0, j] = j
		for (i = 1; i <= length(a); i++)
			for (j = 1; j <= length(b); j++) {
				least = d[i - 1, j - 1] + (substr(a, i, 1) != substr(b, j, 1))
				if (d[i - 1, j] + 1 < least) least = d[i - 1, j] + 1
				if (d[i, j - 1] + 1 < least) least = d[i, j - 1] + 1
				d[i, j] = least
			}
		return d[length(a), length(b)]
	}'

# Prints the long option with the smallest edit distance from a mistyped one, if any is close enough.
near() {
	options | awk -v typed="$1" "$awk_distance"'
		BEGIN { best = int((length(typed) + 1) / 3) + 1 }
		(d = distance(typed, $2)) < best { best = d; name = $2 }
		END { print name }'
}

unknown_option() {
	meant=
	case $1 in --*) [ ${#1} -gt 40 ] || meant=$(near "${1#--}") ;; esac
	refuse "unknown option '$1'${meant:+: did you mean '--$meant'?}"
}

completion() {
	case $1 in
	bash)
		words=$(options | awk '{ print ($1 == "-" ? "" : $1 " ") "--" $2 }' | tr '\n' ' ')
		printf '_%s() { [[ $2 != -* ]] || COMPREPLY=($(compgen -W "%s" -- "$2")); }\ncomplete -o default -F _%s %s\n' \
			"$tool" "$words" "$tool" "$tool" ;;
	zsh)
		printf "#compdef %s\n_arguments -S" "$tool"
		options | while read -r short long what; do
			[ "$short" = - ] || printf " '*'%s'[%s]'" "$short" "$what"
			printf " '*'--%s'[%s]'" "$long" "$what"
		done
		printf " '*:file:_files'\n" ;;
	fish)
		options | while read -r short long what; do
			[ "$short" = - ] && short= || short="-s ${short#-} "
			printf "complete -c %s %s-l %s -d '%s'\n" "$tool" "$short" "$long" "$what"
		done ;;
	*) refuse "--completion '$1': must be bash, zsh or fish" ;;
	esac
}

# Prints the text of -h: the purpose, the examples, and the first line of each command and of each of the tool's own options.
summary() {
	echo "usage: $tool [options] COMMAND [ARGUMENT ...]"
	printf '%s\n' "$help" | sed '/^$/,$d; /^usage: /d; /^ /d'
	printf '\nExamples:\n'
	printf '%s\n' "$examples" | sed 's/^/  $ /'
	printf '\nMain commands:\n'
	printf '%s\n' "$help" | sed -n '/^Commands:/,/^$/{ /^  [a-z]/p; }'
	printf '\nMain options:\n'
	printf '%s\n' "$help" | sed -n '/^Options:/,/ -h, /{ / -h, /!{ /^ *-/p; }; }'
	printf '\nMore: %s --help, man %s\n' "$tool" "$tool"
}

# manners WORD...: handles the options that every tool has, rejects any other option, and exits.
manners() {
	case $1 in
	-h) summary | out ;;
	--help) printf '%s\n' "$help" | out ;;
	-V | --version) "$bin/kv" --version | sed "s/^kv/$tool/" | out ;;
	--completion) [ $# -gt 1 ] || refuse "option '--completion' needs bash, zsh or fish"
		text=$(completion "$2") || exit
		printf '%s\n' "$text" | out ;;
	*) unknown_option "$1" ;;
	esac
	exit
}

# Prints the argument as one word for the shell.  It gets quotes only if it needs them.
shell_word() {
	case $1 in
	'' | *[!A-Za-z0-9_.,:=/@%+-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;;
	*) printf %s "$1" ;;
	esac
}

# with_suffix PATH SUFFIX: prints the two joined.  If the name would exceed 255 bytes, a hash replaces PATH's part of it.
with_suffix() {
	if [ "$(printf %s "${1##*/}$2" | wc -c)" -le 255 ]; then
		printf '%s\n' "$1$2"
	else
		printf '%s\n' "${1%"${1##*/}"}$(printf %s "${1##*/}" | sha256sum | cut -c 1-16)$2"
	fi
}

# read_certificate FILE [OPTION...]: prints the fields that the options of `openssl x509` select.  That command loads the
# system's certificate authorities without using them, which would take nine tenths of its time.
read_certificate() { SSL_CERT_FILE=/dev/null openssl x509 -noout -in "$@"; }

# check_name NAME, check_address ADDRESS: if the argument is invalid, they fail and set $wrong to the reason.
check_name() {
	wrong=
	case $1 in
	'' | [!A-Za-z0-9]* | *[!A-Za-z0-9._-]*) wrong="a name must start with a letter or digit, and may also contain . _ and -" ;;
	net | client) wrong="netfault reserves the name '$1'" ;;
	esac
	[ ${#1} -le 64 ] || wrong="a name has at most 64 characters"
	[ -z "$wrong" ]
}

check_address() {
	byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
	wrong="'$1' is not an address such as 10.0.0.1, [2001:db8::1] or one.example.org"
	case $1 in
	*[!][A-Za-z0-9.:_-]*) return 1 ;;
	esac
	printf '%s\n' "$1" | grep -Eqx "($byte\.){3}$byte|\[[0-9a-fA-F:]*:[0-9a-fA-F:.]*\]|([A-Za-z0-9_-]+\.)*[A-Za-z0-9-]*[A-Za-z][A-Za-z0-9-]*"
}
