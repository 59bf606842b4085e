# report: makes the tables of the bench from the facts that `run` wrote down.
#
#     awk -v md=0|1 -f report.awk facts.tsv
#
# One fact a line, fields parted by tabs:
#
#     V SECTION ID LABEL KEYS BASE         a variant; BASE is libmemcached on the same keys
#     R ID ROUND WALL CPU RSS STATUS       a run of it: seconds, seconds, KiB, exit status
#     X ID TEXT                            it is wrong or fails; once is enough
#     F SECTION LABEL VALUE                another figure
#     M SECTION LABEL MOVED IDEAL EXCESS   shares of the keys
#     J SECTION LABEL VERDICT WALL RSS PEER-VERDICT PEER-WALL PEER-RSS    a history: seconds, KiB; "-" for a peer that was not asked
#     B SECTION BUG SEED CPU FAULTS REQUESTS WALL    a planted bug: the search, then the shrinking; without CPU, not found
#     P SECTION BUG VERSION SEED CPU OTHERS FIXED    a published bug; OTHERS are the seeds that fail for another reason
#     N SECTION TEXT                       a remark

BEGIN { FS = "\t"; OFS = "" }

$1 == "V" { see($2); v = ++variants; section[v] = $2; id[v] = $3; label[v] = $4; keys[$3] = $5; base[v] = $6 }
$1 == "R" { n = ++runs[$2]; wall[$2, n] = $4; cpu[$2, n] = $5; rss[$2, n] = $6 }
$1 == "X" && !($2 in wrong) { wrong[$2] = $3 }
$1 == "F" { see($2); f = ++figures; figure_in[f] = $2; figure[f] = $3; value[f] = $4 }
$1 == "M" { see($2); m = ++changes; change_in[m] = $2; change[m] = $3; moved[m] = $4; ideal[m] = $5; excess[m] = $6 }
$1 == "J" { see($2); h = ++histories; history_in[h] = $2; history[h] = $0 }
$1 == "B" { see($2); b = ++bugs; bug_in[b] = $2; bug[b] = $0 }
$1 == "P" { see($2); p = ++searches; search_in[p] = $2; search[p] = $0 }
$1 == "N" { see($2); r = ++remarks; remark_in[r] = $2; remark[r] = $3 }

END {
	for (s = 1; s <= sections; s++) {
		print ""
		print md ? "## " : "== ", sections_at[s]
		print ""
		speeds(sections_at[s])
		judges(sections_at[s])
		planted(sections_at[s])
		published(sections_at[s])
		others(sections_at[s])
		movements(sections_at[s])
		for (i = 1; i <= remarks; i++)
			if (remark_in[i] == sections_at[s])
				print md ? "- " : "", remark[i]
	}
}

function see(name)
{
	if (!(name in seen)) {
		seen[name] = 1
		sections_at[++sections] = name
	}
}

function median(of, name,    n, i, j, x, sorted)
{
	n = runs[name]
	for (i = 1; i <= n; i++) {
		x = of[name, i] + 0
		for (j = i - 1; j >= 1 && sorted[j] > x; j--)
			sorted[j + 1] = sorted[j]
		sorted[j + 1] = x
	}
	return n % 2 ? sorted[(n + 1) / 2] : (sorted[n / 2] + sorted[n / 2 + 1]) / 2
}

# Half of (slowest - fastest), in percent of the median.
function spread(name,    i, low, high)
{
	if (runs[name] < 2)
		return ""
	low = high = wall[name, 1] + 0
	for (i = 2; i <= runs[name]; i++) {
		if (wall[name, i] + 0 < low) low = wall[name, i] + 0
		if (wall[name, i] + 0 > high) high = wall[name, i] + 0
	}
	return sprintf("%.0f %%", 50 * (high - low) / median(wall, name))
}

function known(name) { return runs[name] > 0 && !(name in wrong) }
function rate(name) { return keys[name] / median(wall, name) / 1e6 }

# Keys a second once the ring is built: less the whole run of a single key.
function lookups(name,    t)
{
	t = median(wall, name) - median(wall, name ".one")
	return t > 0 ? keys[name] / t / 1e6 : 0
}

function speed_cells(label_text, speed, middle, peer)
{
	return sprintf("%s|%.2f|%s|%s", label_text, speed, middle, known(peer) ? sprintf("%.2f×", speed / rate(peer)) : "")
}

