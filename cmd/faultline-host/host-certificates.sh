# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host shares variables
# host-certificates.sh: finds the TLS files of faultline-host.  netfault verifies them, with the code that serves the connections.

# set_tls_file KEY VALUE: a relative path starts in the directory of the settings.
set_tls_file() {
	case $2 in
	'') wrong_line "$1: the file is missing" ;;
	/*) ;;
	*) set -- "$1" "${certs%certs}$2" ;;
	esac
	case $2 in *'#'*) set -- "$1" "$(without_comment "$2")" ;; esac
	case $1 in
	certificate) certificate=$2 ;;
	certificate-key) certificate_key=$2 ;;
	hosts-authority) hosts_authority=$2 ;;
	clients-authority) clients_authority=$2 ;;
	esac
	tls_place=${tls_place:-$place}
}

# Sets $own to the file with this host's certificate.  Hosts that share one directory have own-NAME.pem in place of own.pem.
find_own() {
	own=$certs/own.pem
	set -- "$certs"/own-*.pem
	[ -e "$own" ] || [ ! -e "$1" ] || own=$certs/own-$name.pem
	own=${certificate:-$own}
	certificate_key=${certificate_key:-$certificate}
	hosts_file=${hosts_authority:-$certs/hosts.pem} clients_file=${clients_authority:-$certs/clients.pem}
}

# tls_options NAME: prints netfault's options for these files, quoted for sh.  netfault applies the renewals of the files that
# have an option of their own, so the files of faultline-certs get none.
tls_options() {
	printf ' %s' --certificate-name "$1" --certificate "$(quoted "$own")"
	[ -z "$certificate_key" ] || printf ' %s' --certificate-key "$(quoted "$certificate_key")"
	[ -z "$hosts_authority" ] || printf ' %s' --hosts-authority "$(quoted "$hosts_file")"
	[ -z "$clients_authority" ] || printf ' %s' --clients-authority "$(quoted "$clients_file")"
}

# verify_files NAME: sets $said to netfault's messages.  Returns its status.
verify_files() {
	[ -z "$certificate" ] || { [ -n "$hosts_authority" ] && [ -n "$clients_authority" ]; } ||
		die 2 "$tls_place: 'certificate' also needs the settings hosts-authority and clients-authority, each with its own file"
	command -v socat >/dev/null || die 4 "cannot use TLS: socat is not installed"
	eval "set -- $(tls_options "$1")"
	verdict=$(netfault "$@" 2>&1)
	verdict_status=$?
	said=$(printf '%s\n' "$verdict" | sed "s/^netfault: /$tool: /")
	return $verdict_status
}

print_findings() { [ -z "$said" ] || log_line "$said"; }

# check_certificates strict|warn|quiet: exits if the host cannot start with the files.  With `strict`, it also exits if they
# keep someone from connecting.  With `quiet`, it leaves the other messages to the netfault that is about to start.
check_certificates() {
	verify_files "$name"
	case $?:$1 in
	[01]:quiet) ;;
	0:* | 1:warn) print_findings ;;
	*) print_findings; exit 2 ;;
	esac
	warn_of_revocations
}

# Warns of the revocations without effect that only the settings reveal.
warn_of_revocations() {
	for host in $hosts; do
		! LC_ALL=C grep -Eiqs "^[[:blank:]]*revoked[[:blank:]]+${host%%=*}([[:space:]#]|$)" -- "$clients_file" ||
			say "'revoked ${host%%=*}' in '$clients_file' has no effect on the host of that name: see shut-out in faultline-certs(1)"
	done
	! has_revocation_list || return 0
	for file in "$certs"/*crl* "$(dirname -- "$clients_file")"/*crl*; do
		[ -f "$file" ] || continue
		say "the revocation list '$file' has no effect: append it to the file of its authority, as PEM"
		return
	done
}

has_revocation_list() { grep -qs -e '-----BEGIN X509 CRL-----' -- "$hosts_file" "$clients_file"; }

# Sets $client_tls to the program that is to provide TLS.  socat replaces a netfault that is missing or lacks OpenSSL.
check_client_certificates() {
	verify_files client
	case $? in
	0) print_findings; client_tls=netfault ;;
	4 | 127) client_tls=socat ;;
	*) print_findings; exit 2 ;;
	esac
}
