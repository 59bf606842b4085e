/* register_pass: see register_pass.h. */
#include "lib/node/space/register_pass.h"
#include "lib/base/err.h"

#include <sys/param.h>

/* The last pass. */
struct register_pass {
	struct space_context ctx;
	const struct capacity *capacity;
	uint64_t log_bytes;             /* storage_total_bytes at its start */
	int64_t moved_bytes;
	bool awaits_move;               /* it has ended a segment for the oldest record */
};

struct register_pass *register_pass_new(const struct capacity *capacity)
{
	struct register_pass *p = must_calloc(1, sizeof(*p));

	*p = (struct register_pass){ .ctx = capacity->ctx, .capacity = capacity };
	return p;
}

static int64_t bytes_since_pass(const struct register_pass *p)
{
	return (int64_t)(storage_total_bytes(p->ctx.storage) - p->log_bytes);
}

static bool pass_moves(const struct register_pass *p, struct store_pos record)
{
	return disk_kept_by_record(p->capacity->disk, record) > bytes_since_pass(p);
}

static bool move_fits(const struct register_pass *p, uint64_t bytes)
{
	return disk_headroom(p->capacity->disk) + p->capacity->disk->rewrite >= (int64_t)bytes;
}

/* While space is short, segments also end for other reasons.  Moving the same records each time would use it up. */
bool register_pass_may_move(const struct register_pass *p, struct store_pos record, size_t bytes, bool is_compacting)
{
	return move_fits(p, bytes) && (!is_compacting || pass_moves(p, record));
}

bool register_pass_take_move(struct register_pass *p)
{
	bool awaits_move = p->awaits_move;

	p->awaits_move = false;
	return awaits_move;
}

bool register_pass_is_moving(const struct register_pass *p)
{
	struct store_pos kept = consensus_oldest_record(p->ctx.consensus), oldest = consensus_registers(p->ctx.consensus).oldest;

	return kept.segment && kept.segment < oldest.segment && storage_records_durable(p->ctx.storage) < storage_records(p->ctx.storage);
}

bool register_pass_must_move(struct register_pass *p, int64_t least)
{
	struct registers_extent registers = consensus_registers(p->ctx.consensus);
	int64_t bytes = (int64_t)registers.bytes;

	if (!bytes || apply_snapshot_status(p->ctx.apply).unsupported || !move_fits(p, registers.oldest_bytes))
		return false;
	p->awaits_move = pass_moves(p, registers.oldest);
	if (p->awaits_move)
		return true;
	/* A new pass has to free enough to be worth its cost. */
	if (!p->capacity->is_low)
		least = MAX(least, bytes / 16);
	if (MIN(disk_kept_by_registers(p->capacity->disk, &registers), bytes_since_pass(p) - p->moved_bytes) < least)
		return false;
	p->log_bytes = storage_total_bytes(p->ctx.storage);
	p->moved_bytes = bytes;
	return true;
}
