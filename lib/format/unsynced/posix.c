/*
 * posix: chooses what a power failure leaves of a file if nothing is ordered without a flush.
 *
 * A 512-byte sector holds any of its versions since its last flush.  The file has any of its lengths since then,
 * independently of the data.
 */
#include "lib/format/unsynced/crash.h"

#include <stdlib.h>

/* Returns the time up to which the file's changes of length are durable. */
static uint64_t settle_size(const struct file *f, uint64_t durable_ns)
{
	const struct record **resize = nullptr;
	size_t resizes = 0, room = 0;
	uint64_t sized_ns = durable_ns;

	for (const struct entry *e = f->first; e; e = e->next) {
		const struct record *r = e->r;

		if (record_resizes(r)) {
			MUST_RESERVE(resize, room, resizes + 1);
			resize[resizes++] = r;
		}
		/* A range is durable only with a length that includes it. */
		for (size_t i = resizes; r->kind == RECORD_RANGE && i-- > 0 && resize[i]->ns > sized_ns;)
			if (resize[i]->ns <= r->have && resize[i]->at < r->at + r->span)
				sized_ns = resize[i]->ns;
	}
	free(resize);
	return sized_ns;
}

static uint64_t choose_size(struct crash *c, const struct file *f, enum mood mood, uint64_t sized_ns, uint64_t present)
{
	uint64_t open = 0, kept;

	for (const struct entry *e = f->first; e; e = e->next)
		open += record_resizes(e->r) && e->r->ns > sized_ns;
	kept = crash_choose(c, mood, 0, open);
	for (const struct entry *e = f->first; e; e = e->next)
		if (record_resizes(e->r) && e->r->ns > sized_ns && !kept--)
			return e->r->at;
	return present;
}

/* `t` lists the n records of one sector, the oldest first.  `cut`: the sector is beyond the file's present end. */
static uint64_t choose_version(struct crash *c, enum mood mood, const struct touch *t, size_t n, bool cut)
{
	uint64_t kept_ns = 0, open = 0, kept;

	for (size_t i = 0; i < n; i++)
		if (t[i].r->kind == RECORD_RANGE)
			kept_ns = larger(kept_ns, t[i].r->have);
	for (size_t i = 0; i < n; i++)
		open += t[i].r->kind == RECORD_DATA && t[i].r->ns > kept_ns;
	kept = crash_choose(c, mood, 0, open);
	/* Where a truncation is undone, there is no version after it. */
	if (kept && kept == open && cut)
		kept--;
	for (; kept; t++)
		if (t->r->kind == RECORD_DATA && t->r->ns > kept_ns) {
			kept_ns = t->r->ns;
			kept--;
		}
	return kept_ns;
}

void posix_decide(struct crash *c, struct file *f)
{
	const uint64_t durable_ns = larger(f->flushed_ns, c->durable_ns), present_size = (uint64_t)f->present.st_size;
	const enum mood mood = crash_mood(c, UNSYNCED_DATA);

	f->size = choose_size(c, f, mood, settle_size(f, durable_ns), present_size);
	if (!f->unit)
		touch_list(c, f, f->exposed_path, SECTOR_BYTES, durable_ns);
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		f->touch[k].kept_ns = choose_version(c, mood, f->touch + k, touch_next_unit(f, k) - k,
						     f->touch[k].at >= present_size);
}
