# shellcheck shell=bash
# What the scripts of start.bash need to damage a node's files.

# flip FILE TEXT: flips one bit of the first occurrence of the text, without replacing the file.
flip() {
	perl -e 'open my $f, "+<", $ARGV[0] or die "$ARGV[0]: $!"; local $/; my $at = index(<$f>, $ARGV[1]);
		$at >= 0 or die "$ARGV[0] lacks $ARGV[1]"; seek $f, $at, 0; print $f chr(ord($ARGV[1]) ^ 1)' "$1" "$2"
}

# displace fifo|socket|directory|device|link FILE: puts an irregular file in that place.  A directory has the file `mine`.
displace() {
	rm -f "$2"
	case $1 in
	fifo) mkfifo "$2" ;;
	socket) perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Local => $ARGV[0]) or die "$ARGV[0]: $!"' "$2" ;;
	directory) mkdir "$2" && echo mine >"$2/mine" ;;
	device) ln -s /dev/zero "$2" ;;
	link) rm -f linked && mkfifo linked && ln -s "$PWD/linked" "$2" ;;
	esac
}

# fill FIRST LAST: stores the keys kFIRST to kLAST, with values of 3,000 bytes.
fill() {
	local i
	for ((i = $1; i <= $2; i++)); do printf '["k%d","%03000d"]\n' "$i" "$i"; done | kv import >/dev/null
	kv wait caught-up
}

# field NODE FILTER: prints a part of that node's status.
field() {
	kv --to "$1" status | jq -c "$2"
}

# restart_and_count NETFAULT-ARGUMENT...: prints the number of keys after a restart, and whether any file is damaged.
restart_and_count() {
	stop
	start "$@"
	kv list | wc -l
	kv wait caught-up && kv scrub | cut -d ' ' -f 2- | sort -u
}
