/*
 * needed: the position from which a start reads the log.
 *
 * The records before it are covered by a durable snapshot, or were appended again, so damage to them is harmless.  They stay
 * for lagging followers until they are dropped.  The position is that of a header or a flush record, which states the chain.
 */
#include "lib/format/log/inside.h"

void needed_note_flush(struct store *s)
{
	const struct segment *newest = store_newest(s);

	s->flush_start[s->flush_starts++ % STORE_FLUSH_STARTS] = (struct store_pos){ newest->number, newest->end };
}

struct store_pos store_next_position(const struct store *s)
{
	const struct segment *newest = store_newest(s);

	if (s->ends_early && s->begun)
		return (struct store_pos){ newest->number + 1, 0 };
	return (struct store_pos){ newest->number, newest->end };
}

/* Only recent flushes are remembered.  The segment's header stands in for an older one. */
static struct store_pos start_of_flush(const struct store *s, struct store_pos pos)
{
	for (size_t back = 1; back <= STORE_FLUSH_STARTS && back <= s->flush_starts; back++) {
		struct store_pos start = s->flush_start[(s->flush_starts - back) % STORE_FLUSH_STARTS];

		if (start.segment == pos.segment && start.offset <= pos.offset)
			return start;
	}
	return (struct store_pos){ pos.segment, 0 };
}

void store_snapshot_needs(struct store *s, uint64_t index, struct store_pos oldest)
{
	struct store_pos start = start_of_flush(s, oldest);

	pthread_mutex_lock(&s->needs_lock);
	s->needs = (struct manifest){ .snapshot = index, .needed = start };
	pthread_mutex_unlock(&s->needs_lock);
}

struct manifest needed_for_snapshot(struct store *s, uint64_t index)
{
	struct manifest m = { .snapshot = index };

	pthread_mutex_lock(&s->needs_lock);
	if (s->needs.snapshot == index)
		m = s->needs;
	pthread_mutex_unlock(&s->needs_lock);
	return m;
}

void needed_skip_segments(struct store *s)
{
	struct store_pos needed = s->manifest.needed;
	size_t skipped = 0;

	while (skipped < s->segments && s->segment[skipped].number < needed.segment)
		skipped++;
	if (!skipped)
		return;
	s->first_unread = s->segment[0].number;
	s->segments -= skipped;
	memmove(s->segment, s->segment + skipped, s->segments * sizeof(*s->segment));
}

/* Their ends are not known, so the sizes of their files count.  A file may be missing. */
void needed_restore_segments(struct store *s)
{
	size_t read = s->segments, skipped = s->first_unread ? s->segment[0].number - s->first_unread : 0;
	char name[FOLDER_NAME_BYTES_MAX];

	for (size_t i = 0; i < skipped; i++)
		store_segment_add(s, 0, 0);
	memmove(s->segment + skipped, s->segment, read * sizeof(*s->segment));
	for (size_t i = 0; i < skipped; i++) {
		uint32_t number = s->first_unread + (uint32_t)i;
		int64_t size;

		store_segment_name(name, number);
		size = folder_size(&s->folder, name);
		s->segment[i] = (struct segment){
			.number = number, .end = size > 0 && size < UINT32_MAX ? (uint32_t)size : 0, .is_unread = true,
		};
	}
}
