/* ledger: see ledger.h */
#include "cmd/netfault/keep/ledger.h"
#include "cmd/netfault/keep/unmarked.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

enum { BLOCK_WORDS = 8192, NAMES_MAX = 100 };

static const char header[] = "netfault files 1\n";

/* --- Marks --- */

/* `words` has room for one more word.  The sum detects edits, and need not resist a forger. */
static uint64_t add_bytes(uint64_t sum, uint64_t *words, size_t len)
{
	memset((char *)words + len, 0, sizeof(*words));
	for (size_t i = 0; i * sizeof(*words) < len; i++)
		sum = splitmix_mix(sum ^ words[i]) + SPLITMIX_GAMMA;
	return splitmix_mix(sum ^ len);
}

static bool add_contents(uint64_t *sum, const char *path, mode_t mode)
{
	static uint64_t words[BLOCK_WORDS + 1];
	FILE *file;
	bool whole;

	if (S_ISLNK(mode)) {
		const ssize_t len = readlink(path, (char *)words, PATH_MAX);

		*sum = add_bytes(*sum, words, len < 0 ? 0 : (size_t)len);
		return len >= 0;
	}
	if (!S_ISREG(mode))
		return true;
	file = fopen(path, "re");
	if (!file)
		return false;
	for (size_t len; (len = fread(words, 1, BLOCK_WORDS * sizeof(*words), file));)
		*sum = add_bytes(*sum, words, len);
	whole = !ferror(file);
	fclose(file);
	return whole;
}

struct ledger_mark ledger_mark(const char *root, const char *path)
{
	struct ledger_mark mark = { "" };
	struct stat st;
	uint64_t sum;
	char *whole;

	if (!listing_stat(root, path, &st))
		return mark;
	if (S_ISDIR(st.st_mode))
		return (struct ledger_mark){ LEDGER_DIRECTORY };
	sum = splitmix_mix(st.st_mode & (S_IFMT | S_IWUSR));
	whole = path_of(root, path);
	if (add_contents(&sum, whole, st.st_mode))
		snprintf(mark.s, sizeof(mark.s), "%016" PRIx64, sum);
	free(whole);
	return mark;
}

/* --- The file --- */

/* Returns -1 with EEXIST if the name belongs to a foreign file. */
static int open_named(const char *path)
{
	char start[sizeof(header) - 1];
	struct stat st;
	ssize_t len;
	int fd;

	if (!lstat(path, &st) && (!S_ISREG(st.st_mode) || access(path, R_OK | W_OK))) {
		errno = EEXIST;
		return -1;
	}
	fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (fd < 0)
		return -1;
	/* A file system without locks only leaves concurrent runs unordered. */
	while (flock(fd, LOCK_EX) && errno == EINTR)
		;
	len = pread(fd, start, sizeof(start), 0);
	if (!len || (len == sizeof(start) && !memcmp(start, header, sizeof(start))))
		return fd;
	close(fd);
	errno = EEXIST;
	return -1;
}

int ledger_open(const char *directory)
{
	struct buf path = {};
	int fd, why, number = 0;

	do {
		path.len = 0;
		buf_printf(&path, "%s/" LEDGER_NAME, directory);
		if (++number > 1)
			buf_printf(&path, ".%d", number);
		buf_putc(&path, '\0');
		fd = open_named(path.at);
		why = errno;
	} while (fd < 0 && why == EEXIST && number < NAMES_MAX);
	buf_release(&path);
	errno = why;
	return fd;
}

bool ledger_remove(const char *directory)
{
	char *path = path_of(directory, LEDGER_NAME);
	const int fd = open_named(path);
	const bool removed = fd >= 0 && !unlink(path);

	if (fd >= 0)
		close(fd);
	free(path);
	return removed;
}

static void unescape(char *path)
{
	char *to = path;

	for (const char *from = path; *from; from++) {
		const bool escaped = *from == '\\' && from[1];

		from += escaped;
		*to = *from;
		if (escaped && *from == 'n')
			*to = '\n';
		to++;
	}
	*to = '\0';
}

/* True if the path leads through real directories only, and so stays within `root`. */
static bool is_within(const char *root, char *path)
{
	for (char *name = path;;) {
		const size_t len = strcspn(name, "/");
		struct stat st;
		bool is_directory;

		if (len <= 2 && !strncmp(name, "..", len))
			return false;
		if (!name[len])
			return true;
		name[len] = '\0';
		is_directory = listing_stat(root, path, &st) && S_ISDIR(st.st_mode);
		name[len] = '/';
		if (!is_directory)
			return false;
		name += len + 1;
	}
}

static bool matches(const char *directory, const char *mark, const char *path)
{
	if (!strcmp(mark, LEDGER_OPEN))
		return unmarked_is_log(directory, path);
	return *mark && !strcmp(mark, ledger_mark(directory, path).s);
}

bool ledger_read(int fd, const char *directory, struct listing *owned, struct listing *edited)
{
	struct buf text = {};
	char *rest;
	bool written;

	for (ssize_t len; (len = pread(fd, buf_room(&text, BUFSIZ), BUFSIZ, (off_t)text.len)) > 0;)
		text.len += (size_t)len;
	written = text.len > 0;
	buf_putc(&text, '\0');
	rest = text.at;
	(void)strsep(&rest, "\n");
	for (char *path; (path = strsep(&rest, "\n"));) {
		const char *mark = strsep(&path, " ");

		if (!path)
			continue;
		unescape(path);
		if (!is_within(directory, path))
			continue;
		if (matches(directory, mark, path))
			listing_add(owned, path);
		else if (strcmp(mark, LEDGER_DIRECTORY))
			listing_add(edited, path);
	}
	listing_sort(owned);
	listing_sort(edited);
	buf_release(&text);
	return written;
}

bool ledger_clear(int fd)
{
	return !ftruncate(fd, 0) && write_all(fd, header, strlen(header));
}

bool ledger_add(int fd, const char *mark, const char *path)
{
	struct buf line = {};
	bool written;

	buf_printf(&line, "%s ", mark);
	for (; *path; path++) {
		if (*path == '\n')
			buf_puts(&line, "\\n");
		else if (*path == '\\')
			buf_puts(&line, "\\\\");
		else
			buf_putc(&line, *path);
	}
	buf_putc(&line, '\n');
	written = write_buf(fd, &line);
	buf_release(&line);
	return written;
}

bool ledger_add_existing(int fd, const char *directory, const struct listing *l)
{
	for (size_t i = 0; i < l->count; i++) {
		const struct ledger_mark mark = ledger_mark(directory, l->path[i]);

		if (*mark.s && !ledger_add(fd, mark.s, l->path[i]))
			return false;
	}
	return true;
}
