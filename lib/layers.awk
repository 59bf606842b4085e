# layers: checks the rules of lib/README.md.  Reports each breach, and then exits with status 1.
#
#     awk -f lib/layers.awk FILE...                       the #include lines of these C files
#     nm -A -g OBJECT... | awk -f lib/layers.awk          the symbols that these objects use and define

# Returns the folders that a source file or object may use, as a regular expression.
function allowed(file,    path) {
	split(file, path, "/")
	# cmd/raft-node.c belongs to lib/node, and cmd/kv-redis.c to lib/kv.
	if (path[1] == "cmd" && !sub(/^.*-node\..$/, "node", path[2]))
		sub(/[-.].*/, "", path[2])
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

# The modules of lib/node, from the lowest up.  Level 0 is shared, and the top level is above all.
BEGIN {
	top = split("storage outbox consensus apply space requests", module, " ") + 1
	for (i in module)
		level[module[i]] = i + 0
	level["kit"] = level["keys"] = 0
}

# Returns the directory of lib/node that a file belongs to, or "" for the top level.  Its interface headers count as kit.
function node_part(file,    path) {
	if (file ~ /^lib\/node\/(node|protocol|machine|command)\.h$/)
		return "kit"
	return split(file, path, "/") > 3 && path[3] != "startup" ? path[3] : ""
}

# Returns why a file of lib/node may not use another one, or "" if it may.
function node_breach(file, other,    from, to) {
	if (file !~ /^lib\/node\// || other !~ /^lib\/node\//)
		return ""
	from = node_part(file)
	to = node_part(other)
	if (from == to || (to in level && !level[to]))
		return ""
	if (from != "" && !(from in level))
		return other ~ /^lib\/node\/(protocol|machine)\.o$/ ? "" : \
			"a driver or state machine reaches the runtime only through protocol.h and machine.h"
	if (from != "" && (to in level ? level[to] : top) > level[from])
		return "lib/node/" from " may use only the modules below it; call the others through a hook"
	if (to in level && other ~ /\.h$/ && other != "lib/node/" to "/" to ".h")
		return "this header is private; include lib/node/" to "/" to ".h"
	return ""
}

# The modules of lib/simtime, from the lowest up.  The top level is above all.
BEGIN {
	simtime_top = split("kit tracer scheduler time process files inet", module, " ") + 1
	for (i in module)
		simtime_level[module[i]] = i + 0
	simtime_level[""] = simtime_top
}

# Returns the directory of lib/simtime that a file belongs to, or "" for the top level.  Its interface counts as kit.
function simtime_part(file,    path) {
	if (file == "lib/simtime/simtime.h")
		return "kit"
	return split(file, path, "/") > 3 ? path[3] : ""
}

# Returns why a file of lib/simtime may not use another one, or "" if it may.
function simtime_breach(file, other,    from, to) {
	if (file !~ /^lib\/simtime\// || other !~ /^lib\/simtime\//)
		return ""
	from = simtime_part(file)
	to = simtime_part(other)
	if (!(from in simtime_level))
		return "lib/simtime/" from " is not in the list of modules in lib/layers.awk"
	if (from == to || to == "kit")
		return ""
	if (simtime_level[to] > simtime_level[from])
		return "lib/simtime/" from " may use only the modules below it; call the others through a hook"
	if (file == "lib/simtime/syscall_table.c" && other ~ /\/handlers\.h$/)
		return ""
	if (other ~ /\.h$/ && other != "lib/simtime/" to "/" to ".h")
		return "this header is private; include lib/simtime/" to "/" to ".h"
	return ""
}

function check_modules(place, file, other, what,    why) {
	why = node_breach(file, other) simtime_breach(file, other)
	if (why == "")
		return
	print place ": " what ": " why " (see lib/README.md)"
	broken = 1
}

/^[ \t]*#[ \t]*include/ {
	header = $0
	sub(/^[ \t]*#[ \t]*include[ \t]*/, "", header)
	sub(/[ \t].*/, "", header)
	is_system = header ~ /^</ && header !~ /[<\/]lib\//
	if (!is_system && (header !~ "^\"lib/(" allowed(FILENAME) ")/" || header ~ /\/\.*\//))
		report(FILENAME ":" FNR, FILENAME, "#include " header)
	else
		check_modules(FILENAME ":" FNR, FILENAME, substr(header, 2, length(header) - 2), "#include " header)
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
		else if (part[2] in definers && match(definers[part[2]], /lib\/(node|simtime)\/[^ ]*/))
			check_modules(part[1], part[1], substr(definers[part[2]], RSTART, RLENGTH), part[2] " of" definers[part[2]])
	}
	exit broken
}
