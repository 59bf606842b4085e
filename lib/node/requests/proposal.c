/* proposal: see proposal.h. */
#include "lib/node/requests/proposal.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/node.h"

#include <assert.h>

/* A batch is applied in one turn and sent in one message. */
#define BATCH_BYTES_MAX KNOB(BATCH_BYTES_MAX, 64 << 10)

enum { COMMAND_BYTES_MAX = 4096, KEEP_BYTES = 1 << 18 };

/* A turn is bounded by the bytes of its replies, but cannot end within a batch.  Reads and transactions may return large values. */
static bool has_short_reply(struct wire_text type)
{
	return request_rows[request_id_of(type)].reply == REPLY_SHORT;
}

void proposal_add(struct proposal *p, struct wire_text type, struct wire_text body, const struct plain_write *write)
{
	bool is_packable = body.len <= COMMAND_BYTES_MAX && has_short_reply(type);
	struct batch_command *command;

	MUST_RESERVE(p->command, p->command_room, p->count + 1);
	MUST_RESERVE(p->is_packable, p->packable_room, p->count + 1);
	command = &p->command[p->count];
	command->body = body;
	if (write)
		command->write = *write;
	else if (!is_packable || !plain_write_parse(body, &command->write))
		command->write.key.len = 0;
	p->is_packable[p->count++] = is_packable;
	p->packable_count += is_packable;
	p->bytes += body.len;
}

bool proposal_is_busy(const struct proposal *p)
{
	return p->packable_count >= NODE_BUSY_COMMANDS;
}

/* The number of commands from this one on that fit into one batch. */
static size_t run_length(const struct proposal *p, size_t first, size_t bytes_max)
{
	size_t end = earlier(p->count, first + BATCH_COMMANDS_MAX), bytes = BATCH_OVERHEAD_BYTES, next;

	for (next = first; next < end && p->is_packable[next]; next++) {
		bytes += p->command[next].body.len + 1;
		if (bytes > bytes_max)
			break;
	}
	return next - first;
}

void proposal_build(struct proposal *p, size_t batch_bytes_max)
{
	size_t offset = 0;

	assert(!p->entry_count);
	MUST_RESERVE(p->entry, p->entry_room, p->count);
	for (size_t i = 0; i < p->count; p->entry_count++) {
		size_t count = run_length(p, i, earlier(batch_bytes_max, BATCH_BYTES_MAX)), start = p->batches.len;

		if (count < 2) {
			p->entry[p->entry_count] = p->command[i++].body;
			continue;
		}
		batch_put(&p->batches, p->command + i, count);
		p->entry[p->entry_count] = (struct wire_text){ .len = p->batches.len - start };
		i += count;
	}
	/* The buffer may have moved while it grew. */
	for (size_t i = 0; i < p->entry_count; i++) {
		if (!p->entry[i].p) {
			p->entry[i].p = p->batches.at + offset;
			offset += p->entry[i].len;
		}
	}
}

void proposal_clear(struct proposal *p)
{
	p->count = p->bytes = p->packable_count = p->entry_count = 0;
	buf_clear(&p->batches, KEEP_BYTES);
}

void proposal_release(struct proposal *p)
{
	free(p->command);
	free(p->is_packable);
	free(p->entry);
	buf_release(&p->batches);
}
