/*
 * sum: detects a snapshot in which a whole record was replaced, as after a write that the disk has lost.
 *
 * The manifest stores the sum of the hashes of the newest snapshot's records, without its header and its last record.  A
 * snapshot gets its sum after its name, so a crash can leave it without one.  The next start then stores the sum that it finds.
 * A snapshot that replaces one of the same index may have another sum.  The manifest lists both during that rename.
 */
#include "lib/format/log/inside.h"

static const uint64_t SUM_MASK = (UINT64_C(1) << 53) - 1;       /* every JSON parser keeps such numbers exact */

static struct snapshot_sum stored_sum(struct store *s)
{
	struct snapshot_sum sum;

	pthread_mutex_lock(&s->needs_lock);
	sum = s->manifest.sum;
	pthread_mutex_unlock(&s->needs_lock);
	return sum;
}

static bool allows(struct snapshot_sum stored, uint64_t index, uint64_t sum)
{
	sum &= SUM_MASK;
	return stored.index != index || stored.value == sum || stored.other == sum;
}

struct snapshot_sum sum_of_snapshot(uint64_t index, uint64_t sum)
{
	return (struct snapshot_sum){ .index = index, .value = sum & SUM_MASK, .other = sum & SUM_MASK };
}

int sum_before_rename(struct store *s, const struct snapshot_file *f, struct store_report *report)
{
	struct snapshot_sum both = stored_sum(s);

	if (allows(both, f->index, f->sum))
		return 0;
	both.other = f->sum & SUM_MASK;
	return manifest_raise(s, (struct manifest){ .sum = both }, report);
}

int sum_check(struct store *s, uint64_t index, uint64_t sum, uint64_t publications, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];

	if (allows(stored_sum(s), index, sum) || publications != s->publications)
		return 0;
	snapshot_name(name, index, ".snapshot");
	folder_say(&s->folder, name, report, ": the records do not match the checksum in the manifest");
	return STORE_ECORRUPT;
}

void sum_note_load(struct store *s, uint64_t index, uint64_t sum)
{
	if (!s->replayed && index == s->snapshot_newest && index >= s->manifest.snapshot)
		s->manifest.sum = sum_of_snapshot(index, sum);
}
