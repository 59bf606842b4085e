/*
 * failed: the writes that a failed flush has left in the page cache only.
 *
 * Linux marks a page clean when its writeback fails, so no later flush writes it (Rebello et al.: "Can Applications
 * Recover from fsync Failures?", 2020).  The page shows the new data until it leaves the cache.  If the program writes
 * to it before that, it is dirty again, and the next flush saves all of it or fails for all of it.
 *
 * The DATA records of such writes get the flag DATA_FAILED, and the journal is kept while any record has that flag.
 * Invariant: no later write overlaps a flagged record, so restoring its bytes gives what the disk holds.
 *
 * Where the records cannot tell what has reached the disk, the data counts as written.
 */
#include "lib/format/unsynced/writer.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* vm.dirty_expire_centisecs: the kernel may have written an older page by itself. */
#define EXPIRE_NS UINT64_C(30000000000)

/* Records in the order of the journal. */
struct records { struct record **at; size_t count, room; };

static struct records flagged;

static void add(struct records *list, struct record *r)
{
	MUST_RESERVE(list->at, list->room, list->count + 1);
	list->at[list->count++] = r;
}

static struct record *first_record(void)
{
	return (struct record *)(journal_head + 1);
}

/* Returns nullptr after the last record. */
static struct record *next_record(struct record *r)
{
	char *next = r ? (char *)r + r->bytes : (char *)first_record();

	return next < (char *)first_record() + journal_head->tail ? (struct record *)next : nullptr;
}

void failed_collect(void)
{
	flagged.count = 0;
	for (struct record *r = nullptr; (r = next_record(r));)
		if (record_has_failed(r))
			add(&flagged, r);
}

bool failed_any(void)
{
	return flagged.count > 0;
}

static bool is_of(const struct record *r, dev_t dev, ino_t ino)
{
	return r->ino == ino && r->dev == dev;
}

/* to 0: up to the file's end. */
static bool shares_page(const struct record *r, uint64_t from, uint64_t to)
{
	return (!to || (uint64_t)block_floor((off_t)r->at) < to) && (uint64_t)block_ceiling((off_t)(r->at + r->span)) > from;
}

/* --- A flush fails --- */

/* Removes the writes up to a time that share a page with the range. */
static void settle(struct records *dirty, uint64_t until_ns, uint64_t from, uint64_t to)
{
	size_t kept = 0;

	for (size_t i = 0; i < dirty->count; i++)
		if (dirty->at[i]->ns > until_ns || !shares_page(dirty->at[i], from, to))
			dirty->at[kept++] = dirty->at[i];
	dirty->count = kept;
}

/* If the program has only started a writeback, its failure is what the next flush reports. */
static bool is_awaited_writeback(const struct record *r)
{
	return r->kind == RECORD_WRITEBACK && r->flags & (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER);
}

/* Lists the writes that only this flush would have brought to the disk. */
static void find_dirty(const struct flush *x, struct records *dirty)
{
	for (struct record *r = nullptr; (r = next_record(r));) {
		if (r->kind != RECORD_ALL && !is_of(r, x->dev, x->ino))
			continue;
		if (r->kind == RECORD_ALL || r->kind == RECORD_FREED || r->kind == RECORD_CLOSED)
			settle(dirty, r->ns, 0, 0);
		else if (r->kind == RECORD_FLUSHED || r->kind == RECORD_RANGE || is_awaited_writeback(r))
			settle(dirty, r->have, r->at, r->span ? r->at + r->span : 0);
		else if (r->kind == RECORD_CUT && r->flags & (CUT_TRUNCATES | CUT_PUNCHES))
			settle(dirty, r->ns, r->from, r->to);
		else if (r->kind != RECORD_DATA || r->flags & DATA_CUT)
			continue;
		else if (r->flags & DATA_IMAGE || r->ns > x->began)
			settle(dirty, r->ns, r->at, r->at + r->span);
		else if (r->ns + EXPIRE_NS > x->began && shares_page(r, (uint64_t)x->from, (uint64_t)x->to))
			add(dirty, r);
	}
}

static bool shares_page_with_any(const struct record *r, const struct records *changes)
{
	for (size_t i = 0; i < changes->count; i++) {
		const struct record *c = changes->at[i];

		if (c->kind == RECORD_CUT ? shares_page(r, c->from, c->to) : shares_page(r, c->at, c->at + c->span))
			return true;
	}
	return false;
}

