/* tree: see tree.h. */
#include "cmd/netfault/crashtest/tree.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/walk.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, EXCERPT_BYTES = 40 };

static uint64_t hash_bytes(uint64_t hash, const char *bytes, size_t len)
{
	const uint64_t key[2] = { hash, len };

	crypto_shorthash((unsigned char *)&hash, (const unsigned char *)bytes, len, (const unsigned char *)key);
	return hash;
}

/* A block of zeros counts as a hole. */
static void hash_contents(struct tree_file *f, const char *path)
{
	static const char zeros[PAGE_BYTES];
	const int fd = path_open_own(path, O_RDONLY);
	char block[PAGE_BYTES];
	ssize_t got;

	if (fd < 0)
		die(EXIT_SYSTEM, "cannot read '%s': %s", f->path, strerror(errno));
	for (off_t at = 0; at >= 0 && (got = pread(fd, block, sizeof(block), at)) > 0;) {
		at += got;
		if (memcmp(block, zeros, (size_t)got) != 0) {
			f->hash = hash_bytes(f->hash + (uint64_t)at, block, (size_t)got);
			f->nonzero_blocks++;
		} else {
			at = lseek(fd, at, SEEK_DATA);
		}
	}
	close(fd);
}

static struct tree_file read_file(const struct walk_entry *e, const char *directory)
{
	struct tree_file f = { .path = must_strdup(path_below(e->path, directory)), .mode = e->stat.st_mode };
	char target[PATH_MAX] = "";

	if (e->error)
		die(EXIT_SYSTEM, "cannot read '%s': %s", f.path, strerror(e->error));
	f.size = S_ISREG(f.mode) ? (uint64_t)e->stat.st_size : 0;
	f.hash = hash_bytes(splitmix_mix(f.size) + (f.mode & S_IFMT), f.path, strlen(f.path));
	if (S_ISREG(f.mode))
		hash_contents(&f, e->path);
	else if (readlink(e->path, target, sizeof(target) - 1) > 0)
		f.hash = hash_bytes(f.hash, target, strlen(target));
	return f;
}

static int compare_path(const void *path, const void *file)
{
	return strcmp(path, ((const struct tree_file *)file)->path);
}

static int compare_files(const void *one, const void *other)
{
	return compare_path(((const struct tree_file *)one)->path, other);
}

struct file_tree file_tree_read(const char *directory)
{
	struct walk walk;
	struct file_tree t = {};
	uint64_t contents;

	walk_init(&walk, directory, WALK_ONE_DEVICE);
	walk.unlocks = true;
	for (const struct walk_entry *e; (e = walk_next(&walk));) {
		if (!e->depth && e->visit == WALK_ENTER)
			t.hash += splitmix_mix(e->stat.st_mode);
		if (!e->depth || (e->visit == WALK_LEAVE && !e->error))
			continue;
		MUST_RESERVE(t.file, t.room, t.count + 1);
		t.file[t.count] = read_file(e, directory);
		contents = splitmix_mix(t.file[t.count++].hash + e->stat.st_nlink);
		t.contents_hash += contents;
		t.hash += splitmix_mix(contents + e->stat.st_mode);
	}
	walk_release(&walk);
	if (t.count)
		qsort(t.file, t.count, sizeof(*t.file), compare_files);
	return t;
}

const struct tree_file *file_tree_find(const struct file_tree *t, const char *path)
{
	return t->count ? bsearch(path, t->file, t->count, sizeof(*t->file), compare_path) : nullptr;
}

void file_tree_release(struct file_tree *t)
{
	for (size_t i = 0; i < t->count; i++)
		free(t->file[i].path);
	free(t->file);
}

/* --- Descriptions --- */

static void put_escaped(struct buf *b, unsigned char c)
{
	if (c == '\n')
		buf_puts(b, "\\n");
	else if (c == '"' || c == '\\')
		buf_printf(b, "\\%c", c);
	else if (c < ' ' || c > '~')
		buf_printf(b, "\\x%02x", c);
	else
		buf_putc(b, (char)c);
}

static void put_excerpt(struct buf *b, const char *directory, const struct tree_file *f)
{
	const size_t end = b->len + EXCERPT_BYTES;
	char *path = path_of(directory, f->path);
	const int fd = path_open_own(path, O_RDONLY);
	uint64_t shown = 0;

	buf_puts(b, ": \"");
	for (unsigned char c; b->len < end && read(fd, &c, 1) == 1; shown++)
		put_escaped(b, c);
	buf_puts(b, shown < f->size ? "\"..." : "\"");
	close(fd);
	free(path);
}

void file_tree_describe(struct buf *b, const char *directory, const struct tree_file *f)
{
	if (!f) {
		buf_puts(b, "missing");
	} else if (S_ISDIR(f->mode)) {
		buf_puts(b, "a directory");
	} else if (!S_ISREG(f->mode)) {
		buf_puts(b, S_ISLNK(f->mode) ? "a symbolic link" : "a special file");
	} else if (!f->size) {
		buf_puts(b, "empty");
	} else {
		buf_printf(b, "%ju byte%s%s", (uintmax_t)f->size, f->size == 1 ? "" : "s", f->nonzero_blocks ? "" : ", all zero");
		if (f->nonzero_blocks)
			put_excerpt(b, directory, f);
	}
}
