/*
 * prune: see prune.h.
 *
 * A round is a flush of a whole file, and the file's records since the previous such flush.  Its data is durable in both
 * models.  It still matters in the ext4 model if it forces a commit, which makes other changes durable.  So a round is dropped
 * only if the file's later rounds force every commit that it does.
 */
#include "lib/format/unsynced/prune.h"
#include "lib/base/err.h"
#include "lib/core/kit/index.h"

#include <stdlib.h>

/* What the retained rounds of a file do. */
struct retained {
	bool exists;
	bool commits;                   /* one of them certainly forces a commit */
	bool has_fsync;                 /* as opposed to fdatasync */
	bool sets_time;                 /* the oldest certainly changes the modification time */
	uint64_t size;                  /* before their first change of length; or 0 */
};

static bool is_fsync(const struct pruned *flush)
{
	return !(flush->r->flags & FLUSH_DATA);
}

/* Returns the newest flush from this record on, or nullptr. */
static struct pruned *find_flush(struct pruned *p)
{
	while (p && p->r->kind != RECORD_FLUSHED)
		p = p->older;
	return p;
}

static bool is_write(const struct record *r)
{
	return r->kind == RECORD_DATA && !(r->flags & (DATA_IMAGE | DATA_CUT));
}

static void mark_ticks(struct pruned *newest)
{
	struct pruned *newer = nullptr;

	for (struct pruned *p = newest; p; p = p->older) {
		if (!record_sets_time(p->r))
			continue;
		if (newer)
			newer->tick = newer->r->ns < p->r->ns + TICK_NS ? TICK_SAME : TICK_NEW;
		newer = p;
	}
}

static bool sets_new_time(const struct pruned *flush, const struct pruned *end)
{
	for (const struct pruned *p = flush->older; p != end; p = p->older)
		if (p->tick == TICK_NEW)
			return true;
	return false;
}

/* An overwrite forces a commit only by a new modification time, which fdatasync leaves to the next fsync. */
static bool is_idle_overwrite(const struct retained *later, const struct pruned *flush, const struct pruned *end)
{
	if (!later->exists || !end)
		return false;
	for (const struct pruned *p = flush->older; p != end; p = p->older)
		if (p->r->kind != RECORD_WRITEBACK && !(is_write(p->r) && p->r->extent == EXTENT_WRITTEN && p->tick != TICK_UNKNOWN))
			return false;
	if (is_fsync(flush))
		return is_fsync(end) && !sets_new_time(flush, end);
	return later->sets_time || !sets_new_time(flush, end);
}

/* A write can fail, so only the next change of length shows that the file has grown. */
static void retain(struct retained *later, const struct pruned *flush, const struct pruned *end)
{
	bool allocates = false, cuts = false;

	for (const struct pruned *p = flush->older; p != end; p = p->older) {
		const struct record *r = p->r;

		cuts |= r->kind == RECORD_CUT;
		allocates |= r->kind == RECORD_SIZE && record_sets_time(r) && r->at < later->size;
		allocates |= is_write(r) && r->extent != EXTENT_WRITTEN;
		if (record_resizes(r))
			later->size = r->at;
	}
	later->exists = true;
	later->sets_time = sets_new_time(flush, end);
	later->commits = flush->r->flags & FLUSH_DIRECTORY || (allocates && !cuts) || (later->sets_time && is_fsync(flush));
}

/* The records with paths stay, because a file's flush does not make its names durable in the POSIX model. */
static void drop(struct pruned *flush, const struct pruned *end)
{
	for (struct pruned *p = flush; p != end; p = p->older)
		p->is_dropped = !record_has_paths(p->r);
}

static void prune_file(struct pruned *newest)
{
	struct retained later = {};
	bool has_dropped = false;

	mark_ticks(newest);
	for (struct pruned *flush = find_flush(newest), *end; flush; flush = end) {
		end = find_flush(flush->older);
		if (later.commits || is_idle_overwrite(&later, flush, end))
			drop(flush, end);
		else
			retain(&later, flush, end);
		/* The last fsync has made the mode durable. */
		if (is_fsync(flush) && !later.has_fsync) {
			flush->is_dropped = false;
			later.has_fsync = true;
		}
	}
	for (struct pruned *p = newest; p; p = p->older) {
		p->precedes_dropped = has_dropped;
		has_dropped |= p->is_dropped;
	}
}

static uint64_t start_of(const struct record *r)
{
	return record_is_flush(r) ? r->have : r->ns;
}

static void insert(struct pruned **link, struct pruned *p)
{
	while (*link && start_of((*link)->r) > start_of(p->r))
		link = &(*link)->older;
	p->older = *link;
	*link = p;
}

void prune_records(struct pruned *all, size_t count)
{
	struct pruned **newest = must_calloc(count + 1, sizeof(struct pruned *));
	struct numbering files = {};
	struct memory memory = {};

	for (struct pruned *p = all; p < all + count; p++) {
		const uint32_t file = numbering_add(&files, &memory, splitmix_mix(p->r->dev) + p->r->ino);

		if (file == INDEX_NONE)
			die_of_memory(count * sizeof(uint64_t));
		if (p->r->kind != RECORD_FREED) {
			insert(&newest[file], p);
			continue;
		}
		prune_file(newest[file]);
		newest[file] = nullptr;
	}
	for (uint32_t file = 0; file < files.count; file++)
		prune_file(newest[file]);
	memory_release(&memory);
	free(newest);
}
