# layers: checks the rule of lib/README.md.  Reports each breach, and then exits with status 1.
#
#     awk -f lib/layers.awk FILE...                       the #include lines of these C files
#     nm -A -g OBJECT... | awk -f lib/layers.awk          the symbols that these objects use and define

# Returns the folders that a source file or object may use, as a regular expression.
function allowed(file,    path) {
	split(file, path, "/")
	if (path[1] == "cmd")
		gsub(/^.*-|\..$/, "", path[2])  # cmd/raft-node.c belongs to lib/node
	if (path[2] == "core")
		return "core/" path[3] "|core/kit"
	return path[2] (path[2] == "base" ? "" : path[2] == "format" ? "|base" : "|format|base") "|core"
}

function report(place, file, what,    folders) {
	folders = allowed(file)
	gsub(/\|/, ", lib/", folders)
	print place ": " what ": this file may use only lib/" folders " (see lib/README.md)"
	broken = 1
}

/^[ \t]*#[ \t]*include/ {
	header = $0
	sub(/^[ \t]*#[ \t]*include[ \t]*/, "", header)
	sub(/[ \t].*/, "", header)
	is_system = header ~ /^</ && header !~ /[<\/]lib\//
	if (!is_system && (header !~ "^\"lib/(" allowed(FILENAME) ")/" || header ~ /\.\.\//))
		report(FILENAME ":" FNR, FILENAME, "#include " header)
}

FILENAME !~ /\.[ch]$/ {
	object = $1
	sub(/:.*/, "", object)
	if ($2 == "U")
		used[object, $3]
	else if ($2 ~ /^[TDBR]$/ && object ~ /^lib\//)
		definers[$3] = definers[$3] " " object
}

END {
	for (use in used) {
		split(use, part, SUBSEP)
		if (part[2] in definers && definers[part[2]] !~ " lib/(" allowed(part[1]) ")/")
			report(part[1], part[1], part[2] " of" definers[part[2]])
	}
	exit broken
}
