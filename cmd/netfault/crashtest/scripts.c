/* scripts: see scripts.h. */
#include "cmd/netfault/crashtest/scripts.h"
#include "lib/base/path.h"
#include "lib/base/pattern.h"
#include "cmd/netfault/crashtest/workspace.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#define SEPARATORS " \t\n'\"`;|&()<>="

static bool is_script(const char *path)
{
	struct stat st;

	if (*path == '/' || stat(path, &st) || !S_ISREG(st.st_mode))
		return false;
	return st.st_mode & S_IXUSR || pattern_matches("[.](awk|bash|jar|java|[cm]?js|jq|lua|php|pl|py|rb|sed|sh|sql)$", path);
}

static void copy_script(const char *word, const char *directory)
{
	char real[PATH_MAX], *to;

	if (!is_script(word) || strstr(word, "../") || !realpath(word, real))
		return;
	to = scratch_text("%s/%s", directory, word);
	path_create_parents(to);
	if (access(to, F_OK))
		workspace_copy(real, to, nullptr);
}

static void copy_scripts_of(const char *text, const char *directory)
{
	copy_script(text, directory);
	for (char *rest = scratch_text("%s", text); rest;)
		copy_script(strsep(&rest, SEPARATORS), directory);
}

void scripts_copy(const struct crash_options *o, const char *directory)
{
	if (o->setup)
		copy_scripts_of(o->setup, directory);
	copy_scripts_of(o->check, directory);
	for (char **word = o->argv + 1; *word; word++)
		copy_scripts_of(*word, directory);
}

char *scripts_locate_program(const struct crash_options *o)
{
	char *name = o->argv[0];

	return strchr(name, '/') && is_script(name) ? scratch_text("%s/%s", getenv("FAULTLINE_HOME"), name) : name;
}
