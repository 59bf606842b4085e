# layers: reports each #include in the given C files that breaks the rule of lib/README.md, and then exits with status 1.

FNR == 1 {
	split(FILENAME, path, "/")
	own = path[2]
	if (path[1] == "cmd")
		gsub(/^.*-|\.c$/, "", own)       # cmd/raft-node.c belongs to lib/node
	allowed = own == "core" ? "core/" path[3] "|core/kit" : own == "base" ? "base|core" : own "|format|base|core"
}

/^[ \t]*#[ \t]*include[ \t]*("|<lib\/)/ && ($0 !~ "[\"<]lib/(" allowed ")/" || /\.\.\//) {
	folders = allowed
	gsub(/\|/, ", lib/", folders)
	print FILENAME ":" FNR ": " $0 ": this file may include only from lib/" folders " (see lib/README.md)"
	broken = 1
}

END { exit broken }
