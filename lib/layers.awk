# layers: checks the code against the table lib/modules.  Reports each breach, and then exits with status 1.
#
#     awk -f lib/layers.awk lib/modules FILE...                   the #include lines of these C files
#     nm -A -g OBJECT... | awk -f lib/layers.awk lib/modules -    the symbols that these objects use and define

# --- The table ---

function add_module(folder, word, position,    part) {
	split(word, part, "<")
	if (gsub(/[][]/, "", part[1]))
		is_private[folder, part[1]]
	rank[folder, part[1]] = position
	name_at[folder, position] = part[1]
	highest[folder, part[1]] = part[2] == "" ? position - 1 : rank[folder, part[2]]
}

function add_exception(user, pattern) {
	gsub(/\./, "[.]", pattern)
	gsub(/\*/, "[^/]+", pattern)
	exceptions[user] = exceptions[user] (exceptions[user] == "" ? "" : "|") pattern
}

FILENAME == ARGV[1] {
	if ($0 ~ /^[ \t]*(#|$)/)
		next
	if ($2 == "=") {
		counts_as[$1] = $3
	} else if ($2 == "~") {
		uses_lib_as[$1] = $3
	} else if ($2 == "+") {
		for (i = 3; i <= NF; i++)
			add_exception($1, $i)
	} else {
		is_listed[$1]
		for (i = 2; i <= NF; i++)
			add_module($1, $i, ++module_count[$1])
	}
	next
}

# --- The rule ---

# Returns "lib", or a tool's folder such as "cmd/kv".
function owner_of(path) {
	return match(path, /^cmd\/[^\/]*/) ? substr(path, 1, RLENGTH) : "lib"
}

function is_main(file) {
	return file ~ /^cmd\/[^\/]*\/main\.[co]$/
}

# Returns the first name of the path below this folder.
function child_of(folder, path,    name) {
	name = substr(path, length(folder) + 2)
	sub(/\/.*/, "", name)
	return name
}

function module_of(folder, path,    child, files) {
	files = child = child_of(folder, path)
	if ((folder "/" child) in counts_as)
		return counts_as[folder "/" child]
	if (sub(/\.[cho]$/, ".*", files) && (folder, files) in rank)
		return files
	return folder "/" child == path ? "." : child
}

function describe(folder, module) {
	return module == "." ? "the top of " folder : folder "/" module
}

function is_exception(file, used,    path) {
	for (path in exceptions)
		if ((file == path || index(file, path "/") == 1) && used ~ "^(" exceptions[path] ")$")
			return 1
	return 0
}

function usable_modules(folder, module,    list, i) {
	list = describe(folder, module)
	for (i = highest[folder, module]; i > 0; i--)
		list = list ", " describe(folder, name_at[folder, i])
	return list
}

# The header is used from outside each of its modules below this folder.
function privacy_breach(folder, header,    module, public) {
	if (header !~ /\.h$/)
		return ""
	for (; folder != header; folder = folder "/" child_of(folder, header)) {
		module = module_of(folder, header)
		public = folder "/" module "/" module ".h"
		if ((folder, module) in is_private && header != public)
			return "this header is private; include " public
	}
	return ""
}

# For two files of one owner.  The folder in which their paths part decides.
function order_breach(file, used,    folder, from, to) {
	for (folder = owner_of(file); child_of(folder, file) == child_of(folder, used) && folder != file; )
		folder = folder "/" child_of(folder, file)
	if (!(folder in is_listed))
		return ""
	from = module_of(folder, file)
	to = module_of(folder, used)
	if (from == to)
		return ""
	if (!((folder, to) in rank))
		return describe(folder, to) " is not listed"
	if (rank[folder, to] > highest[folder, from] && !is_main(file))
		return "in " folder ", this file may use only " usable_modules(folder, from)
	return privacy_breach(folder, used)
}

# Returns why the file may not use the other one, or "" if it may.
function breach(file, used,    part) {
	if (is_exception(file, used))
		return ""
	if (owner_of(file) == owner_of(used))
		return order_breach(file, used)
	if (owner_of(used) != "lib")
		return "only " owner_of(used) " may use its files; shared code belongs in lib"
	for (part in uses_lib_as)
		if (index(file, part "/") == 1 && !is_main(file))
			return order_breach(uses_lib_as[part] "/file", used)
	return privacy_breach("lib", used)
}

function report(place, why) {
	if (why == "")
		return
	print place ": " why " (see lib/modules)"
	broken = 1
}

# --- Sources ---

function check_listed(file,    folder) {
	for (folder = owner_of(file); folder != file; folder = folder "/" child_of(folder, file))
		if (folder in is_listed && !((folder, module_of(folder, file)) in rank))
			report(file, describe(folder, module_of(folder, file)) " is not listed")
}

FNR == 1 && FILENAME ~ /\.[ch]$/ {
	check_listed(FILENAME)
}

/^[ \t]*#[ \t]*include/ {
	header = $0
	sub(/^[ \t]*#[ \t]*include[ \t]*/, "", header)
	sub(/[ \t].*/, "", header)
	if (header ~ /^</ && header !~ /[<\/](cmd|lib)\//)
		next
	place = FILENAME ":" FNR ": #include " header
	if (header !~ /^"(cmd|lib)\/.*"$/ || header ~ /\/\.*\//)
		report(place, "write the path from the top of the repository, as in \"lib/base/buf.h\"")
	else
		report(place, breach(FILENAME, substr(header, 2, length(header) - 2)))
}

# --- Symbols ---

FILENAME !~ /\.[ch]$/ {
	object = $1
	sub(/:.*/, "", object)
	if ($2 == "U")
		uses[object, $3]
	else if ($2 ~ /^[TDBR]$/ && !is_main(object))
		definers[$3] = definers[$3] " " object
}

# Two tools may define the same name, so one permitted definition is enough.
function symbol_breach(object, symbol,    definer, count, i, why) {
	count = split(definers[symbol], definer, " ")
	for (i = 1; i <= count; i++)
		if ((why = breach(object, definer[i])) == "")
			break
	return why
}

END {
	for (use in uses) {
		split(use, pair, SUBSEP)
		if (pair[2] in definers)
			report(pair[1] ": " pair[2] " of" definers[pair[2]], symbol_breach(pair[1], pair[2]))
	}
	exit broken
}
