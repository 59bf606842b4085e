/* journal: records data, lengths and flushes. */
#include "lib/format/unsynced/writer.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	BLIND_FILES_MAX = 256,          /* each takes a descriptor */
	RANGES_MAX = 16,
	BLIND_BYTES_MAX = 64 << 20, LARGE_BLIND_BYTES_MAX = 1 << 30,
	SETTLED_BYTES = 16 << 20,       /* of flushed records, before the mapped files are saved anew */
};

const char *journal_directory;
struct journal_head *journal_head;
static const uint64_t *clock_ns;

/* The files with unflushed changes. When none is left, the journal restarts from its beginning. */
static struct seen {
	dev_t dev;
	ino_t ino;
	uint64_t changed_ns;            /* of its last record, if that is not flushed; or 0 */
	struct range { off_t from, to; uint64_t ns; } range[RANGES_MAX];        /* they include its unflushed writes */
	size_t ranges;
	uint64_t mode_ns;               /* of its last change of mode, if that is not flushed; or 0 */
	off_t image_bytes;
	bool noted;                     /* its path is in the journal */
	int blind;                      /* a descriptor, if it may get untraced writes; or 0 */
} *seen;
static size_t files, files_room, blind_files;
static off_t blind_bytes_max = BLIND_BYTES_MAX;
static bool inherited;                  /* an earlier incarnation has left unflushed changes */

void journal_open(const char *directory, const uint64_t *now_ns)
{
	journal_directory = must_strdup(directory);
	journal_head = journal_map(directory, O_CREAT);
	if (!journal_head)
		die(EXIT_SYSTEM, "cannot make the journal '%s/" JOURNAL_NAME "': %s", directory, strerror(errno));
	journal_head->timed = now_ns != nullptr;
	clock_ns = now_ns;
	inherited = journal_head->tail != 0;
	failed_collect();
}

void journal_allow_large_mappings(void)
{
	blind_bytes_max = (off_t)earlier(LARGE_BLIND_BYTES_MAX, journal_capacity() / 4);
}

/* --- Appending --- */

/* Starts a record with these fields and room for n more bytes.  The record counts once it is committed. */
static struct record *append(struct record fields, size_t n)
{
	struct record *r = (struct record *)((char *)(journal_head + 1) + journal_head->tail);
	size_t bytes = (sizeof(*r) + n + 7) / 8 * 8;

	if (journal_head->tail + bytes + sizeof(*journal_head) > journal_capacity())
		die(EXIT_SYSTEM, "more than %zu MiB that the program wrote are not flushed%s", journal_capacity() >> 20,
		    journal_capacity() < JOURNAL_BYTES_MAX ? ": raise ulimit -v and ulimit -f" : "");
	*r = fields;
	r->ns = clock_ns && *clock_ns > journal_head->last_ns ? *clock_ns : journal_head->last_ns + 1;
	journal_head->last_ns = r->ns;
	r->bytes = (uint32_t)bytes;
	return r;
}

/* Publishes a record atomically, because the process can be killed at any moment. */
static void commit(const struct record *r)
{
	__atomic_store_n(&journal_head->tail, journal_head->tail + r->bytes, __ATOMIC_RELEASE);
}

void journal_put_paths(struct record fields, const char *path, const char *old, struct attributes lost)
{
	struct record *r = append(fields, strlen(path) + strlen(old) + 2 + sizeof(lost));

	stpcpy(stpcpy((char *)(r + 1), path) + 1, old);
	memcpy((char *)r + r->bytes - sizeof(lost), &lost, sizeof(lost));
	commit(r);
}

/* --- What is not flushed --- */

static struct seen *find_file(dev_t dev, ino_t ino)
{
	for (size_t i = files; i-- > 0;)
		if (seen[i].ino == ino && seen[i].dev == dev)
			return &seen[i];
	return nullptr;
}

bool journal_is_unflushed(dev_t dev, ino_t ino)
{
	const struct seen *f = find_file(dev, ino);

	return f && (f->changed_ns || f->mode_ns);
}

static struct seen *file_of(const struct stat *st)
{
	struct seen *f = find_file(st->st_dev, st->st_ino);

	if (f)
		return f;
	for (size_t i = 0; i < files && !f; i++)
		if (!seen[i].changed_ns && !seen[i].blind && !seen[i].mode_ns)
			f = &seen[i];
	if (!f) {
		MUST_RESERVE(seen, files_room, files + 1);
		f = &seen[files++];
	}
	*f = (struct seen){ .dev = st->st_dev, .ino = st->st_ino };
	return f;
}

