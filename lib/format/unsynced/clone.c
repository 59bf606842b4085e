/*
 * clone: copies a directory with the journal in it, so that a crash can be applied to the copy while the program continues.
 *
 * The journal identifies files by inode number and path, so both are translated.  Every path of the new journal is in the copy.
 * The records that no longer matter are left out.
 */
#include "lib/format/unsynced/prune.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/walk.h"
#include "lib/base/write.h"
#include "lib/core/kit/index.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

/* Distinguishes the inode numbers of files that were not copied from those of all copies. */
#define NOT_COPIED (UINT64_C(1) << 63)

struct clone {
	const char *from, *to;
	char *journal;                  /* the original's directory; or nullptr */
	dev_t dev;
	struct memory memory;
	struct numbering inodes;        /* of the originals */
	struct copied { char *path; uint64_t ino; } *copied;
	size_t room;
};

/* --- Files --- */

static int remember(struct clone *c, uint64_t original, const char *path)
{
	struct stat st;
	uint32_t i;

	if (lstat(path, &st))
		return errno;
	i = numbering_add(&c->inodes, &c->memory, original);
	if (i == INDEX_NONE)
		return ENOMEM;
	MUST_RESERVE(c->copied, c->room, (size_t)i + 1);
	c->copied[i] = (struct copied){ must_strdup(path), st.st_ino };
	return 0;
}

static int copy_entry(struct clone *c, const struct walk_entry *e, const char *to)
{
	const struct stat *st = &e->stat;
	uint32_t known;
	int why;

	if (e->error)
		return e->error;
	if (e->visit == WALK_LEAVE) {
		attributes_set(to, attributes_of(st));
		return 0;
	}
	if (!c->inodes.count)
		c->dev = st->st_dev;
	if (!e->depth && st->st_dev != c->dev)
		return EXDEV;
	known = numbering_find(&c->inodes, st->st_ino);
	/* The trees that are copied from outside can overlap. */
	if (known < c->room)
		return lstat(to, &(struct stat){}) ? journal_link(c->copied[known].path, to) : 0;
	if (e->visit == WALK_ENTER)
		why = mkdir(to, S_IRWXU) ? errno : 0;
	else
		why = journal_copy(e->path, to, st);
	return why ? why : remember(c, st->st_ino, to);
}

/* Of the journal's files, only the saved ones are copied as they are. */
static bool is_skipped(const struct clone *c, const struct walk_entry *e)
{
	return c->journal && e->depth > 1 && path_below(e->path, c->journal) &&
	       strncmp(e->name, SAVED_NAME, strlen(SAVED_NAME)) != 0;
}

static int copy_tree(struct clone *c, const char *from, const char *top)
{
	struct walk tree;
	int why = 0;

	walk_init(&tree, from, WALK_ONE_DEVICE);
	tree.unlocks = true;
	for (const struct walk_entry *e; !why && (e = walk_next(&tree));) {
		char *to = e->depth ? path_of(top, path_below(e->path, from)) : must_strdup(top);

		why = is_skipped(c, e) ? 0 : copy_entry(c, e, to);
		free(to);
	}
	walk_release(&tree);
	return why;
}

/* --- Paths outside the directory --- */

/* A path elsewhere keeps its directories, so that it follows their renames. */
static struct journal_path translate_path(const struct clone *c, const char *path)
{
	const char *rest = path_below(path, c->from);
	struct journal_path copy;

	if (rest)
		snprintf(copy.text, PATH_MAX, "%s/%s", c->to, rest);
	else
		snprintf(copy.text, PATH_MAX, "%s/" UNSYNCED_ELSEWHERE "%s", c->to, path);
	return copy;
}

static bool is_rename(const struct record *r)
{
	return r->kind == RECORD_RENAMED || r->kind == RECORD_SWAPPED;
}

static bool is_outside(const struct clone *c, const char *path)
{
	return !path_below(path, c->from);
}

/* Returns false unless the path is in the directory `from`, which `to` then replaces. */
static bool move_path(char path[PATH_MAX], const char *from, const char *to)
{
	char moved[PATH_MAX];

	if (!path_below(path, from) || snprintf(moved, sizeof(moved), "%s%s", to, path + strlen(from)) >= PATH_MAX)
		return false;
	memcpy(path, moved, strlen(moved) + 1);
	return true;
}

/* Changes a path that was valid just after the record into the present one. */
static void follow_renames(char path[PATH_MAX], const struct record *r, const struct record *end)
{
	while ((r = record_next(r)) < end)
		if (is_rename(r) && !move_path(path, record_old_path(r), record_text(r)) && r->kind == RECORD_SWAPPED)
			move_path(path, record_text(r), record_old_path(r));
}

/* Copies the directories above a path, without their files.  Returns false if one of them does not exist. */
static bool copy_parents(struct clone *c, char *path)
{
	bool exists = true;
	struct stat st;

	mkdir(translate_path(c, "/").text, S_IRWXU);
	for (char *slash = path; exists && (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		exists = !lstat(path, &st) && S_ISDIR(st.st_mode);
		if (exists && !mkdir(translate_path(c, path).text, S_IRWXU) && st.st_dev == c->dev)
			(void)remember(c, st.st_ino, translate_path(c, path).text);
	}
	return exists;
}

/* Copies the file that the record has left at this path, from the place where it is now. */
static void copy_moved(struct clone *c, const char *then, const struct record *r, const struct record *end)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", then);
	follow_renames(path, r, end);
	if (is_outside(c, path) && copy_parents(c, path))
		(void)copy_tree(c, path, translate_path(c, path).text);
}

