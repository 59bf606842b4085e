# shellcheck shell=bash disable=SC2154
# evidence: replaces the files that an earlier failure of a test has left, and no others.  Loaded by faultline.bash.
#
# A directory of evidence has the file .faultline-files, with a checksum or a type for each path that the library wrote.

# Prints those records for the current directory, sorted, and each with a NUL at its end.
faultline_list_evidence() {
	command find . -mindepth 1 ! -path ./.faultline-files \
		\( -type f -exec sha256sum -z {} + -o -printf '%-64y  %p\0' \) 2>/dev/null | LC_ALL=C command sort -z
}

# faultline_remove_evidence DIRECTORY: removes the unchanged evidence, and then the directory if it is empty.
faultline_remove_evidence() {
	[ -d "$1" ] && [ ! -L "$1" ] || return 0
	(
		builtin cd -- "$1" && [ -f .faultline-files ] || exit
		{
			faultline_list_evidence | LC_ALL=C command comm -z -12 - .faultline-files | command cut -z -c 67-
			printf './.faultline-files\0'
		} | LC_ALL=C command sort -zr | command xargs -0 -r rm -df --
	) 2>/dev/null || true
	command rmdir -- "$1" 2>/dev/null || true
}

# faultline_can_keep SOURCE: true if `_kept` is new, or has none of the names that the files of SOURCE need.
faultline_can_keep() {
	local _file
	[ -e "$_kept" ] || [ -L "$_kept" ] || return 0
	[ -n "$1" ] && [ -d "$_kept" ] && [ ! -L "$_kept" ] && [ -w "$_kept" ] || return 1
	for _file in "$1"/* message faultline-index.html .faultline-files; do
		[ ! -e "$_kept/${_file##*/}" ] && [ ! -L "$_kept/${_file##*/}" ] || return 1
	done
}

# faultline_make_room [SOURCE]: removes the earlier evidence from `_kept`.  If the user's files are in the way, appends .2, .3
# and so on to that name.  Without SOURCE, the directory must be new.
faultline_make_room() {
	local _first=$_kept _other _number=1
	for _other in "$_first" "$_first".[0-9] "$_first".[0-9][0-9]; do
		faultline_remove_evidence "$_other"
	done
	until faultline_can_keep "${1-}"; do
		_kept=$_first.$((++_number))
	done
}

# faultline_spare_files SOURCE: drops the parts of the page whose names the user's files have in `_kept`, and renames `_page`.
faultline_spare_files() {
	local _file
	for _file in index.html picture.svg why.svg player.html; do
		[[ -e $1/$_file && (-e $_kept/$_file || -L $_kept/$_file) ]] || continue
		if [ "$_file" = "$_page" ]; then
			_page=faultline-$_file
			command mv "$1/$_file" "$1/$_page"
		else
			command rm "$1/$_file"
		fi
	done
}

# faultline_record_evidence [SOURCE]: records `message` and the files that `_kept` has from SOURCE; without SOURCE, all its files.
faultline_record_evidence() {
	local _record
	[ -d "$_kept" ] || return 0
	(
		builtin cd -- "$_kept" || exit
		faultline_list_evidence | while IFS= read -r -d '' _record; do
			[[ -n ${1-} && ${_record:66} != ./message && ! -e $1/${_record:66} ]] || printf '%s\0' "$_record"
		done >.faultline-files
	) || true
}