/* Returns the file's entry once its path is in the journal. */
static struct seen *note_file(int fd, const struct stat *st)
{
	char link[64], path[PATH_MAX] = "";
	struct seen *f = file_of(st);

	if (f->noted)
		return f;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	(void)!readlink(link, path, PATH_MAX - 1);
	if (*path == '/' && strstr(path, " (deleted)"))
		journal_find_link(st, path);
	journal_put_paths((struct record){ RECORD_PATH, .dev = f->dev, .ino = f->ino }, path, "", attributes_of(st));
	mknod(journal_wrote_path(journal_directory, f->ino, path).text, S_IFREG | 0600, 0);
	f->noted = true;
	return f;
}

/* Returns -1, and notes the gap, if the file's old contents cannot be saved. */
static int open_to_save(const char *path, const struct stat *st)
{
	const int fd = journal_open_file(path, st, O_RDONLY);

	if (fd < 0)
		journal_note_gap(GAP_UNREADABLE);
	return fd;
}

static const char zeros[DATA_BYTES_MAX];

/* A block that is not all zeros has been written, if only through a mapping. */
static void find_written(const struct stat *st, const struct record *r)
{
	for (uint64_t at = r->at, end; at < r->at + r->have; at = end) {
		end = earlier((uint64_t)block_floor((off_t)at) + BLOCK_BYTES, r->at + r->have);
		if (memcmp(record_text(r) + (at - r->at), zeros, end - at) != 0)
			extents_set(st, (off_t)at, (off_t)end, EXTENT_WRITTEN);
	}
}

