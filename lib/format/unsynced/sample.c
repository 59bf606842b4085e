/*
 * sample: finds the different outcomes of a power failure, without applying any.
 *
 * The ext4 model has far too many choices to enumerate, but most of them have the same outcome.  So seeds are tried until the
 * sample is full, or until new outcomes have long stopped to appear.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/clock.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>

/* The search ends after TRIES_MIN tries, plus TRIES_FACTOR times those that the last new outcome has needed. */
enum { TRIES_MIN = 1000, TRIES_FACTOR = 8, TRIES_MAX = 20000 };

static uint64_t hash_data(uint64_t hash, const struct file *f)
{
	hash = splitmix_mix(hash + f->size + 1);
	for (size_t k = 0, next; k < f->touches && f->touch[k].at < f->size; k = next) {
		/* The models lose units of different lengths, which can start at the same offset. */
		const uint64_t range = splitmix_mix(f->touch[k].at) + earlier(f->unit, f->size - f->touch[k].at);

		next = touch_next_unit(f, k);
		for (size_t i = k; i < next; i++)
			if (f->touch[i].r->kind == RECORD_DATA && f->touch[i].r->ns > f->touch[k].kept_ns)
				hash = splitmix_mix(splitmix_mix(hash + range) + f->touch[i].r->ns);
	}
	return hash;
}

static uint64_t hash_outcome(struct crash *c, const struct unsynced_loss *loss)
{
	uint64_t hash = 0;

	c->draws = loss->seed;
	c->extreme = loss->extreme;
	crash_decide(c, loss->now_ns);
	for (const struct file *f = c->exposed; f; f = f->next_exposed)
		hash = hash_data(hash, f);
	for (size_t i = 0; i < c->entries; i++)
		if (c->entry[i].is_lost)
			hash = splitmix_mix(hash + i + 1);
	return hash;
}

static bool contains(const uint64_t *hashes, size_t count, uint64_t hash)
{
	for (size_t i = 0; i < count; i++)
		if (hashes[i] == hash)
			return true;
	return false;
}

static void collect(struct crash *posix, struct crash *ext4, struct unsynced_loss loss, struct unsynced_sample *sample)
{
	uint64_t hashes[UNSYNCED_SAMPLE_MAX] = {}, seeds = loss.seed, last_new = 0;

	*sample = (struct unsynced_sample){ .count = 0 };
	for (uint64_t tries = 1; tries < TRIES_MAX && !sample->is_complete; tries++) {
		uint64_t hash;

		loss.seed = splitmix_next(&seeds);
		loss.extreme = tries <= UNSYNCED_BOTH ? (enum unsynced_extreme)tries : UNSYNCED_RANDOM;
		hash = hash_outcome(crash_uses_ext4(&loss) ? ext4 : posix, &loss);
		if (contains(hashes, sample->count, hash)) {
			sample->is_complete = tries > TRIES_MIN + TRIES_FACTOR * last_new;
			continue;
		}
		if (sample->count == UNSYNCED_SAMPLE_MAX)
			return;
		hashes[sample->count] = hash;
		sample->loss[sample->count++] = loss;
		last_new = tries;
	}
}

int unsynced_sample(const char *directory, const struct unsynced_loss *base, struct unsynced_sample *sample)
{
	struct crash posix = { .directory = directory, .loss = base }, ext4 = { .directory = directory, .loss = base, .ext4 = true };
	struct journal_head *head = journal_map(directory, 0);

	if (!head)
		return errno;
	crash_read(&posix, head);
	crash_read(&ext4, head);
	crash_prepare(&posix);
	crash_prepare(&ext4);
	collect(&posix, &ext4, *base, sample);
	crash_release(&ext4);
	crash_release(&posix);
	journal_unmap(head);
	return 0;
}
