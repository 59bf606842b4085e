/*
 * scratch: a directory of the run's own, on memory where there is room for that; and what of ours it needs to be seen
 * from there.
 */
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/base/walk.h"
#include "cmd/netfault/evidence/blame.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { COPY_BYTES = 1 << 16 };

static struct buf texts;                /* pointers to the results of scratch_text */
static const char *path;                /* NULL: there is no directory yet */

static bool try(const char *parent)
{
	char real[PATH_MAX];
	struct statvfs fs;

	if (!parent || !realpath(parent, real) || statvfs(real, &fs))
		return false;
	/* Hosts run programs from the directory.  Without namespaces, its path is in their shell commands and PATH. */
	if (getenv(ISOLATION_ENV) && (fs.f_flag & ST_NOEXEC || strpbrk(real, " '\"$\\;&():"))) {
		errno = EACCES;
		return false;
	}
	path = mkdtemp(scratch_text("%s/netfault.XXXXXX", real));
	if (!path)
		return false;
	scratch_home();
	blame_watch(real, "set TMPDIR to a directory with more room");
	return true;
}

/* Memory is faster than a disk, but a container's /dev/shm has only 64 MB. */
static bool create(void)
{
	const bool roomy = blame_free_bytes("/dev/shm") >= least(BLAME_ROOMY_BYTES, blame_free_bytes("/tmp"));

	return try(getenv("TMPDIR")) || (roomy && try("/dev/shm")) || try("/tmp") || (!roomy && try("/dev/shm"));
}

void scratch_home(void)
{
	char here[PATH_MAX], *rest = getenv("PATH") ? scratch_text("%s", getenv("PATH")) : NULL;
	struct buf all = { 0 };

	if (!getcwd(here, sizeof(here)))
		return;
	setenv("FAULTLINE_HOME", here, 1);
	for (const char *one; (one = strsep(&rest, ":"));)
		buf_printf(&all, "%s%c", *one == '/' ? one : scratch_text("%s/%s", here, one), rest ? ':' : '\0');
	if (all.len)
		setenv("PATH", all.at, 1);
	buf_release(&all);
}

/* What cannot be removed stays: there is nobody to tell, and the rest can go. */
void scratch_remove_tree(const char *name)
{
	struct walk tree;

	walk_init(&tree, name, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; (e = walk_next(&tree));) {
		if (e->visit != WALK_ENTER)
			(void)remove(e->path);
		else if ((e->stat.st_mode & S_IRWXU) != S_IRWXU)
			chmod(e->path, S_IRWXU);
	}
	walk_release(&tree);
}

char *scratch_text(const char *fmt, ...)
{
	va_list args;
	char *text;

	va_start(args, fmt);
	if (vasprintf(&text, fmt, args) < 0)
		die_of_memory(strlen(fmt));
	va_end(args);
	buf_add(&texts, &text, sizeof(text));
	return text;
}

const char *scratch_root(void)
{
	if (!path && !create())
		die(EXIT_SYSTEM, "cannot create a directory in '/dev/shm' or '/tmp': %s; set TMPDIR to a writable "
		    "directory without noexec, or in Docker use 'docker run --tmpfs /tmp:exec'", strerror(errno));
	return path;
}

const char *scratch_path(const char *name)
{
	return scratch_text("%s/%s", scratch_root(), name);
}

const char *scratch_fresh(const char *name)
{
	const char *fresh = scratch_path(name);

	scratch_remove_tree(fresh);
	if (mkdir(fresh, S_IRWXU))
		die(EXIT_SYSTEM, "cannot create '%s': %s", fresh, strerror(errno));
	return fresh;
}

void scratch_remove(void)
{
	if (path)
		scratch_remove_tree(path);
	path = NULL;
	for (size_t i = 0; i < texts.len / sizeof(char *); i++)
		free(((char **)(void *)texts.at)[i]);
	buf_release(&texts);
}

void scratch_copy(const char *from, FILE *to)
{
	static char bytes[COPY_BYTES];
	FILE *f = fopen(from, "re");
	size_t got;

	if (!f)
		die(EXIT_SYSTEM, "cannot open '%s': %s", from, strerror(errno));
	while ((got = fread(bytes, 1, sizeof(bytes), f)) > 0 && fwrite(bytes, 1, got, to) == got)
		;
	fclose(f);
}

void scratch_words(char **argv)
{
	char here[PATH_MAX];

	for (size_t i = 0; argv[i] && getcwd(here, sizeof(here)); i++) {
		char *word = argv[i], *file = *word == '-' && strchr(word, '=') ? strchr(word, '=') + 1 : word;
		struct stat st;

		/* The first is looked for in PATH, where it has no slash. */
		if (*file == '/' || (!i && !strchr(file, '/')) || stat(file, &st) || !S_ISREG(st.st_mode))
			continue;
		argv[i] = must_strdup(scratch_text("%.*s%s/%s", (int)(file - word), word, here, file));
		free(word);
	}
}