# The variant NAME.one follows the variant NAME, and has a single key.
function speeds(in_section,    v, name, cells)
{
	table("what|Mkeys/s|ns/key|Mkeys|s|spread|MB|rate / libmemcached", "lrrrrrrr")
	for (v = 1; v <= variants; v++) {
		if (section[v] != in_section)
			continue
		name = id[v]
		if (!known(name)) {
			row(label[v] ": " (name in wrong ? wrong[name] : "not run"))
			continue
		}
		cells = sprintf("%.3f|%s|%.1f", median(wall, name), spread(name), median(rss, name) / 1024)
		if (keys[name] > 1) {
			cells = sprintf("%.1f|%g|%s", median(cpu, name) / keys[name] * 1e9, keys[name] / 1e6, cells)
			row(speed_cells(label[v], rate(name), cells, base[v]))
			continue
		}
		row(label[v] "||||" cells)
		if (known(id[v - 1]) && lookups(id[v - 1]) > 0)
			row(speed_cells("lookups alone", lookups(id[v - 1]), "||||", base[v - 1]))
	}
	flush_table()
}

function judges(in_section,    h, x, cells)
{
	table("history|lincheck|s|MB|porcupine|s|MB|time ratio|memory ratio", "llrrlrrrr")
	for (h = 1; h <= histories; h++) {
		if (history_in[h] != in_section)
			continue
		split(history[h], x, "\t")
		cells = sprintf("%s|%s|%.3f|%.0f|%s", x[3], x[4], x[5], x[6] / 1024, x[7])
		if (x[7] != "-")
			cells = cells sprintf("|%.3f|%.0f", x[8], x[9] / 1024)
		if (x[4] != "unknown" && (x[7] == "yes" || x[7] == "no"))
			cells = cells sprintf("|%.1f×|%.1f×", x[8] / x[5], x[9] / x[6])
		row(cells)
	}
	flush_table()
}

function planted(in_section,    b, x)
{
	table("bug|first failing seed|search: CPU s|faults|requests|shrinking: s", "lrrrrr")
	for (b = 1; b <= bugs; b++) {
		if (bug_in[b] != in_section)
			continue
		if (split(bug[b], x, "\t") < 5)
			row(x[3] "|" x[4])
		else if (x[8] == "")
			row(sprintf("%s|%s|%.1f", x[3], x[4], x[5]))
		else
			row(sprintf("%s|%s|%.1f|%s|%s|%.1f", x[3], x[4], x[5], x[6], x[7], x[8]))
	}
	flush_table()
}

function published(in_section,    p, x)
{
	table("bug|version|first seed|CPU s|seeds with other failures|fixed release", "llrrll")
	for (p = 1; p <= searches; p++) {
		if (search_in[p] != in_section)
			continue
		split(search[p], x, "\t")
		row(x[3] "|" x[4] "|" x[5] "|" x[6] "|" x[7] "|" x[8])
	}
	flush_table()
}

function others(in_section,    f)
{
	table("what|measured", "lr")
	for (f = 1; f <= figures; f++)
		if (figure_in[f] == in_section)
			row(figure[f] "|" value[f])
	flush_table()
}

function movements(in_section,    m)
{
	table("nodes change|moved|ideal|excess", "lrrr")
	for (m = 1; m <= changes; m++)
		if (change_in[m] == in_section)
			row(change[m] "|" moved[m] "|" ideal[m] "|" excess[m])
	flush_table()
}

function table(names, how)
{
	rows = 0
	columns = split(names, cell, "|")
	for (c = 1; c <= columns; c++) {
		title[c] = cell[c]
		width[c] = length(cell[c]) < 2 ? 2 : length(cell[c])
		align[c] = substr(how, c, 1)
	}
}

function row(text,    c)
{
	rows++
	split(text, cell, "|")
	for (c = 1; c <= columns; c++) {
		grid[rows, c] = cell[c]
		if (characters(cell[c]) > width[c])
			width[c] = characters(cell[c])
	}
}

# In the C locale, length() counts bytes.
function characters(text)
{
	gsub(/×|µ/, "x", text)
	return length(text)
}

function pad(text, to, how)
{
	while (characters(text) < to)
		text = how == "r" ? " " text : text " "
	return text
}

function line(r,    c, text, out)
{
	for (c = 1; c <= columns; c++) {
		text = r ? grid[r, c] : title[c]
		out = out (md ? "| " : (c > 1 ? "  " : "")) pad(text, width[c], align[c]) (md ? " " : "")
	}
	if (md)
		out = out "|"
	sub(/ +$/, "", out)
	print out
}

function rule(    c, dashes, out)
{
	for (c = 1; c <= columns; c++) {
		dashes = sprintf("%" (width[c] - (md && align[c] == "r")) "s", "")
		gsub(/ /, "-", dashes)
		out = out (md ? "| " dashes (align[c] == "r" ? ": " : " ") : (c > 1 ? "  " : "") dashes)
	}
	print out (md ? "|" : "")
}

function flush_table(    r)
{
	if (rows == 0)
		return
	line(0)
	rule()
	for (r = 1; r <= rows; r++)
		line(r)
	print ""
}