/* A write that failed earlier is still not on the disk if all later changes to its pages have failed too. */
static void mark_redirtied(const struct flush *x, uint32_t flags)
{
	struct records changes = {}, intact = {};

	for (struct record *r = nullptr; (r = next_record(r));) {
		if (!is_of(r, x->dev, x->ino))
			continue;
		if (r->kind == RECORD_FREED)
			changes.count = 0;
		else if (r->kind == RECORD_DATA || r->kind == RECORD_CUT)
			add(&changes, r);
	}
	for (size_t i = changes.count; i-- > 0;) {
		struct record *r = changes.at[i];

		if (r->kind == RECORD_DATA && r->flags & DATA_REDIRTIED) {
			r->flags &= ~(uint32_t)DATA_REDIRTIED;
			if (!shares_page_with_any(r, &intact))
				r->flags |= flags;
		}
		if (!record_has_failed(r))
			add(&intact, r);
	}
	free(changes.at);
	free(intact.at);
}

void failed_mark(const struct flush *x, bool evicts)
{
	const uint32_t flags = evicts ? DATA_FAILED | DATA_EVICTS : DATA_FAILED;
	struct records dirty = {};

	find_dirty(x, &dirty);
	for (size_t i = 0; i < dirty.count; i++)
		if (!record_has_failed(dirty.at[i]))
			dirty.at[i]->flags |= flags;
	free(dirty.at);
	mark_redirtied(x, flags);
	failed_collect();       /* the list must stay in the order of the journal */
}

/* --- The pages leave the cache, or become dirty again --- */

void failed_restore(const struct record *r, int fd, uint64_t size, struct unsynced_range *lost)
{
	static const char zeros[BLOCK_BYTES];
	const uint64_t end = earlier(r->to, earlier(r->at + r->span, size));
	const uint64_t start = larger(r->from, r->at), saved_end = earlier(r->at + r->have, end);

	if (start < saved_end)
		(void)!pwrite(fd, record_text(r) + (start - r->at), saved_end - start, (off_t)start);
	for (uint64_t at = larger(start, saved_end); at < end; at += BLOCK_BYTES)
		(void)!pwrite(fd, zeros, earlier(BLOCK_BYTES, end - at), (off_t)at);
	range_include(lost, start, end, r->ns);
}

/* Replaces the flags of the file's records that share a page with the range. */
static void clear(dev_t dev, ino_t ino, uint64_t from, uint64_t to, uint32_t new_flags)
{
	size_t kept = 0;

	for (size_t i = 0; i < flagged.count; i++) {
		struct record *r = flagged.at[i];

		if (is_of(r, dev, ino) && shares_page(r, from, to))
			r->flags = (r->flags & ~(uint32_t)(DATA_FAILED | DATA_EVICTS)) | new_flags;
		else
			flagged.at[kept++] = r;
	}
	flagged.count = kept;
}

void failed_forget(dev_t dev, ino_t ino)
{
	clear(dev, ino, 0, 0, 0);
}

static bool has_flag(const struct stat *st, uint32_t flag)
{
	for (size_t i = 0; i < flagged.count; i++)
		if (flagged.at[i]->flags & flag && is_of(flagged.at[i], st->st_dev, st->st_ino))
			return true;
	return false;
}

/* The bytes that the program is about to replace are not listed as lost. */
static void evict(const char *path, const struct stat *st, uint64_t replaced_from, uint64_t replaced_to)
{
	const int fd = has_flag(st, DATA_FAILED) ? journal_open_file(path, st, O_WRONLY) : -1;
	struct unsynced_lost lost = { .change = UNSYNCED_WRITE, .failed = true };

	if (fd < 0)
		return;
	for (size_t i = flagged.count; i-- > 0;) {
		struct unsynced_range r = {};

		if (is_of(flagged.at[i], st->st_dev, st->st_ino))
			failed_restore(flagged.at[i], fd, (uint64_t)st->st_size, &r);
		range_include(&lost.range, r.from, earlier(r.to, replaced_from), r.written_ns);
		range_include(&lost.range, larger(r.from, replaced_to), r.to, r.written_ns);
	}
	futimens(fd, (struct timespec[]){ st->st_atim, st->st_mtim });
	close(fd);
	failed_forget(st->st_dev, st->st_ino);
	if (lost.range.to && realpath(path, lost.path))
		losses_append(journal_directory, &lost);
}

void journal_evict(const char *path, const struct stat *st)
{
	evict(path, st, 0, 0);
}

void failed_before_change(const char *path, const struct stat *st, off_t from, off_t to)
{
	if (has_flag(st, DATA_EVICTS))
		evict(path, st, (uint64_t)from, (uint64_t)to);
	clear(st->st_dev, st->st_ino, (uint64_t)from, (uint64_t)to, DATA_REDIRTIED);
}

void failed_before_mapping(const char *path, const struct stat *st)
{
	if (has_flag(st, DATA_EVICTS))
		journal_evict(path, st);
	failed_forget(st->st_dev, st->st_ino);
}
