#!/usr/bin/env bats
# The diagrams in man/guide are legible in GitHub's column, which scales a wider image down to 830 pixels.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: man/guide
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

# smallest_text FILE: prints the smallest font size of the attributes and styles, in whole pixels of the column.
smallest_text() {
	local width size
	width=$(sed -E "s/.*viewBox='0 0 ([0-9.]+) .*/\1/; q" "$1")
	size=$(grep -oE "font(-size)?(='|: ?)[0-9.]+" "$1" | tr -cd '0-9.\n' | sort -n | sed -n 1p)
	awk -v width="$width" -v size="$size" 'BEGIN { print int(width > 830 ? size * 830 / width : size) }'
}

@test "no diagram of the guides has text below 10 pixels in a column of 830 pixels" {
	for picture in "$top"/man/guide/*.svg; do
		pixels=$(smallest_text "$picture")
		((pixels >= 10)) || fail "${picture##*/} has text of $pixels pixels"
	done
}