/* Saves the sectors that hold the bytes between these offsets. */
static void put_data(struct seen *f, int fd, const struct stat *st, off_t from, off_t to, uint32_t flags)
{
	const off_t size = st->st_size, exact_from = from, exact_to = to;

	to = (to + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
	for (from -= from % SECTOR_BYTES; from < to;) {
		off_t end;
		const enum extent_kind extent = extents_find(st, from, &end);
		const off_t most = (end < to ? end : to) - from;
		const off_t span = most < DATA_BYTES_MAX || from >= size ? most : DATA_BYTES_MAX;
		const off_t have = from >= size ? 0 : size - from < span ? size - from : span;
		struct record fields = { RECORD_DATA, .dev = f->dev, .ino = f->ino, .at = (uint64_t)from,
					 .span = (uint64_t)span, .from = (uint64_t)exact_from, .to = (uint64_t)exact_to,
					 .flags = flags, .extent = extent };
		struct record *r = append(fields, (size_t)have);
		ssize_t got = have ? pread(fd, r + 1, (size_t)have, from) : 0;

		if (got < 0)
			return;         /* this write cannot be undone */
		r->have = (uint64_t)got;
		/* Preallocated logs are mostly zeros. */
		if (!memcmp(r + 1, zeros, r->have))
			r = append(fields, 0);
		else if (extent != EXTENT_WRITTEN)
			find_written(st, r);
		commit(r);
		f->changed_ns = r->ns;
		from += span;
	}
}

static void put_size(struct seen *f, struct record fields, off_t old, off_t size)
{
	fields.dev = f->dev;
	fields.ino = f->ino;
	fields.at = (uint64_t)old;
	fields.span = (uint64_t)size;
	commit(append(fields, 0));
	f->changed_ns = journal_head->last_ns;
}

/* Untraced writes can give the file any length. */
static void put_unknown_size(struct seen *f, off_t old)
{
	put_size(f, (struct record){ .kind = RECORD_SIZE }, old, OFFSET_MAX);
}

static void note_unflushed(struct seen *f, off_t from, off_t to)
{
	if (f->ranges == RANGES_MAX) {
		const struct range *last = &f->range[--f->ranges];

		from = last->from < from ? last->from : from;
		to = last->to > to ? last->to : to;
	}
	f->range[f->ranges++] = (struct range){ from, to, journal_head->last_ns };
}

static bool fits_image(off_t size)
{
	if (size > blind_bytes_max)
		journal_note_gap(GAP_LARGE_MAPPING);
	return size <= blind_bytes_max;
}

void journal_write(const char *path, const struct stat *st, off_t at, size_t n)
{
	const int fd = open_to_save(path, st);
	struct seen *f = fd < 0 ? nullptr : note_file(fd, st);
	const off_t end = at + (off_t)n;

	if (!f)
		return;
	failed_before_change(path, st, at, end);
	if (end > st->st_size)
		put_size(f, (struct record){ .kind = RECORD_SIZE }, st->st_size, end);
	put_data(f, fd, st, at, end, end > st->st_size ? DATA_PART : 0);
	if (f->blind && st->st_size < block_floor(at) && fits_image(end))
		put_data(f, fd, st, st->st_size, block_floor(at), DATA_IMAGE);
	note_unflushed(f, at, end);
	extents_fill_holes(st, block_ceiling(st->st_size), block_floor(at), EXTENT_HOLE);
	extents_set(st, at, end, EXTENT_WRITTEN);
	close(fd);
}

static void cut_extents(const struct stat *st, unsigned how, off_t from, off_t to, off_t size)
{
	extents_fill_holes(st, block_ceiling(st->st_size), size, EXTENT_HOLE);
	if (how & CUT_TRUNCATES && size <= st->st_size)
		extents_set(st, block_ceiling(size), OFFSET_MAX, EXTENT_WRITTEN);       /* removes the runs */
	if (how & CUT_PUNCHES)
		extents_set(st, block_ceiling(from), block_floor(to), EXTENT_HOLE);
	if (how & CUT_ALLOCATES)
		extents_fill_holes(st, from, to, EXTENT_UNWRITTEN);
}

void journal_cut(const char *path, const struct stat *st, unsigned how, off_t from, off_t to)
{
	const int fd = open_to_save(path, st);
	struct seen *f = fd < 0 ? nullptr : note_file(fd, st);
	off_t size = how & CUT_EXTENDS && to > st->st_size ? to : st->st_size;

	if (!f)
		return;
	if (how & CUT_TRUNCATES) {
		size = from;
		to = OFFSET_MAX;
	}
	if (how & (CUT_TRUNCATES | CUT_PUNCHES))
		failed_before_change(path, st, from, to);
	put_size(f, (struct record){ RECORD_CUT, .from = (uint64_t)from, .to = (uint64_t)to, .flags = how },
		 st->st_size, size);
	if (how & (CUT_TRUNCATES | CUT_PUNCHES) && from < st->st_size)
		put_data(f, fd, st, from, to < st->st_size ? to : st->st_size, DATA_PART | DATA_CUT);
	if (how & CUT_PUNCHES)
		note_unflushed(f, from, to);
	cut_extents(st, how, from, to, size);
	if (f->blind)
		put_unknown_size(f, size);
	if (f->blind && size > st->st_size && fits_image(size))
		put_data(f, fd, st, st->st_size, size, DATA_IMAGE);
	close(fd);
}

void journal_mode(const char *path, const struct stat *st)
{
	journal_put_paths((struct record){ RECORD_MODE, .dev = st->st_dev, .ino = st->st_ino }, path, "", attributes_of(st));
	file_of(st)->mode_ns = journal_head->last_ns;
}

/* --- Files with untraced writes are saved whole --- */

static void stop_images(struct seen *f)
{
	if (!f->blind)
		return;
	close(f->blind);
	f->blind = 0;
	f->image_bytes = 0;
	blind_files--;
}

/* Saves a range (to 0: the whole file) when it is mapped and after its flush, because later writes are unflushed. */
static void put_image(struct seen *f, off_t from, off_t to)
{
	struct stat st;

	if (!f->blind || fstat(f->blind, &st) || !fits_image(st.st_size)) {
		stop_images(f);
		return;
	}
	f->image_bytes = st.st_size;
	put_unknown_size(note_file(f->blind, &st), st.st_size);
	put_data(f, f->blind, &st, from, to && to < st.st_size ? to : st.st_size, DATA_IMAGE);
}

/* Saves a mapped file again before a writeback, which covers the stores so far but no later ones. */
void journal_renew_image(dev_t dev, ino_t ino)
{
	struct seen *f = find_file(dev, ino);

	if (f)
		put_image(f, 0, 0);
}

void journal_blind(const char *path, const struct stat *st)
{
	struct seen *f = file_of(st);
	int fd = f->blind || blind_files == BLIND_FILES_MAX ? -1 : open_to_save(path, st);

	failed_before_mapping(path, st);
	journal_note_gap(f->blind || blind_files < BLIND_FILES_MAX ? GAP_STORE_ORDER : GAP_MANY_MAPPINGS);
	if (fd < 0)
		return;
	f->blind = fd;
	blind_files++;
	put_image(f, 0, 0);
}

/* --- Flushes --- */

void journal_put_freed(dev_t dev, ino_t ino, uint64_t saved)
{
	struct seen *f = find_file(dev, ino);

	commit(append((struct record){ RECORD_FREED, .dev = dev, .ino = ino, .saved = saved }, 0));
	extents_forget(dev, ino);
	failed_forget(dev, ino);
	if (f) {
		stop_images(f);
		*f = (struct seen){};
	}
}

void journal_fresh(const struct stat *st)
{
	const struct seen *f = find_file(st->st_dev, st->st_ino);

	if (!f || !f->blind)            /* our descriptor prevents the number's reuse */
		journal_put_freed(st->st_dev, st->st_ino, 0);
}

uint64_t journal_mark(void)
{
	if (clock_ns)
		journal_head->last_ns = larger(journal_head->last_ns, *clock_ns);
	return journal_head->last_ns;
}

void journal_closed(dev_t dev, ino_t ino)
{
	const struct seen *f = find_file(dev, ino);

	if (!f || !f->changed_ns)
		return;
	journal_renew_image(dev, ino);
	commit(append((struct record){ RECORD_CLOSED, .dev = dev, .ino = ino }, 0));
}

/* Empties the journal if a crash could undo nothing but untraced writes.  In a long journal, modes count as flushed too. */
static void begin_anew(void)
{
	uint64_t least = 0;

	if (inherited || journal_has_names() || failed_any())
		return;
	for (size_t i = 0; i < files; i++) {
		if (seen[i].changed_ns && !seen[i].blind)
			return;
		if (seen[i].blind || seen[i].mode_ns)
			least = larger(least, SETTLED_BYTES) + (uint64_t)seen[i].image_bytes;
	}
	if (journal_head->tail < least)
		return;
	journal_head->tail = 0;
	journal_head->began_ns = journal_head->last_ns;
	for (size_t i = 0; i < files; i++) {
		seen[i].noted = false;
		seen[i].mode_ns = 0;
		put_image(&seen[i], 0, 0);
	}
}

static void put_flush(enum record_kind kind, const struct flush *x)
{
	commit(append((struct record){ kind, .dev = x->dev, .ino = x->ino, .have = x->began, .at = (uint64_t)x->from,
				       .span = x->to ? (uint64_t)(x->to - x->from) : 0, .flags = x->flags }, 0));
}

static void put_writeback(const struct flush *x)
{
	struct seen *f = find_file(x->dev, x->ino);

	if (!inherited && !(f && f->changed_ns))
		return;
	put_flush(RECORD_WRITEBACK, x);
	if (f)
		put_image(f, x->from, x->to);
}

/* Returns true if the flush leaves no write of its file unflushed, as for a log that is opened with O_DSYNC. */
static bool flush_ranges(struct seen *f, const struct flush *x)
{
	size_t kept = 0;

	for (const struct range *r = f->range; r < f->range + f->ranges; r++)
		if (r->ns > x->began || r->from < x->from || (x->to && r->to > x->to))
			f->range[kept++] = *r;
	f->ranges = kept;
	return !kept && !inherited && !f->blind;
}

void journal_flush(const struct flush *given)
{
	struct flush x = *given;
	struct seen *flushed = x.dev ? find_file(x.dev, x.ino) : nullptr;

	if (x.writeback) {
		put_writeback(&x);
		return;
	}
	if (flushed && flush_ranges(flushed, &x))
		x.from = x.to = 0;
	put_flush(!x.dev ? RECORD_ALL : x.to ? RECORD_RANGE : RECORD_FLUSHED, &x);
	journal_flush_names(&x);
	inherited = inherited && x.dev;
	for (size_t i = 0; i < files; i++) {
		struct seen *f = &seen[i];

		if (x.dev && (f->ino != x.ino || f->dev != x.dev))
			continue;
		if (!x.to && f->changed_ns <= x.began)
			f->changed_ns = f->ranges = 0;
		if (!(x.flags & FLUSH_DATA) && f->mode_ns <= x.began)
			f->mode_ns = 0;
		put_image(f, x.from, x.to);
	}
	begin_anew();
}

void journal_flush_failed(const struct flush *x, bool evicts)
{
	const struct seen *f = find_file(x->dev, x->ino);

	if (!f || !f->blind)
		failed_mark(x, evicts);
	journal_flush(x);
}
