# shellcheck shell=bash
# guide: runs the commands of a tutorial in man/guide.  The suite sets FAULTLINE_BIN.

# as_page GUIDE: prints the guide in the form that man-examples runs, line for line, so that its messages have the right numbers.
#
# Commands stand in `console` blocks, after "$ ".  Further lines of a command have no prompt, so that readers can paste them:
# a command continues after a backslash, from <<EOF to a line "EOF", and from a final "{" to a line "}".
# An image must equal the file of the same name that the commands above it have written.
# At the end, no job, file or temporary directory may be left.
as_page() {
	awk -v directory="${1%/*}" '
		NR == 1 { print ".Bd -literal"; next }
		/^```/ { block = block ? "" : $0; print "."; next }
		block == "```console" {
			prefix = continued ? "\\&" : last ? "> " : /^\$ / ? "" : "\\&"
			if (prefix == "")
				last = /<<\047?EOF/ ? "EOF" : /\{$/ ? "}" : ""
			else if ($0 == last)
				last = ""
			continued = /\\$/
			gsub(/\\/, "\\e")
			print prefix $0
			next
		}
		/^ *\$ / { print "$ echo a command outside of a console block"; next }
		!block && /^!\[.*\]\(.*\)$/ { gsub(/^.*\(|\)$/, ""); print "$ cmp " $0 " \"" directory "/" $0 "\""; next }
		{ print "." }
		END { print "$ jobs -r; find \"$HOME\" \"$TMPDIR\" -mindepth 1 -maxdepth 1 ! -path \"${HOME%/*/*}\"" }' "$1"
}

# follow GUIDE: a guide may run bats, so its commands get neither the variables nor the internal programs of this bats.
follow() {
	mkdir -p tmp
	as_page "$1" >"${1##*/}.page"
	env -i PATH="${PATH//"$BATS_LIBEXEC:"/}" TMPDIR="$PWD/tmp" FAULTLINE_BIN="$FAULTLINE_BIN" MAN_EXAMPLES_SECONDS=600 \
		"$BATS_TEST_DIRNAME/../tools/man-examples" "${1##*/}.page"
}
