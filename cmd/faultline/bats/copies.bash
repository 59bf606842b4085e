# shellcheck shell=bash
# copies: the copies of the suite's files that a cluster gets instead of the originals.  Loaded by faultline.bash.
#
# The copy of /a/b/c is $faultline_dir/files/a/b/c.  Each directory on that path has a symbolic link to every other entry of
# the original directory, so a program finds the neighbours of its file.  No directory is copied.
#
# A hidden file beside each copy has the original's time.  A node's changes to a copy last until the test changes the original.
# shellcheck disable=SC2154 # faultline.bash sets faultline_dir

declare -gA faultline_originals=()      # the path of each copy's original

# faultline_add_copy NAME: sets `_copy` to the path of the copy.  The file NAME may be created later.
faultline_add_copy() {
	local _original _name=${1##*/} _stem _file _room=20
	_original=$(command realpath -m -- "$PWD/${1%"${1##*/}"}")
	_original=${_original%/}/$_name
	_copy=$faultline_dir/files$_original
	[ -d "${_original%/*}/" ] || return 0
	faultline_link_directories "${_original%/*}"
	# A program may derive names such as db-wal, app.pid or log.1 from that of its file.  Each copy slows down every client.
	_stem=${_name%.*}
	while IFS= read -r -d '' _file; do
		[[ $_file == "$_original" || ${_file##*/} == "${_stem:-$_name}"[-._~]* ]] || continue
		[ "$_file" = "$_original" ] || ((_room-- > 0)) || break
		[ ! -L "$faultline_dir/files$_file" ] || command rm "$faultline_dir/files$_file"
		faultline_originals[$faultline_dir/files$_file]=$_file
	done < <(printf '%s\0' "$_original" && command find "${_original%/*}/" -maxdepth 1 -xtype f -writable -readable -print0 2>/dev/null)
	faultline_update_copies
}

# faultline_link_directories PATH: creates the directory for the copies from PATH, and its parents.
faultline_link_directories() {
	local _directory=$faultline_dir/files$1
	[ -z "$1" ] || faultline_link_directories "${1%/*}"
	[ ! -L "$_directory" ] || command rm "$_directory"
	[ ! -d "$_directory" ] || return 0
	command mkdir "$_directory" || return 1
	command find "$1/" -mindepth 1 -maxdepth 1 -exec ln -s -t "$_directory" {} + 2>/dev/null || true
}

# faultline_replace_copy NEW COPY: is atomic, unless the file has only grown.  A node may follow such a file, as `tail -f` does.
faultline_replace_copy() {
	if [[ ! -L $2 && -f $2 && ! -x $2 && -w $2 ]] && command cmp -s -n "$(command stat -c %s "$2")" "$1" "$2"; then
		command dd if="$1" of="$2" bs=64K conv=notrunc status=none && command touch -r "$1" "$2" && command rm -f "$1"
	else
		command mv -fT "$1" "$2"
	fi
}

# Concurrent clients may call this function.
faultline_update_copies() {
	local _copy _original _time _new
	for _copy in "${!faultline_originals[@]}"; do
		_original=${faultline_originals[$_copy]} _time=${_copy%/*}/.${_copy##*/}.faultline
		[[ -d ${_copy%/*} && ($_original -nt $_time || $_original -ot $_time) ]] || continue
		_new=$_time.$BASHPID
		if [ -f "$_original" ] && command cp -p --reflink=auto "$_original" "$_new"; then
			command touch -r "$_new" "$_time"
			faultline_replace_copy "$_new" "$_copy"
		else
			command rm -f "$_copy" "$_time"
		fi
	done
	return 0
}
