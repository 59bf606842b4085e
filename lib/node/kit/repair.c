/* repair: see repair.h */
#include "lib/node/kit/repair.h"
#include "lib/base/os/file_calls.h"
#include "lib/base/path.h"
#include "lib/format/log/aside.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[PATH_MAX];

void repair_set_directory(const char *dir)
{
	size_t len = dir ? strlen(dir) : 0;

	while (len > 1 && dir[len - 1] == '/')
		len--;
	snprintf(directory, sizeof(directory), "%s%.*s", len && *dir == '-' ? "./" : "", (int)len, dir ? dir : "");
}

bool repair_has_directory(void)
{
	return *directory;
}

json_t *repair_json(const char *finding)
{
	json_t *text = json_string(finding);

	return text ? text : json_string("a file is damaged");
}

/* True if mv can rename the directory, and the node can then create it again in the same place. */
static bool is_movable(void)
{
	char parent[PATH_MAX + 32];
	struct stat dir, here;

	snprintf(parent, sizeof(parent), "%s/..", directory);
	if (lstat(directory, &dir) || stat(".", &here))
		return false;
	return S_ISDIR(dir.st_mode) && !file_is_mount_point(directory) && dir.st_ino != here.st_ino && !access(parent, W_OK);
}

/* Returns the command that creates the directory if it is missing, and its marker.  It is valid until the next call. */
static const char *create_marked(void)
{
	static struct buf word, command;

	word.len = command.len = 0;
	buf_put_shell_word(&word, directory);
	buf_putc(&word, '\0');
	buf_printf(&command, "mkdir -p -m 700%s && touch%s/" ASIDE_MARKER "%c", word.at, word.at, '\0');
	return command.at;
}

/* Returns the command that moves the directory's files to DIR.SUFFIX or else DIR/SUFFIX, and leaves the marker. */
static const char *set_aside(const char *suffix)
{
	static struct buf from, to, command;
	bool moves_directory = is_movable();
	char *inside = path_of(directory, suffix + 1);
	/* mv would move the directory into one that an earlier repair left. */
	char *aside = moves_directory ? path_unused(directory, suffix) : path_unused(inside, "");

	from.len = to.len = command.len = 0;
	buf_put_shell_word(&from, directory);
	buf_put_shell_word(&to, aside);
	buf_putc(&from, '\0');
	buf_putc(&to, '\0');
	if (moves_directory)
		buf_printf(&command, "mv%s%s", from.at, to.at);
	else
		buf_printf(&command, "mkdir%s && find%s/ -mindepth 1 -maxdepth 1 "
			   "\\( -name '0*' -o -name manifest -o -name '" ASIDE_MARKER "*' \\) -exec mv -t%s {} +", to.at, from.at, to.at);
	buf_printf(&command, " && %s%c", create_marked(), '\0');
	free(inside);
	free(aside);
	return command.at;
}

void repair_die(enum exit_status status, const char *damage)
{
	if (!*directory)
		die(status, "%s", damage);
	die(status, "%s; if a majority of the nodes is intact, start this node again while they run, and it rejoins by itself; "
	    "otherwise stop all nodes, and give all their directories to `%s --salvage DIR... >salvaged`", damage, err_tool_name());
}

void repair_die_rejoining(const char *damage)
{
	die(EXIT_DATA, "%s; this node has not completed its previous repair, so its disk may be failing; "
	    "to rejoin on this disk anyway, run `%s` and start the node again", damage, set_aside(".damaged"));
}

void repair_die_foreign(const char *finding)
{
	die(EXIT_DATA, "%s; move the other cluster's files out of the directory, and start the node again; to use that cluster's "
	    "data instead, give a backup of it to --restore", finding);
}

void repair_put_rejoin_choice(struct buf *text)
{
	buf_printf(text, "; to keep this node's data, stop all nodes, and give the directories of its cluster to "
		   "`%s --salvage DIR... >salvaged`; to keep the leader's data instead, stop this node, run `%s` and start it again%c",
		   err_tool_name(), set_aside(".refused"), '\0');
}

void repair_die_displaced(enum exit_status status, const char *id, const char *finding)
{
	die(status, "%s; node '%s' stops, because a restart would lose what it acknowledges.  Put back the current files if they "
	    "were only moved.  Otherwise run `%s` and start it again, and it copies the state from its peers", finding, id,
	    access(directory, F_OK) ? create_marked() : set_aside(".replaced"));
}

void repair_die_diverged(const char *id, const char *finding)
{
	static struct buf options;

	if (!*directory)
		die(EXIT_DATA, "%s", finding);
	buf_puts(&options, "--id");
	buf_put_shell_word(&options, id);
	buf_puts(&options, " --data");
	buf_put_shell_word(&options, directory);
	warn("%s", finding);
	warn("the data of node '%s' is unchanged; each side may hold acknowledged writes that the other lacks, "
	     "so choose which data to keep", id);
	warn("to keep the leader's data: run `%s` and start this node again", set_aside(".diverged"));
	die(EXIT_DATA, "to keep this node's data: stop the other nodes, run `%s %.*s --new-cluster-may-lose-writes`, "
	    "start this node, start the others with empty directories and --join, and add each with `kv join`",
	    err_tool_name(), (int)options.len, options.at);
}
