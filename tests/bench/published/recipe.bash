# shellcheck shell=bash disable=SC2034 # the recipes use these variables
# recipe.bash: the paths and functions that the recipes of this directory share.

self=$(realpath "$0")
here=${self%/*}
examples=$(realpath "$here/../../../cmd/faultline/examples")

# Prints the comment at the head of the recipe, and exits.
usage() {
	sed -n '/^# shellcheck/q; 2,$s/^# \?//p' "$self" >&2
	exit 2
}

# quoted WORD...: prints a shell command, without a newline.
quoted() {
	local text
	printf -v text '%q ' "$@"
	printf %s "${text% }"
}

# template NAME COMMAND...: prints the path of an archive with an empty database.  Creating a database is slow, so the archive
# is cached.  COMMAND creates the database in its working directory.
template() (
	set -e
	cache=${TMPDIR:-/tmp}/faultline-published-$UID
	[[ -O $cache ]] || mkdir -m 700 "$cache"
	archive=$(realpath "$cache")/$1.tar
	if [[ ! -e $archive ]]; then
		directory=$(mktemp -d /tmp/template.XXXXXX)
		trap 'rm -rf "$directory"' EXIT
		cd "$directory"
		"${@:2}" </dev/null >/dev/null
		tar -cf "$archive.$$" --sort=name --mtime=@0 .
		mv "$archive.$$" "$archive"
	fi
	echo "$archive"
)