/* Copies what remains of the directories in which a rename has started. */
static void copy_origin(struct clone *c, const struct record *r, const struct record *end)
{
	const char *old = record_old_path(r);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%.*s", (int)(strrchr(old, '/') - old + 1), old);
	follow_renames(path, r, end);
	if (is_outside(c, path))
		copy_parents(c, path);
}

/* The undo finds a file by the path of its first change, which may be a hard link from outside. */
static void copy_outer_link(struct clone *c, const struct record *r, const struct record *end)
{
	const uint32_t i = numbering_find(&c->inodes, r->ino);
	struct stat st;

	if (i < c->room && is_outside(c, record_text(r)) && !lstat(c->copied[i].path, &st) && S_ISREG(st.st_mode))
		copy_moved(c, record_text(r), r, end);
}

/* Copies all that is needed outside to undo the first rename into the directory or out of it, and the later renames. */
static void copy_elsewhere(struct clone *c, const struct record *first, const struct record *end)
{
	bool has_crossed = false;

	for (const struct record *r = first; r < end; r = record_next(r)) {
		if (r->dev == c->dev && (r->kind == RECORD_PATH || r->kind == RECORD_MODE))
			copy_outer_link(c, r, end);
		if (r->dev != c->dev || !is_rename(r))
			continue;
		has_crossed |= is_outside(c, record_text(r)) != is_outside(c, record_old_path(r));
		if (!has_crossed || (!is_outside(c, record_text(r)) && !is_outside(c, record_old_path(r))))
			continue;
		copy_origin(c, r, end);
		copy_moved(c, record_text(r), r, end);
		if (r->kind == RECORD_SWAPPED)
			copy_moved(c, record_old_path(r), r, end);
	}
}

/* --- The journal --- */

static uint64_t translate_inode(const struct clone *c, uint64_t ino)
{
	const uint32_t i = numbering_find(&c->inodes, ino);

	return i < c->room ? c->copied[i].ino : ino | NOT_COPIED;
}

static void put_path(struct buf *out, const struct clone *c, const char *path)
{
	buf_puts(out, translate_path(c, path).text);
	buf_putc(out, '\0');
}

static void put_record(struct buf *out, const struct clone *c, const struct pruned *p)
{
	const struct record *original = p->r;
	const char *text = record_text(original);
	const size_t start = out->len;
	struct record r = *original;

	buf_add(out, &r, sizeof(r));
	r.ino = translate_inode(c, r.ino);
	/* The dropped writes must not look like those of another node. */
	if (r.kind == RECORD_MADE && p->precedes_dropped)
		r.span = OFFSET_MAX;
	if (p->tick == TICK_SAME)
		r.flags |= CHANGE_SAME_TICK;
	if (record_has_paths(&r)) {
		r.dir = translate_inode(c, r.dir);
		r.to_dir = translate_inode(c, r.to_dir);
		put_path(out, c, text);
		put_path(out, c, record_old_path(original));
		while (out->len % sizeof(uint64_t))
			buf_putc(out, '\0');
		buf_add(out, record_attributes(original), sizeof(struct attributes));
	} else {
		buf_add(out, text, r.bytes - sizeof(r));
	}
	r.bytes = (uint32_t)(out->len - start);
	memcpy(out->at + start, &r, sizeof(r));
}

static int write_journal(const struct clone *c, const char *name, struct buf *bytes)
{
	char *directory = path_of(c->to, name), *path = path_of(directory, JOURNAL_NAME);
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	const int why = fd < 0 || !write_buf(fd, bytes) ? errno : 0;

	if (fd >= 0)
		close(fd);
	free(path);
	free(directory);
	return why;
}

/* The records of other file systems are left out, because their flushes do not affect this one. */
static void put_records(struct buf *out, const struct clone *c, const struct record *first, const struct record *end, bool prunes)
{
	struct pruned *all = nullptr;
	size_t count = 0, room = 0;

	for (const struct record *r = first; r < end; r = record_next(r)) {
		if (r->dev != c->dev && r->kind != RECORD_ALL && translate_inode(c, r->ino) & NOT_COPIED)
			continue;
		MUST_RESERVE(all, room, count + 1);
		all[count++] = (struct pruned){ .r = r };
	}
	if (prunes)
		prune_records(all, count);
	for (size_t i = 0; i < count; i++)
		if (!all[i].is_dropped)
			put_record(out, c, &all[i]);
	free(all);
}

static int copy_journal(struct clone *c, const char *name)
{
	struct journal_head *original = journal_map(c->journal, 0), head;
	struct buf out = {};
	const struct record *first, *end;
	int why;

	if (!original)
		return errno;
	head = *original;
	first = (const void *)(original + 1);
	end = (const void *)((const char *)first + head.tail);
	copy_elsewhere(c, first, end);
	buf_add(&out, &head, sizeof(head));
	/* A seed must have the same outcome in a clone of the clone. */
	put_records(&out, c, first, end, !head.is_pruned);
	head.is_pruned = true;
	journal_unmap(original);
	head.tail = out.len - sizeof(head);
	memcpy(out.at, &head, sizeof(head));
	why = write_journal(c, name, &out);
	buf_release(&out);
	return why;
}

int unsynced_clone(const char *from, const char *to, const char *journal)
{
	struct clone c = { from, to, .journal = journal ? path_of(from, journal) : nullptr };
	int why = copy_tree(&c, from, to);

	if (!why && journal)
		why = copy_journal(&c, journal);
	for (uint32_t i = 0; i < c.inodes.count; i++)
		free(c.copied[i].path);
	free(c.copied);
	free(c.journal);
	memory_release(&c.memory);
	return why;
}
