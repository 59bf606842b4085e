/*
 * scratch: a directory of the run's own, on memory where there is room for that; and what of ours it needs to be seen
 * from there.
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/netfault/lockstep/isolation.h"

#include <errno.h>
#include <ftw.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { OPEN_MAX_FTW = 16, COPY_BYTES = 1 << 16 };

static struct buf texts;                /* pointers to the results of scratch_text */
static struct buf path;                 /* with a NUL; empty: there is none */

static bool try(const char *parent)
{
	struct statvfs fs;

	if (!parent || access(parent, W_OK | X_OK) || statvfs(parent, &fs))
		return false;
	/* Hosts run programs from the directory.  Without namespaces, its path is in their shell commands and PATH. */
	if (getenv(ISOLATION_ENV) && (fs.f_flag & ST_NOEXEC || *parent != '/' || strpbrk(parent, " '\"$\\;&():")))
		return false;
	buf_clear(&path, 0);
	/* Processes run elsewhere than here. */
	if (*parent != '/') {
		char *here = getcwd(NULL, 0);

		buf_printf(&path, "%s/", here ? here : "");
		free(here);
	}
	buf_printf(&path, "%s/netfault.XXXXXX", parent);
	buf_putc(&path, '\0');
	if (mkdtemp(path.at))
		return true;
	buf_release(&path);
	return false;
}

/* What is looked for in PATH is to be found from there, too. */
static void make_absolute(const char *path_given, const char *here)
{
	struct buf b = { 0 };

	for (;; path_given++) {
		const char *end = strchrnul(path_given, ':');

		if (*path_given != '/')
			buf_printf(&b, "%s/", here);
		buf_add(&b, path_given, (size_t)(end - path_given));
		path_given = end;
		if (!*path_given)
			break;
		buf_putc(&b, ':');
	}
	buf_putc(&b, '\0');
	setenv("PATH", b.at, 1);
	buf_release(&b);
}

void scratch_home(void)
{
	const char *programs = getenv("PATH");
	char *here = getcwd(NULL, 0);

	if (here)
		setenv("FAULTLINE_HOME", here, 1);
	if (here && programs)
		make_absolute(programs, here);
	free(here);
}

static const char *scratch_open(void)
{
	const char *asked = getenv("TMPDIR");

	if (path.len)
		return path.at;
	if (!try(asked) && !try("/dev/shm") && !try("/tmp"))
		die(EXIT_SYSTEM, "cannot create a directory in '/dev/shm' or '/tmp': %s", strerror(errno));
	scratch_home();
	return path.at;
}

static int remove_one(const char *name, const struct stat *st, int kind, struct FTW *where)
{
	(void)st;
	(void)where;
	/* What cannot be removed stays: there is nobody to tell, and the rest can go. */
	(void)!(kind == FTW_DP ? rmdir(name) : unlink(name));
	return 0;
}

void scratch_remove_tree(const char *name)
{
	nftw(name, remove_one, OPEN_MAX_FTW, FTW_DEPTH | FTW_PHYS);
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

const char *scratch_path(const char *name)
{
	return scratch_text("%s/%s", scratch_open(), name);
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
	if (path.len)
		scratch_remove_tree(path.at);
	buf_release(&path);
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

/* Behind `--option=`, or the whole word. */
static char *file_of(char *word)
{
	char *equals = *word == '-' ? strchr(word, '=') : NULL;

	return equals ? equals + 1 : word;
}

void scratch_words(char **argv)
{
	for (size_t i = 0; argv[i]; i++) {
		char *file = file_of(argv[i]), *here;
		struct buf b = { 0 };
		struct stat st;

		/* The first is looked for in PATH, where it has no slash. */
		if (*file == '/' || (!i && !strchr(file, '/')) || stat(file, &st) || !S_ISREG(st.st_mode))
			continue;
		here = getcwd(NULL, 0);
		if (!here)
			return;
		buf_add(&b, argv[i], (size_t)(file - argv[i]));
		buf_printf(&b, "%s/%s", here, file);
		buf_putc(&b, '\0');
		free(argv[i]);
		argv[i] = b.at;
		free(here);
	}
}
